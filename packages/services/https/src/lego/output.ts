/** Why lego failed, from its log. */
import { dayMs } from "@revoada/utils";
import { type Failure, hourMs, minuteMs } from "../core/history.ts";
import type { Variables } from "../settings.ts";
import type { Exit } from "./program.ts";

const maxMessageLength = 400;
/** Shorter values are switches and numbers, which also occur in any message. */
const minSecretLength = 6;
/** lego's own back-off stays below it. */
const maxSleepMs = 30_000;
const requestRecord = /^(\[DEBUG\] [A-Z]+ \S+\n|level=DEBUG msg="performing request")/;
/** Of lego 4, of lego 5 for a signed request, and of lego 5 for any other. */
const waitRecords = [
  /^\[DEBUG\] \S+ \S+ \(status: (?<status>\d+)\): retrying in (?<duration>\S+) /,
  /^level=DEBUG msg=Retry\. .* duration=(?<duration>\S+)\n/,
  /^level=DEBUG msg="retrying request" request="\S+ \S+ \(status: (?<status>\d+)\)" timeout=(?<duration>\S+) /,
];

/** The users of the Ingress's namespace read the message, and providers quote their requests. */
function redact(text: string, variables: Variables): string {
  return Object.entries(variables)
    .filter(([, value]) => value.length >= minSecretLength)
    .toSorted(([, one], [, other]) => other.length - one.length)
    .reduce((rest, [name, value]) => {
      const spellings = [value, encodeURIComponent(value), JSON.stringify(value).slice(1, -1)];
      return spellings.reduce((part, spelling) => part.replaceAll(spelling, `<${name}>`), rest);
    }, text)
    .replaceAll(/(https?:\/\/)(?:[^\s/@]*@)?([^\s?"]*)(?:\?[^\s"]*)?/g, "$1$2");
}

/** lego 4 begins a record with the date, and lego 5 with `time=`. */
function recordsOf(output: string): readonly string[] {
  return output.split(/^(?:\d{4}\/\d\d\/\d\d [\d:]+|time=\S+) /m);
}

function errorIn(record: string): string {
  const quoted = /^level=.*? error="(.*)"/.exec(record)?.[1];
  return (
    quoted?.replaceAll(/\\(.)/g, (_all, character: string) => (/[nt]/.test(character) ? " " : character)) ?? record
  );
}

function lastRecord(output: string): string {
  return errorIn(recordsOf(output).findLast((record) => !requestRecord.test(record)) ?? "");
}

/** Of Go's notation, such as `1h30m0s`. lego adds days. */
function durationMs(text: string): number {
  const unitsMs: Readonly<Record<string, number>> = { d: dayMs, h: hourMs, m: minuteMs, s: 1_000 };
  return text
    .matchAll(/([\d.]+)(\D+)/g)
    .reduce((sumMs, [, count, unit = ""]) => sumMs + Math.round(Number(count) * (unitsMs[unit] ?? 0)), 0);
}

/** A wait that the authority has asked for with `Retry-After`, and why. Newer releases of lego sleep through it, even for days. */
function longWait(output: string): { readonly waitMs: number; readonly reason: string } | undefined {
  const records = recordsOf(output);
  for (const [at, record] of records.entries()) {
    const { status, duration = "" } = waitRecords.map((one) => one.exec(record)).find(Boolean)?.groups ?? {};
    const waitMs = durationMs(duration);
    if (waitMs <= maxSleepMs) continue;
    const warning = /^\[WARN\] retry: ([^]*)/.exec(records[at - 1] ?? "")?.[1];
    const answer = `the authority answers ${status}, and asks to wait ${duration}`;
    return { waitMs, reason: status === undefined ? errorIn(record) : (warning ?? answer) };
  }
  return undefined;
}

/** True if lego has begun a wait that belongs into the history, where it is shown and holds up no other order. */
export function isStalled(output: string): boolean {
  return longWait(output) !== undefined;
}

function withoutPreamble(record: string): string {
  return record
    .replaceAll(/[\s\p{Cc}]+/gu, " ")
    .replace(
      /^.*?(Could not obtain certificates|obtain certificate|obtain the certificate for "result"|complete registration):/,
      "",
    )
    .replace(/^.*?one or more domains had a problem:/, "")
    .replace(/^.*?get directory at '\S+':/, "cannot reach the authority:")
    .replaceAll(/acme: error: \d+ :: (\w+ :: \S+ :: )?urn:ietf:params:acme:error:(\w+) ::/g, "$2:")
    .replaceAll(/(\[\S+\] )\1/g, "$1")
    .replace(/Use .?--eab.*/i, "Set LEGO_EAB_KID and LEGO_EAB_HMAC in --variables-file")
    .replace(/\(EAB\)$/, "(EAB). Set LEGO_EAB_KID and LEGO_EAB_HMAC in --variables-file")
    .trim();
}

function retryTimeMs(error: string, nowMs: number): number | undefined {
  // A host's own answer is quoted in the error of a validation, so the type must come first.
  if (/urn:ietf:params:acme:error:(?!badNonce)(\w+)/.exec(error)?.[1] !== "rateLimited") return undefined;
  const [, day, time] = /retry after (\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)/.exec(error) ?? [];
  const namedMs = Date.parse(`${day}T${time}Z`);
  return namedMs > nowMs ? namedMs : nowMs + hourMs;
}

export function failureOf({ code, output }: Exit, variables: Variables, nowMs: number): Failure {
  const wait = longWait(output);
  const error = wait?.reason ?? lastRecord(output);
  const reason = withoutPreamble(redact(error, variables));
  const isLate = code === undefined && wait === undefined;
  const message = isLate ? `lego did not finish in time: ${reason}` : reason || `lego ended with ${code}`;
  return {
    message: message.slice(0, maxMessageLength).toWellFormed(),
    isOrdered: !/^(Could not create client|[a-z :]*new client)[a-z :]*get directory at/.test(error),
    retryAtMs: wait === undefined ? retryTimeMs(error, nowMs) : nowMs + wait.waitMs,
  };
}

export function lacksProvider({ output }: Exit): boolean {
  return /^[\w :]*unrecognized DNS provider/.test(lastRecord(output));
}

/** True if the authority was reached, and has neither validated a name nor named a limit. */
export function endedBeforeValidation(exit: Exit): boolean {
  const { isOrdered, retryAtMs } = failureOf(exit, {}, 0);
  const isValidated = exit.output.includes("one or more domains had a problem");
  return exit.code !== undefined && isOrdered && retryAtMs === undefined && !isValidated;
}

/** As after the reset of a private or staging authority. */
export function lacksAccount({ output }: Exit): boolean {
  return /urn:ietf:params:acme:error:(\w+)/.exec(lastRecord(output))?.[1] === "accountDoesNotExist";
}
