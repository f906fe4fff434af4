/**
 * Seeded worlds in which production code runs over a virtual clock, network and disk, with faults, clients, and invariants that
 * are checked at every step: the replicated log alone ({@link runConsensusSeed}), whole nodes ({@link runSeed}), gossip among
 * thousands ({@link runGossipSeed}), what a leader does about its formation ({@link runFormationSeed}), and programs that must not run
 * twice on machines that fail ({@link runWorkloadSeed}).
 *
 * @packageDocumentation
 */
export { checkFencedWrites, fencedValue, parseFencedWrite } from "./cluster/fenced-writes.ts";
export { checkWrites, readHistory } from "./cluster/history.ts";
export { Monitor } from "./cluster/monitor.ts";
export { SimulatedNode } from "./cluster/node.ts";
export { runSeed } from "./cluster/run.ts";
export { emptyTotals } from "./cluster/totals.ts";
export { formatEvents, parseEvents } from "./consensus/events.ts";
export { plant } from "./consensus/mutations.ts";
export { shrinkEvents } from "./consensus/shrink.ts";
export { runConsensusSeed, type ConsensusRunOptions } from "./consensus/world.ts";
export { runFormationSeed } from "./formation/run.ts";
export { noFormationTotals } from "./formation/totals.ts";
export { idealRounds } from "./gossip/ideal.ts";
export { measureIdle, measureSpread, runGossipSeed, settledWorld, type GossipIdle, type Spread } from "./gossip/run.ts";
export { realSignatures } from "./gossip/signatures.ts";
export { gossipEvents } from "./gossip/totals.ts";
export { fairWeather, GossipWorld } from "./gossip/world.ts";
export { checkLinearizable } from "./linearizability/checker.ts";
export { applyCall, emptyValue, type Call, type Operation } from "./linearizability/operation.ts";
export { Trace } from "./trace.ts";
export { runStandbySeed } from "./standby/run.ts";
export { measureReplacement } from "./workloads/replacement.ts";
export { runWorkloadSeed } from "./workloads/run.ts";
export { addCounts, zeroCounts } from "./totals.ts";
export { type Instance, judge, type Verdict, watchPrograms } from "./what-if/judge.ts";
export { programManifests, sharedManifests } from "./what-if/manifests.ts";
export { describePlan, drawPlan, labelsOf, type Plan, type Weakness } from "./what-if/plan.ts";
export { deletedConfigName, type Program } from "./what-if/programs.ts";
export type { Prediction } from "@revoada/what-if";
export { runWhatIfSeed } from "./what-if/run.ts";
