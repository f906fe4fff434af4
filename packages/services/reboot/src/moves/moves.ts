/** What a run of reboots does with apps, addresses and copies. The run decides when; this decides how. */
import type { PlainValue } from "@revoada/fabric";

/** Where things were, and which of them were whole. The run stores it as JSON and never looks inside. */
export type Layout = PlainValue;

/** One call of a step. */
export interface StepOptions {
  /** Aborts at the step's deadline, when the run is cancelled, and when this node loses the duty. */
  readonly signal: AbortSignal;
  /** Says what the step does now, such as `moving Deployment default/web`. The owner sees it, also as the cause of a timeout. */
  readonly report: (line: string) => void;
}

/**
 * The steps around the reboot of one node, which is given by its name. For each node: `note`, `vacate`, the reboot, `admit`, then `missing` until it is
 * empty. After the last node: `spread`.
 *
 * A step may be cut off at any point and then be called again, on another node too, so each is idempotent and keeps nothing in memory.
 * `vacate` and `spread` reject with `REBOOT_MOVE_FAILED` or a `VOLUME_…` error if an app that could move does not. `clusterMoves` implements them.
 */
export interface Moves {
  /** Changes nothing. What is broken already is left out, so that `missing` does not wait for it. */
  note(options: StepOptions): Promise<Layout>;
  /** Keeps new work off the node, and moves its addresses and apps away. Resolves once all that can move runs elsewhere; the rest stays. */
  vacate(node: string, before: Layout, options: StepOptions): Promise<void>;
  /** Waits until the node is as ready as in `before`, and lets it take work again, unless its owner had cordoned it. */
  admit(node: string, before: Layout, options: StepOptions): Promise<void>;
  /** Takes back the cordons and marks of a run that is cancelled or fails, wherever `vacate` or `spread` got to. */
  undo(options: StepOptions): Promise<void>;
  /** Looks once. Names the votes, copies and apps that were whole in `before` and are not now, each so that it completes "waiting for …". */
  missing(before: Layout, options: StepOptions): Promise<readonly string[]>;
  /** Moves apps so that they do not stay on one machine. `before` is from the start of the run. */
  spread(before: Layout, options: StepOptions): Promise<void>;
}
