/**
 * What every `Membership` must do.
 *
 * @example
 * ```ts
 * for (const { name, run } of membershipContract(() => makeFixture())) test(name, run);
 * ```
 *
 * @packageDocumentation
 */
import type { NodeId } from "../ids.ts";
import type { Membership } from "../seams/membership.ts";
import { type ContractCase, contractCases, type ContractTime } from "./case.ts";
import { factCases } from "./membership/facts.ts";
import { statusCases } from "./membership/statuses.ts";

export { type ContractCase, type ContractTime, ContractViolation, realTime, virtualTime } from "./case.ts";

/** Five nodes, started and able to find each other. */
export interface MembershipFixture extends AsyncDisposable {
  readonly time: ContractTime;
  /** The ids of the five nodes. */
  readonly ids: readonly NodeId[];
  /** A node's current membership instance. */
  member(id: NodeId): Membership;
  /** Ends a node's process as SIGKILL does: its host stays, closes its connections and refuses new ones. */
  kill(id: NodeId): Promise<void>;
  /** Silently drops all traffic to and from a node. */
  silence(id: NodeId): void;
  /** Reconnects all silenced nodes. */
  heal(): void;
  /** Starts a killed node, or one that has left, in a newer generation. */
  restart(id: NodeId): Promise<void>;
}

/** Returns the contract's cases. Each runs with a fresh fixture. */
export function membershipContract(create: () => Promise<MembershipFixture>): readonly ContractCase[] {
  return contractCases(create, { ...factCases, ...statusCases });
}
