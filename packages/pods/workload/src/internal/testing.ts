/** The supervisor's logic without processes, for the simulation. Any release may change it. */
export type { SessionTime } from "@revoada/utils/runtime";
export { SessionLease } from "../agent/session-lease.ts";
export type { RunRecord, StartRun } from "../supervisor/protocol.ts";
export { RunKeeper, type SupervisedRun } from "../supervisor/run-keeper.ts";
