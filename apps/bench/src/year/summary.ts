/** The table of a year. Pure. */
import { median } from "../statistics.ts";
import { figure, tableBy, words } from "../table.ts";
import { type EventKind, eventKinds } from "./plan.ts";

/** What one event has cost. */
export interface Played {
  readonly kind: EventKind;
  /** The longest of any app, but without an app that has to wait for its machine. */
  readonly outageMs: number;
  /** The most that a failover has lost of any app's writes. */
  readonly lostMs: number;
  /** What the owner had to do beyond starting it. */
  readonly actions: readonly string[];
}

export function seconds(durationMs: number): string {
  return durationMs === 0 ? "none" : `${figure(durationMs / 1000)} s`;
}

/** A row for each kind of event. */
export function summarize(played: readonly Played[]): string {
  const groups = eventKinds.map((kind) => played.filter((one) => one.kind === kind)).filter(({ length }) => length > 0);
  const outagesMs = (group: readonly Played[]): readonly number[] => group.map(({ outageMs }) => outageMs);
  return tableBy(groups, [
    [words("event"), ([first]) => first?.kind ?? ""],
    ["times", ({ length }) => figure(length)],
    ["median outage", (group) => seconds(median(outagesMs(group)))],
    ["longest", (group) => seconds(Math.max(...outagesMs(group)))],
    ["writes lost", (group) => seconds(Math.max(...group.map(({ lostMs }) => lostMs)))],
    ["the owner acted", (group) => figure(group.filter(({ actions }) => actions.length > 0).length)],
    [words("how"), (group) => [...new Set(group.flatMap(({ actions }) => actions))].join("; ")],
  ]);
}
