/** The end of `backup restore` and `snapshot restore`: whether the apps answer. */
import { reportApps } from "@revoada/apps/internal/methods";
import type { App } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { messageOf } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import type { NodeClient } from "../client.ts";
import { StateLines } from "./state-lines.ts";
import type { AppResult } from "../restore/app-result.ts";
import type { AppSource, RestoredApps } from "../restore/await-apps.ts";
import type { FlagSpec, Invocation } from "./command.ts";
import { durationFlag, withNode } from "./commands/common.ts";
import { exitCodes } from "./exit-codes.ts";
import { oneLine, type Paint, renderTable, type Style } from "./output.ts";
import { listAll, valueOf } from "./stored-resources.ts";

const defaultTimeoutMs = 5 * 60_000;
/** Beyond the longest wait of a report. */
const callTimeoutMs = 40_000;

const styles: Readonly<Record<AppResult["result"], Style>> = {
  answering: "green",
  ready: "green",
  stopped: "dim",
  starting: "yellow",
  waiting: "yellow",
  failing: "red",
  unknown: "yellow",
  down: "red",
};

export const waitFlags: readonly FlagSpec[] = [
  { name: "wait-timeout", value: "DURATION", summary: "how long the apps may take to answer (default: 5m)" },
  { name: "no-wait", summary: "end once the data is back, and check no app" },
];

/** What a restore adds to its output. */
export interface RestoreOutcome extends RestoredApps {
  /** `restored`: an app has answered, and all others are ready or stopped; or no app has to run. `down`: an app, or a part of one, is. `unconfirmed`: neither. */
  readonly outcome: "restored" | "unconfirmed" | "down";
}

/** Undefined with `--no-wait`. Call it before the restore, which a mistake in the flag must not follow. */
export function waitTimeoutOf(invocation: Invocation): number | undefined {
  const timeoutMs = durationFlag(invocation, "wait-timeout") ?? defaultTimeoutMs;
  return invocation.has("no-wait") ? undefined : timeoutMs;
}

export function outcomeOf(restored: RestoredApps): RestoreOutcome {
  const results = new Set(restored.apps.map(({ result }) => result).filter((result) => result !== "stopped"));
  if (restored.appsUnchecked !== undefined) return { outcome: "unconfirmed", ...restored };
  if (results.has("down") || results.has("failing")) return { outcome: "down", ...restored };
  const hasAnswered = results.has("answering") && results.isSubsetOf(new Set(["answering", "ready"]));
  return { outcome: hasAnswered || results.size === 0 ? "restored" : "unconfirmed", ...restored };
}

function sourceOf({ control, face }: NodeClient, signal: AbortSignal): AppSource {
  const options = { signal, timeoutMs: callTimeoutMs };
  return {
    report: (question) => reportApps.call(control, question, options),
    async pods() {
      const read = { format: "json", signal } as const;
      return (await listAll(face, { group: "", kind: "Pod" }, read, (one) => valueOf(one) as unknown as Pod)).items;
    },
  };
}

/** Never rejects, because the restore has succeeded, and its report must be shown. */
export async function checkApps(
  invocation: Invocation,
  timeoutMs: number | undefined,
  isAffected: (app: App) => boolean,
): Promise<RestoreOutcome> {
  if (timeoutMs === undefined) return outcomeOf({ apps: [], appsUnchecked: "--no-wait was given" });
  const { io } = invocation;
  const { signal } = io;
  // A program that asks for JSON reads errors as JSON too.
  const progress = invocation.has("output") && !io.stderr.isTerminal ? undefined : new StateLines(io.stderr);
  const onProgress = ({ name, result, why }: AppResult): void => {
    progress?.show("waiting for the apps", "an interrupt ends only this wait");
    const isDone = ["answering", "ready", "stopped"].includes(result);
    progress?.show(name, isDone ? result : `waiting: ${why ?? "it is being checked"}`);
  };
  const { awaitApps } = await import("../restore/await-apps.ts");
  const wait = { isAffected, timeoutMs, clock: systemClock(), signal, onProgress };
  const restored = await withNode(invocation, (node) => awaitApps(sourceOf(node, signal), wait)).catch(
    (error: unknown) => ({ apps: [], appsUnchecked: messageOf(error) }),
  );
  return outcomeOf(restored);
}

function detailOf({ result, why, urls }: AppResult): string {
  if (result === "ready") return why === undefined ? "not asked" : `not asked: ${why}`;
  return [...(result === "answering" ? [urls.join(", ")] : []), ...(why === undefined ? [] : [why])].join("; ");
}

function conclusionOf({ outcome, apps, appsUnchecked }: RestoreOutcome): string | undefined {
  if (outcome === "restored") return undefined;
  if (appsUnchecked !== undefined) return `the apps were not checked: ${appsUnchecked}`;
  const names = (...results: readonly AppResult["result"][]): string =>
    apps.flatMap(({ name, result }) => (results.includes(result) ? name : [])).join(", ");
  if (outcome === "down")
    return names("down") === "" ? `a part of ${names("failing")} does not work` : `no answer from ${names("down")}`;
  const unsure = names("starting", "waiting", "unknown");
  return unsure === "" ? "the apps are ready, and none was asked" : `not known to work yet: ${unsure}`;
}

/** The lines that follow the one about the data. */
export function renderOutcome(restored: RestoreOutcome, paint: Paint): string {
  const rows = restored.apps.map((app) => [
    app.name,
    { text: app.result, style: styles[app.result] },
    oneLine(detailOf(app)),
  ]);
  const table = rows.length === 0 ? "" : renderTable(["APP", "RESULT", "DETAIL"], rows, paint);
  const conclusion = conclusionOf(restored);
  if (conclusion === undefined) return table;
  const style = restored.outcome === "down" ? "red" : "yellow";
  return `${table}${paint(style, `${oneLine(conclusion)}. For their state, run: revoada apps`)}\n`;
}

/** Throws if the user has interrupted the wait. */
export function exitCodeAfter({ io }: Invocation, { outcome }: RestoreOutcome): number {
  io.signal.throwIfAborted();
  return outcome === "down" ? exitCodes.failed : exitCodes.ok;
}
