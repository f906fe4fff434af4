/**
 * For simulations: what a node's supervisor decides, without the processes.
 *
 * @packageDocumentation
 */
export type { RunRecord, StartRun } from "../supervisor/protocol.ts";
export { RunKeeper, type SupervisedRun } from "../supervisor/run-keeper.ts";
export type { SessionTime } from "@revoada/fabric/runtime";
