/** Words the faults and recoveries of apps. Of an app, it passes on only the name and the fault's message, which quotes no output. */
import type { App } from "@revoada/fabric";
import { formatRoundedSpan } from "@revoada/utils";
import type { Fault } from "./app-history.ts";
import { type Draft, maxTitleLength } from "./message.ts";
import { formatNames, formatTime } from "./text.ts";

const namesInTitle = 3;
export const namesInLine = 12;
/** Leaves room for what the owner must do. */
const maxFaultLines = 4;
const action = "To see all apps, run: revoada apps";

/** For one app, and for several. */
type Verb = readonly [string, string];

/** The worst first. */
const faultVerbs: ReadonlyMap<Fault["state"], Verb> = new Map([
  ["down", ["is down", "are down"]],
  ["flapping", ["keeps failing", "keep failing"]],
  ["failing", ["is failing", "are failing"]],
]);
const answers: Verb = ["answers again", "answer again"];
const runs: Verb = ["runs again", "run again"];
const hasRecovered: Verb = ["has recovered", "have recovered"];

export interface NamedFault {
  readonly app: App;
  readonly fault: Fault;
}

export interface Recovery {
  readonly app: App;
  readonly was: Fault["state"];
  readonly sinceMs: number;
  readonly untilMs: number;
}

function sentence(subjects: readonly { readonly app: App }[], [one, several]: Verb, maxNames: number): string {
  const names = subjects.map(({ app }) => app.name);
  return `${formatNames(names, maxNames)} ${names.length === 1 ? one : several}`;
}

/** Leaves out a line that the title has in full. */
function linesBeside(title: string, lines: readonly string[]): string[] {
  return lines.filter((line) => line !== title || title.length > maxTitleLength);
}

function byState(faults: readonly NamedFault[]): readonly (readonly [readonly NamedFault[], Verb])[] {
  return [...faultVerbs]
    .map(([state, verb]) => [faults.filter(({ fault }) => fault.state === state), verb] as const)
    .filter(([group]) => group.length > 0);
}

/** Names the apps that are worst off, such as `blog and wiki are down`. */
export function faultHeadline(faults: readonly NamedFault[]): string | undefined {
  const [worst] = byState(faults);
  return worst && sentence(...worst, namesInTitle);
}

/** One line for each reason. */
export function faultLines(faults: readonly NamedFault[]): readonly string[] {
  const groups = byState(faults).flatMap(([ofState, verb]) =>
    [...Map.groupBy(ofState, ({ fault }) => fault.why)].map(([why, group]) => ({ why, group, verb })),
  );
  const lines = groups
    .slice(0, maxFaultLines)
    .map(({ why, group, verb }) => `${sentence(group, verb, namesInLine)}: ${why}`);
  const rest = byState(groups.slice(maxFaultLines).flatMap(({ group }) => group));
  return rest.length === 0 ? lines : [...lines, rest.map((one) => sentence(...one, namesInLine)).join("; ")];
}

export function faultDraft(faults: readonly NamedFault[]): Draft | undefined {
  const headline = faultHeadline(faults);
  if (headline === undefined) return undefined;
  const reasons = new Set(faults.map(({ fault }) => fault.why));
  const title = reasons.size === 1 ? `${headline}: ${[...reasons].join("")}` : headline;
  const lines = linesBeside(title, faultLines(faults));
  lines.push(`First seen at ${formatTime(Math.min(...faults.map(({ fault }) => fault.sinceMs)))}.`);
  if (faults.some(({ fault }) => fault.state === "flapping"))
    lines.push("The next message comes when it has worked for five minutes.");
  const severity = faults.every(({ fault }) => fault.state === "failing") ? "warning" : "critical";
  return { event: "app", severity, title, lines, action };
}

/** Only an app that was asked is said to answer. */
function recoveryVerb({ app, was }: Recovery): Verb {
  if (was === "failing") return hasRecovered;
  return app.state === "up" ? answers : runs;
}

function recoverySentence(recoveries: readonly Recovery[], maxNames: number): string {
  const [verb = hasRecovered, other] = new Set(recoveries.map(recoveryVerb));
  const lengthsMs = recoveries.map(({ sinceMs, untilMs }) => untilMs - sinceMs);
  const longestMs = Math.max(...lengthsMs);
  const after = `${Math.min(...lengthsMs) < longestMs / 2 ? "up to " : ""}${formatRoundedSpan(longestMs)}`;
  return `${sentence(recoveries, other === undefined ? verb : hasRecovered, maxNames)}, after ${after}`;
}

/** Such as `photos answers again, after 4 min`. */
export function recoveryHeadline(recoveries: readonly Recovery[]): string | undefined {
  return recoveries.length === 0 ? undefined : recoverySentence(recoveries, namesInTitle);
}

export function recoveryLines(recoveries: readonly Recovery[]): readonly string[] {
  return [...Map.groupBy(recoveries, recoveryVerb).values()].map((group) => recoverySentence(group, namesInLine));
}

export function recoveryDraft(recoveries: readonly Recovery[]): Draft | undefined {
  const title = recoveryHeadline(recoveries);
  if (title === undefined) return undefined;
  const lines = linesBeside(title, recoveryLines(recoveries));
  lines.push(`Working since ${formatTime(Math.max(...recoveries.map(({ untilMs }) => untilMs)))}.`);
  return { event: "app", severity: "ok", title, lines, action };
}
