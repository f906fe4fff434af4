/** Asks the daemon for its apps, and words the line about them in `status` and `health`. */
import { reportApps } from "@revoada/apps/internal/methods";
import { type App, type AppsQuestion, type AppsReport, isFabricError } from "@revoada/fabric";
import type { NodeClient } from "../client.ts";
import type { Cell } from "./output.ts";

/** How much longer than the daemon a command waits. */
const marginMs = 15_000;
const maxNamed = 10;

/** What `status` and `health` have under `apps` in JSON. */
export interface AppsSummary {
  /** Why nothing is known. */
  readonly unknown?: string | undefined;
  /** By state. */
  readonly counts: Readonly<Partial<Record<App["state"], number>>>;
  readonly faulty: readonly Pick<App, "name" | "state" | "sinceMs" | "fault">[];
}

export function isFaulty({ state }: Pick<App, "state">): boolean {
  return state === "down" || state === "failing";
}

/** Rejects with `CONTROL_UNKNOWN_METHOD` if the daemon does not have the service. */
export function askApps(
  { control }: NodeClient,
  question: AppsQuestion & { readonly waitMs: number },
  signal: AbortSignal,
): Promise<AppsReport> {
  const timeoutMs = 2 * question.waitMs + marginMs;
  return reportApps.call(control, question, { signal, timeoutMs });
}

/** Undefined if the daemon does not have the service. It accompanies another result, so a failure is only shown. */
export async function summarizeApps(
  node: NodeClient,
  waitMs: number,
  signal: AbortSignal,
): Promise<AppsSummary | undefined> {
  try {
    const { unknown, apps } = await askApps(node, { waitMs }, signal);
    const groups = [...Map.groupBy(apps, ({ state }) => state)];
    return {
      unknown,
      counts: Object.fromEntries(groups.map(([state, { length }]) => [state, length])),
      faulty: apps.filter(isFaulty).map(({ name, state, sinceMs, fault }) => ({ name, state, sinceMs, fault })),
    };
  } catch (error) {
    if (signal.aborted || !isFabricError(error)) throw error;
    return error.code === "CONTROL_UNKNOWN_METHOD" ? undefined : { unknown: error.message, counts: {}, faulty: [] };
  }
}

function textOf({ unknown, counts, faulty }: AppsSummary): Cell {
  if (unknown !== undefined) return { text: `not known: ${unknown}`, style: "dim" };
  const named = (["down", "failing"] as const).flatMap((state) => {
    const names = faulty.filter((app) => app.state === state).map(({ name }) => name);
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : "";
    return names.length === 0 ? [] : `${state}: ${names.slice(0, maxNamed).join(", ")}${more}`;
  });
  if (named.length > 0) return { text: `${named.join("; ")} (revoada apps)`, style: "red" };
  return (["up", "running", "starting", "stopped", "unknown"] as const)
    .flatMap((state) => (counts[state] === undefined ? [] : `${counts[state]} ${state}`))
    .join(", ");
}

/** None in a cluster that has no apps. */
export function appFacts(summary: AppsSummary | undefined): readonly (readonly [string, Cell])[] {
  return summary === undefined || Object.keys(summary.counts).length === 0 ? [] : [["apps", textOf(summary)]];
}
