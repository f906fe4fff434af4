import type {
  Address,
  Clock,
  ClusterId,
  Identity,
  Logger,
  MembershipStrategy,
  Metrics,
  NodeId,
  Random,
  SignatureVerifier,
  Transport,
} from "@revoada/fabric";
import { refuseAsync, refuseUnknownToLayer } from "@revoada/utils";
import { MembershipOptionsError } from "./errors.ts";

/** A possible address of a member. The handshake verifies its key. */
export interface SeedHint {
  readonly id: NodeId;
  readonly addresses: readonly Address[];
}

export interface GossipMembershipOptions {
  readonly identity: Identity;
  readonly verifier: SignatureVerifier;
  /** Started by the caller before, and shut down after, the membership. */
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: Random;
  readonly clusterId: ClusterId;
  readonly strategy: MembershipStrategy;
  /** Counts this node's starts: max(last persisted + 1, seconds since the epoch), persisted by the caller before it starts. */
  readonly generation: number;
  /** Returns this node's addresses. Called before each round. */
  readonly addresses: () => readonly Address[];
  /** Asked again in each round for as long as the membership runs, so that islands merge. */
  readonly seeds?: readonly SeedHint[] | (() => readonly SeedHint[]);
  /** The node's initial keys. */
  readonly keys?: Readonly<Record<string, string>>;
  /** Admission policy: nodes that it denies are ignored and not listed. By default all nodes that the transport admits. */
  readonly isKnown?: (id: NodeId) => boolean;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
}

const optionNames: readonly (keyof GossipMembershipOptions)[] = [
  "identity",
  "verifier",
  "transport",
  "clock",
  "random",
  "clusterId",
  "strategy",
  "generation",
  "addresses",
  "seeds",
  "keys",
  "isKnown",
  "logger",
  "metrics",
];

function requirePositive(name: string, value: number): void {
  if (!Number.isFinite(value) || value <= 0)
    throw new MembershipOptionsError(`${name}: expected a positive number, got ${value}`);
}

/** Refuses options that could not work. Throws `MEMBERSHIP_INVALID_OPTIONS`, or `FABRIC_INVALID_VALUE` for an unknown option or an asynchronous callback. */
export function checkOptions(options: GossipMembershipOptions): void {
  refuseUnknownToLayer("gossipMembership", options, optionNames);
  refuseAsync("gossipMembership", options, ["addresses", "seeds", "isKnown"]);
  refuseAsync("verifier", options.verifier, ["verify"]);
  const { strategy, generation, identity, transport } = options;
  requirePositive("strategy.phiThreshold", strategy.phiThreshold);
  requirePositive("strategy.gossipCadenceMs", strategy.gossipCadenceMs);
  requirePositive("strategy.failureDetectorTimeoutMs", strategy.failureDetectorTimeoutMs);
  requirePositive("strategy.suspicionMs", strategy.suspicionMs);
  if (!Number.isSafeInteger(generation) || generation < 1) {
    throw new MembershipOptionsError(`generation: expected an integer from 1 on, got ${generation}`);
  }
  if (identity.id !== transport.localId) {
    throw new MembershipOptionsError(`transport: speaks for ${transport.localId}, the identity is ${identity.id}`);
  }
}
