import type { Need } from "./host.ts";
import type { Expectation, Setting, Stage } from "./stage.ts";

/** What the command line tells a scenario. */
export interface PlayOptions {
  readonly seed: number;
  /** The number of faults, for a scenario that draws them from the seed. */
  readonly faults: number;
  /** Reports progress. */
  readonly say: (line: string) => void;
}

/** A fault and the expected outcome. */
export interface Scenario {
  readonly name: string;
  readonly about: string;
  /** The cluster sizes to run with. */
  readonly sizes: readonly number[];
  readonly needs?: readonly Need[];
  readonly setting?: Omit<Setting, "nodes">;
  /** Injects the fault and heals it. Expectations are checked once all nodes are back. */
  readonly play: (stage: Stage, options: PlayOptions) => Promise<Expectation>;
}
