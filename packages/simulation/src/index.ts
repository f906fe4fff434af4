/**
 * Seeded worlds in which production code runs over a virtual clock, network and disk, with faults, clients, and invariants that
 * are checked at every step: the replicated log alone ({@link runConsensusSeed}), whole nodes ({@link runSeed}), gossip among
 * thousands ({@link runGossipSeed}), what a leader does about its formation ({@link runFormationSeed}), and programs that must not run
 * twice on machines that fail ({@link runWorkloadSeed}).
 *
 * @packageDocumentation
 */
export { clusterBugs, type ClusterBug } from "./cluster/bugs.ts";
export { checkFencedWrites, fencedValue, type FencedWrite, parseFencedWrite } from "./cluster/fenced-writes.ts";
export { describeFault, scheduleFaults, type Fault, type TimedFault } from "./cluster/faults.ts";
export { checkWrites, readHistory, type WriteRecord, type WrittenHistory } from "./cluster/history.ts";
export { Monitor } from "./cluster/monitor.ts";
export { SimulatedNode, type SimulatedWorld } from "./cluster/node.ts";
export { runSeed, type RunOptions, type RunResult } from "./cluster/run.ts";
export { countedEvents, emptyTotals, type CountedEvent, type Totals } from "./cluster/totals.ts";
export { formatEvents, parseEvents } from "./consensus/events.ts";
export { mutations, plant, type Mutation } from "./consensus/mutations.ts";
export { shrinkEvents, type Shrunk, type ShrinkOptions } from "./consensus/shrink.ts";
export { consensusEvents, noTotals, type ConsensusEvent, type ConsensusTotals } from "./consensus/totals.ts";
export { runConsensusSeed, type ConsensusRunOptions, type ConsensusRunResult } from "./consensus/world.ts";
export { formationBugs, type FormationBug } from "./formation/bugs.ts";
export { runFormationSeed, type FormationRunOptions, type FormationRunResult } from "./formation/run.ts";
export { formationEvents, noFormationTotals, type FormationEvent, type FormationTotals } from "./formation/totals.ts";
export { idealRounds } from "./gossip/ideal.ts";
export { GossipNode } from "./gossip/node.ts";
export {
  measureIdle,
  measureSpread,
  runGossipSeed,
  settledWorld,
  type GossipIdle,
  type GossipRunOptions,
  type GossipRunResult,
  type Spread,
} from "./gossip/run.ts";
export { paperSignatures, realSignatures, type Signatures } from "./gossip/signatures.ts";
export { gossipEvents, type GossipTotals } from "./gossip/totals.ts";
export {
  fairWeather,
  GossipWorld,
  type GossipSighting,
  type GossipWorldOptions,
  type Weather,
} from "./gossip/world.ts";
export { checkLinearizable, type CheckOptions, type Verdict } from "./linearizability/checker.ts";
export { applyCall, emptyValue, type Call, type Operation } from "./linearizability/operation.ts";
export type { Patch, PlantedBug } from "./planted-bug.ts";
export { Trace } from "./trace.ts";
export { InvariantViolation } from "./violation.ts";
export { workloadBugs, type WorkloadBug } from "./workloads/bugs.ts";
export { measureReplacement, type Loss } from "./workloads/replacement.ts";
export { runWorkloadSeed, type WorkloadRunOptions, type WorkloadRunResult } from "./workloads/run.ts";
export { noWorkloadTotals, workloadEvents, type WorkloadEvent, type WorkloadTotals } from "./workloads/totals.ts";
export {
  addCounts,
  zeroCounts,
  type Counts,
  /** @deprecated Use `addCounts`. */
  addCounts as addTotals,
  /** @deprecated Use `addCounts`. */
  addCounts as sumTotals,
  /** @deprecated Use `addCounts`. */
  addCounts as sumFormationTotals,
  /** @deprecated Use `zeroCounts`. */
  zeroCounts as missingEvents,
  /** @deprecated Use `zeroCounts`. */
  zeroCounts as unseenEvents,
  /** @deprecated Use `zeroCounts`. */
  zeroCounts as unseenFormationEvents,
  /** @deprecated Use `zeroCounts`. */
  zeroCounts as unseenGossipEvents,
} from "./totals.ts";
