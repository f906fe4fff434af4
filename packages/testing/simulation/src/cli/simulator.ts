import type { Outcome } from "../outcome.ts";
import type { PlantedBug } from "../planted-bug.ts";
import type { Flags } from "./flags.ts";

/** The input of one run. Simulators add their own options. */
export interface Run {
  readonly seed: number;
}

/** A simulator's interface to the command line and the worker pool. */
export interface Simulator<R extends Run = Run, O extends Outcome = Outcome> {
  readonly name: string;
  readonly summary: string;
  readonly defaultSeeds: number;
  /** Its own flags, as `name` or `name VALUE`, with their help texts. */
  readonly flags: Readonly<Record<string, string>>;
  readonly bugs: readonly PlantedBug[];
  /** The folder under `packages/` that the patch paths are relative to. */
  readonly patchRoot?: string;
  /** Imports the production code. Called after a bug has been planted. */
  load(): Promise<{ run(run: R): O | Promise<O> }>;
  options(seed: number, flags: Flags): R;
  describe(outcome: O): string;
  /** True for a run that held, and is printed even among many. */
  isNotable?(outcome: O): boolean;
  /** Checks what only the seeds together can show. */
  conclude?(totals: Outcome["totals"]): { readonly holds: boolean; readonly text: string };
  /** Extra arguments for the Node processes that run the seeds. */
  nodeArguments?(run: R): readonly string[];
  /** Reasons why the seeds together tested too little. Default: events that never occurred. */
  coverageGaps?(totals: Outcome["totals"], flags: Flags): readonly string[];
  /** Follows up on the failed runs, which are sorted by seed. */
  investigate?(failed: readonly O[], flags: Flags): Promise<void>;
}
