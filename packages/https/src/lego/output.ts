/** Why lego failed, from its log. */
import { type Failure, hourMs } from "../core/history.ts";
import type { Variables } from "../settings.ts";
import type { Exit } from "./program.ts";

const maxMessageLength = 400;
/** Shorter values are switches and numbers, which also occur in any message. */
const minSecretLength = 6;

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
function lastRecord(output: string): string {
  const record = output.split(/^(?:\d{4}\/\d\d\/\d\d [\d:]+|time=\S+) /m).at(-1) ?? "";
  const quoted = /^level=.*? error="(.*)"/.exec(record)?.[1];
  return (
    quoted?.replaceAll(/\\(.)/g, (_all, character: string) => (/[nt]/.test(character) ? " " : character)) ?? record
  );
}

function withoutPreamble(record: string): string {
  return record
    .replaceAll(/[\s\p{Cc}]+/gu, " ")
    .replace(/^.*?(Could not obtain certificates|obtain certificate):/, "")
    .replace(/^.*?one or more domains had a problem:/, "")
    .replace(/^.*?get directory at '\S+':/, "cannot reach the authority:")
    .replaceAll(/acme: error: \d+ :: (\w+ :: \S+ :: )?urn:ietf:params:acme:error:(\w+) ::/g, "$2:")
    .replaceAll(/(\[\S+\] )\1/g, "$1")
    .replace(/Use .?--eab.*/i, "Set LEGO_EAB_KID and LEGO_EAB_HMAC in --variables-file")
    .trim();
}

function retryTimeMs(output: string, nowMs: number): number | undefined {
  // A host's own answer is quoted in the error of a validation, so the type must come first.
  if (/urn:ietf:params:acme:error:(?!badNonce)(\w+)/.exec(output)?.[1] !== "rateLimited") return undefined;
  const [, day, time] = /retry after (\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)/.exec(output) ?? [];
  const namedMs = Date.parse(`${day}T${time}Z`);
  return namedMs > nowMs ? namedMs : nowMs + hourMs;
}

export function failureOf({ code, output }: Exit, variables: Variables, nowMs: number): Failure {
  const reason = withoutPreamble(redact(lastRecord(output), variables));
  const message = code === undefined ? `lego did not finish in time: ${reason}` : reason || `lego ended with ${code}`;
  return {
    message: message.slice(0, maxMessageLength).toWellFormed(),
    isOrdered: !/^(Could not create client|[a-z :]*new client)[a-z :]*get directory at/.test(lastRecord(output)),
    retryAtMs: retryTimeMs(output, nowMs),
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
