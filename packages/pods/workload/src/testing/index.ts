/**
 * The supervisor's logic without processes, for simulations, and damaged objects for the tests of controllers.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export type { SessionTime } from "@revoada/utils/runtime";
export { SessionLease } from "../agent/session-lease.ts";
export type { RunRecord, StartRun } from "../supervisor/protocol.ts";
export { RunKeeper, type SupervisedRun } from "../supervisor/run-keeper.ts";
export { damageInTurn, type DamageOptions, type Mutant, mutantsOf } from "./mutants.ts";
