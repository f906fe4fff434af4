import { describeValue, FabricError } from "../errors.ts";
import { sessionTimings } from "./session-timings.ts";
import { autopilotNumbers } from "./strategy-parse.ts";
import { quorumSizeOf, type FabricStrategy, type PlacementStrategy } from "./strategy.ts";

/** A number in a strategy that is missing, negative, or not whole where it has to be. */
class StrategyNumberError extends FabricError {
  readonly path: string;

  constructor(path: string, value: unknown, expected: string) {
    super("STRATEGY_BAD_NUMBER", `${path} is ${describeValue(value)}, expected ${expected}`);
    this.path = path;
  }
}

/** A cadence of zero, with which a loop would spin or never run. */
class ZeroCadenceError extends FabricError {
  readonly path: string;

  constructor(path: string) {
    super("STRATEGY_ZERO_CADENCE", `${path} is 0, expected at least 1`);
    this.path = path;
  }
}

/** The failure detector is no faster than the loop that acts on it, so decisions would use stale information. */
class DetectorOutpacedError extends FabricError {
  constructor(failureDetectorTimeoutMs: number, reconciliationCadenceMs: number) {
    super(
      "STRATEGY_DETECTOR_OUTPACED",
      `failure-detector timeout ${failureDetectorTimeoutMs} ms is not below the reconciliation cadence ${reconciliationCadenceMs} ms`,
    );
  }
}

/** Gossip is no faster than the failure detector, so one late round would cause a suspicion. */
class GossipTooSlowError extends FabricError {
  constructor(gossipCadenceMs: number, failureDetectorTimeoutMs: number) {
    super(
      "STRATEGY_GOSSIP_TOO_SLOW",
      `gossip cadence ${gossipCadenceMs} ms is not below the failure-detector timeout ${failureDetectorTimeoutMs} ms`,
    );
  }
}

/** The suspicion is shorter than the detector's timeout: a suspect would be declared dead before it could answer. */
class SuspicionTooShortError extends FabricError {
  constructor(suspicionMs: number, failureDetectorTimeoutMs: number) {
    super(
      "STRATEGY_SUSPICION_TOO_SHORT",
      `suspicion of ${suspicionMs} ms is shorter than the failure-detector timeout ${failureDetectorTimeoutMs} ms`,
    );
  }
}

/** An even number of voters tolerates no more losses than the odd number below it and can tie. */
class EvenQuorumError extends FabricError {
  constructor(quorumSize: number) {
    super("STRATEGY_EVEN_QUORUM", `${quorumSize} voters, expected an odd number`);
  }
}

/** Fewer than three voters survive no loss; a quorum of one must be requested explicitly. */
class QuorumTooSmallError extends FabricError {
  constructor(quorumSize: number) {
    super("STRATEGY_QUORUM_TOO_SMALL", `${quorumSize} voters, expected at least 3 (or protocol "standalone" for one)`);
  }
}

/** Session times with which a singleton could run twice, or would be stopped by an ordinary election. */
class UnsafeSessionsError extends FabricError {
  constructor(message: string) {
    super("STRATEGY_UNSAFE_SESSIONS", message);
  }
}

/**
 * Refuses a strategy that cannot converge, and returns it otherwise.
 *
 * Numbers are checked one by one first, then against each other. One error class and code per condition
 * (`STRATEGY_BAD_NUMBER`, `STRATEGY_ZERO_CADENCE`, `STRATEGY_DETECTOR_OUTPACED`, `STRATEGY_GOSSIP_TOO_SLOW`,
 * `STRATEGY_SUSPICION_TOO_SHORT`, `STRATEGY_EVEN_QUORUM`, `STRATEGY_QUORUM_TOO_SMALL`, `STRATEGY_UNSAFE_SESSIONS`), with the numbers in the message.
 */
export function proveLiveness(strategy: FabricStrategy): FabricStrategy {
  const { consensus, membership, content, attestation } = strategy;
  requireCadence("consensus.electionTimeoutMs", consensus.electionTimeoutMs);
  requireCadence("consensus.snapshotIntervalEntries", consensus.snapshotIntervalEntries);
  requireCadence("membership.gossipCadenceMs", membership.gossipCadenceMs);
  requireCadence("membership.failureDetectorTimeoutMs", membership.failureDetectorTimeoutMs);
  requireCadence("membership.suspicionMs", membership.suspicionMs);
  requireCadence("content.syncCadenceMs", content.syncCadenceMs);
  requireCadence("content.gcRetentionMs", content.gcRetentionMs);
  requireCadence("attestation.sealIntervalMs", attestation.sealIntervalMs);
  requireCadence("reconciliationCadenceMs", strategy.reconciliationCadenceMs);
  if (!Number.isFinite(membership.phiThreshold) || membership.phiThreshold <= 0) {
    throw new StrategyNumberError("membership.phiThreshold", membership.phiThreshold, "a number above 0");
  }
  provePlacement(strategy.placement);
  proveQuorum(strategy);
  proveAutopilot(strategy);
  proveSessions(strategy);
  if (membership.failureDetectorTimeoutMs >= strategy.reconciliationCadenceMs) {
    throw new DetectorOutpacedError(membership.failureDetectorTimeoutMs, strategy.reconciliationCadenceMs);
  }
  if (membership.gossipCadenceMs >= membership.failureDetectorTimeoutMs) {
    throw new GossipTooSlowError(membership.gossipCadenceMs, membership.failureDetectorTimeoutMs);
  }
  if (membership.suspicionMs < membership.failureDetectorTimeoutMs) {
    throw new SuspicionTooShortError(membership.suspicionMs, membership.failureDetectorTimeoutMs);
  }
  return strategy;
}

