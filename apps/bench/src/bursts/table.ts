import { median } from "../statistics.ts";
import { figure, markdownTable, ratio, ratioOfRounds, words } from "../table.ts";
import type { Operation } from "./plan.ts";

/** What one system did in one phase. */
export interface Result {
  /** Requests per second, by round. */
  readonly rates: readonly number[];
  /** Of all its servers, per request. */
  readonly cpuSeconds: number;
}

export interface Row {
  readonly operation: Pick<Operation, "name" | "callers" | "aims">;
  readonly phase: "first burst" | "later bursts" | "lasting load";
  /** Ours, the peer's, and that of an earlier build if one ran. */
  readonly results: readonly Result[];
}

function ratiosTo(peer: Result, { rates }: Result): readonly number[] {
  return rates.map((rate, round) => rate / (peer.rates[round] ?? Number.NaN));
}

function cellsOf({ operation, phase, results }: Row): readonly string[] {
  const [ours, peer, ...earlier] = results as readonly [Result, Result, ...Result[]];
  const aim = operation.aims?.[phase === "first burst" ? "first" : "later"];
  const ratios = ratiosTo(peer, ours);
  const isMissed = aim !== undefined && median(ratios) < aim;
  return [
    operation.name,
    phase,
    figure(operation.callers),
    figure(median(ours.rates)),
    figure(median(peer.rates)),
    isMissed ? `**${ratioOfRounds(ratios)}**` : ratioOfRounds(ratios),
    aim === undefined ? "" : `${aim}×`,
    `${figure(ours.cpuSeconds * 1e6)} µs`,
    ratio(ours.cpuSeconds / peer.cpuSeconds),
    ...earlier.flatMap((build) => [ratioOfRounds(ratiosTo(peer, build)), ratio(build.cpuSeconds / peer.cpuSeconds)]),
  ];
}

/** Every ratio is to the peer. A missed aim is bold. */
export function burstsTable(peerName: string, rows: readonly Row[]): string {
  const columns = [words(""), words(""), "callers", "per second", peerName, "ratio", "aim", "CPU of each", "CPU ratio"];
  const hasEarlier = rows.some(({ results }) => results.length > 2);
  return markdownTable(hasEarlier ? [...columns, "ratio before", "CPU ratio before"] : columns, rows.map(cellsOf));
}
