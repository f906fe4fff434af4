/**
 * The supervisor's logic without processes, for simulations, and damaged objects for the tests of controllers.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { SessionLease } from "../agent/session-lease.ts";
export type { RunRecord, StartRun } from "../supervisor/protocol.ts";
export { RunKeeper, type SupervisedRun } from "../supervisor/run-keeper.ts";
export type { SessionTime } from "@revoada/fabric/runtime";
export { damageInTurn, type DamageOptions, type Mutant, mutantsOf } from "./mutants.ts";
