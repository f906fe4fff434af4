/**
 * Predictions in the caller's thread, for simulations and tests.
 *
 * @packageDocumentation
 */
export { type ClusterFacts, type MemoryUsage, type Snapshot, type SnapshotSource, takeSnapshot } from "../snapshot.ts";
export type { PredictOptions } from "./baseline.ts";
export { predict } from "./predict.ts";
