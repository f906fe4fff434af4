import { quorumSizeOf, type FabricStrategy } from "@revoada/fabric";

/** Bounds and patience of the reactor. Times are milliseconds. */
export interface ReactorLimits {
  /** Caught-up learners kept ready beside the voters. */
  readonly warmStandbys: number;
  /** How many entries a replica may be behind the commit index and still count as caught up. */
  readonly trailingEntries: number;
  /** How long a node must have been alive without a break before it is given a vote or a master's role. */
  readonly stabilizationMs: number;
  /** Least time between two voluntary shifts of one node. */
  readonly dampingMs: number;
  /** How long a node that announced a restart keeps its place. */
  readonly restartGraceMs: number;
  /** Whether failed nodes are forgotten automatically. Setting a time for that turns it on. */
  readonly cleanupDeadNodes: boolean;
  /** How long a failed node without a seat stays in the formation. */
  readonly forgetAfterMs: number;
  /** The minimum of nodes that could vote, for clean-up, and of voters, for forcing nodes out. */
  readonly minQuorum: number;
  /** Whether each voter's zone has a hot spare, which is the first to take the seat. */
  readonly redundancyZones: boolean;
  /** Whether newer versions wait until they can be the quorum, and then are. */
  readonly upgradeMigration: boolean;
  /** How long a replica may take to catch up before the next one is tried. */
  readonly catchUpMs: number;
  /** How long a node that was given up is passed over. */
  readonly retryMs: number;
  /** How long a demoting node keeps its vote without a successor. */
  readonly demotingMs: number;
  /** Most decisions of one policy in one observation. */
  readonly maxDecisions: number;
  /** Most nodes that are forgotten in one observation. */
  readonly maxForgotten: number;
}

/** The defaults. `stabilizationMs` and `minQuorum` depend on the strategy: see {@link reactorLimits}. */
export const defaultReactorLimits: ReactorLimits = {
  warmStandbys: 2,
  trailingEntries: 4096,
  stabilizationMs: 10_000,
  dampingMs: 5000,
  restartGraceMs: 10_000,
  cleanupDeadNodes: false,
  forgetAfterMs: 72 * 3600 * 1000,
  minQuorum: 3,
  redundancyZones: false,
  upgradeMigration: true,
  catchUpMs: 30_000,
  retryMs: 300_000,
  demotingMs: 30_000,
  maxDecisions: 32,
  maxForgotten: 4,
};

/**
 * The limits from a strategy's autopilot settings, else the defaults. A node is steady once it has been alive for as long as it takes to declare a
 * silent node dead; before that it might be dead already.
 */
export function reactorLimits(strategy: FabricStrategy, overrides: Partial<ReactorLimits> = {}): ReactorLimits {
  const { maxTrailingEntries, deadNodeMs, ...same } = strategy.autopilot ?? {};
  return {
    ...defaultReactorLimits,
    stabilizationMs: strategy.membership.suspicionMs,
    minQuorum: Math.min(defaultReactorLimits.minQuorum, quorumSizeOf(strategy)),
    ...(maxTrailingEntries === undefined ? {} : { trailingEntries: maxTrailingEntries }),
    ...(deadNodeMs === undefined ? {} : { forgetAfterMs: deadNodeMs }),
    cleanupDeadNodes: (overrides.forgetAfterMs ?? deadNodeMs) !== undefined,
    ...same,
    ...overrides,
  };
}
