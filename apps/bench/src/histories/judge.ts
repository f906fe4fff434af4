/** Compares what a step has left under Docker and under Revoada. */
import { isDeepStrictEqual } from "node:util";
import type { Store } from "./project.ts";

/** Contents by name. */
export type Files = Readonly<Record<string, string>>;

/** A run is its role, and then the release, variable and configuration that it has started with. */
export interface Observation {
  /** The directories that the app has, or had last. */
  readonly data: Readonly<Partial<Record<Store, Files>>>;
  /** The runs that have begun during the step, sorted. */
  readonly started: readonly string[];
  /** The runs that go on, sorted. */
  readonly running: readonly string[];
  /** What a visitor gets through nginx. Undefined for an error of any kind. */
  readonly answer: string | undefined;
}

/** Docker's outcome, after the corrections for intended differences. */
export interface Expectation extends Observation {
  /** Those of `started` that Revoada may leave out. */
  readonly needless?: readonly string[];
}

function line(subject: string, expected: unknown, seen: unknown): readonly string[] {
  if (isDeepStrictEqual(expected, seen)) return [];
  const show = (value: unknown): string => JSON.stringify(value) ?? "none";
  return [`${subject}: expected ${show(expected)}, got ${show(seen)}`];
}

/** A line for each way in which Revoada's outcome is not the expected one. */
export function judge(expected: Expectation, seen: Observation): readonly string[] {
  const started = expected.started.filter((run) => seen.started.includes(run) || !expected.needless?.includes(run));
  const stores = new Set([...Object.keys(expected.data), ...Object.keys(seen.data)] as Store[]);
  return [
    ...[...stores].flatMap((store) => line(`the data in /${store}`, expected.data[store], seen.data[store])),
    ...line("the services that started", started, seen.started),
    ...line("the services that run", expected.running, seen.running),
    ...line("the visitor's answer", expected.answer, seen.answer),
  ];
}

/** A line for each thing that a refused command has changed. Each of the two maps names to versions. */
export function judgeRefusal(before: Files, after: Files): readonly string[] {
  const names = new Set([...Object.keys(before), ...Object.keys(after)]);
  return [...names].flatMap((name) => line(`${name}, after a refusal`, before[name], after[name]));
}