/** The longest cadence: the platform's timer limit (2^31 − 1 ms, almost 25 days). */
const maxCadence = 2 ** 31 - 1;

function requireCadence(path: string, value: number): void {
  if (value === 0) throw new ZeroCadenceError(path);
  requireCount(path, value);
}

function requireCount(path: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 1 || value > maxCadence) {
    throw new StrategyNumberError(path, value, `a whole number from 1 to ${maxCadence}`);
  }
}

function provePlacement(placement: PlacementStrategy): void {
  switch (placement.policy) {
    case "zone-aware":
      return requireCount("placement.minZones", placement.minZones);
    case "rack-aware":
      return requireCount("placement.minRacks", placement.minRacks);
    case "latency-aware":
      return requireCount("placement.maxP99Ms", placement.maxP99Ms);
    case "spread":
    case "none":
      return;
  }
}

/** The most voters: more would slow down each commit without a useful gain. */
const maxVoters = 9;

function proveQuorum({ consensus }: FabricStrategy): void {
  if (consensus.protocol === "standalone") return;
  const { quorumSize } = consensus;
  if (!Number.isSafeInteger(quorumSize) || quorumSize < 0 || quorumSize > maxVoters) {
    throw new StrategyNumberError("consensus.quorumSize", quorumSize, `an odd whole number from 3 to ${maxVoters}`);
  }
  if (quorumSize < 3) throw new QuorumTooSmallError(quorumSize);
  if (quorumSize % 2 === 0) throw new EvenQuorumError(quorumSize);
}

/** Maximum number of warm standbys. Each costs the leader as much as a voter. */
const maxWarmStandbys = 16;

function proveAutopilot(strategy: FabricStrategy): void {
  const { autopilot } = strategy;
  if (autopilot === undefined) return;
  const names = Object.keys(autopilotNumbers) as (keyof typeof autopilotNumbers)[];
  for (const name of names) {
    const value = autopilot[name];
    const least = autopilotNumbers[name];
    const most = name === "warmStandbys" ? maxWarmStandbys : name === "minQuorum" ? quorumSizeOf(strategy) : maxCadence;
    if (value === undefined || (Number.isSafeInteger(value) && value >= least && value <= most)) continue;
    throw new StrategyNumberError(`autopilot.${name}`, value, `a whole number from ${least} to ${most}`);
  }
}

/** A planned restart extends a session to two minutes, which must be longer. */
const maxSessionMs = 60_000;
const maxRestartMs = 3_600_000;

function proveSessions({ sessions, consensus }: FabricStrategy): void {
  if (sessions === undefined) return;
  const timings = sessionTimings(sessions);
  for (const name of ["ttlMs", "killMs", "stopMs", "restartMs"] as const) {
    const value = timings[name];
    const most = name === "restartMs" ? maxRestartMs : maxSessionMs;
    if (!Number.isSafeInteger(value) || value < 0 || value > most)
      throw new StrategyNumberError(`sessions.${name}`, value, `a whole number from 0 to ${most}`);
  }
  const { stopMs, killMs, ttlMs } = timings;
  const marginMs = Math.max(1_000, Math.ceil(ttlMs / 10));
  if (killMs > ttlMs - marginMs)
    throw new UnsafeSessionsError(
      `sessions.killMs (${killMs}) must be at least ${marginMs} below sessions.ttlMs (${ttlMs}), or a singleton could still run when it is replaced`,
    );
  if (stopMs > killMs)
    throw new UnsafeSessionsError(`sessions.stopMs (${stopMs}) must not be above sessions.killMs (${killMs})`);
  const electionMs = 2_000 + 2 * consensus.electionTimeoutMs;
  if (stopMs < electionMs)
    throw new UnsafeSessionsError(
      `sessions.stopMs (${stopMs}) must be at least ${electionMs}, two renewals and an election, or each lost leader would stop all singletons`,
    );
}
