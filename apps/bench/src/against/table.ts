import { median } from "../statistics.ts";
import { figure, markdownTable, ratio, words } from "../table.ts";
import { judge, type Pair } from "./judge.ts";
import type { Sample } from "./round.ts";

/** The samples of each round, all in the same order. */
export type Rounds = readonly (readonly Sample[])[];

interface Row {
  /** Operation, phase and callers. */
  readonly labels: readonly string[];
  readonly unit: "µs" | "ms";
  /** CPU seconds, by round. */
  readonly pairs: readonly Pair[];
}

/** The measured build is the first. */
function pairOf(samples: readonly Sample[], other: number, divisor: number): Pair {
  const secondsOf = (build: number): number =>
    samples.reduce((sum, { cpuSeconds }) => sum + (cpuSeconds[build] as number), 0) / divisor;
  return { measured: secondsOf(0), other: secondsOf(other) };
}

function rowsOf(rounds: Rounds, other: number): readonly Row[] {
  const operations = (rounds[0] ?? []).map(({ operation, phase, requests }, at): Row => {
    const pairs = rounds.map((round) => pairOf([round[at] as Sample], other, requests));
    return { labels: [operation.name, phase, figure(operation.callers)], unit: "µs", pairs };
  });
  const totals = rounds.map((round) => pairOf(round, other, 1));
  return [...operations, { labels: ["a whole round", "", ""], unit: "ms", pairs: totals }];
}

function spreadOf(seconds: readonly number[], unit: Row["unit"]): string {
  const text = (value: number): string => figure(value * (unit === "µs" ? 1e6 : 1e3));
  return `${text(median(seconds))} ${unit} (${text(Math.min(...seconds))}–${text(Math.max(...seconds))})`;
}

function cellsOf({ labels, unit, pairs }: Row, rows: number): readonly string[] {
  const judgement = judge(pairs, rows);
  const measured = pairs.map((pair) => pair.measured);
  const other = pairs.map((pair) => pair.other);
  return [
    ...labels,
    spreadOf(measured, unit),
    spreadOf(other, unit),
    ratio(judgement.ratio),
    `${figure(judgement.low, 2)}–${figure(judgement.high, 2)}`,
    judgement.verdict === "slower" ? "**slower**" : judgement.verdict,
  ];
}

/** Holds the first of the named builds against the one at `other`. */
export function buildsTable(names: readonly string[], other: number, rounds: Rounds): string {
  const rows = rowsOf(rounds, other);
  const builds = [names[0], names[other]] as readonly string[];
  return markdownTable(
    [words(""), words(""), "callers", ...builds, "ratio", "interval", words("verdict")],
    rows.map((row) => cellsOf(row, rows.length)),
  );
}
