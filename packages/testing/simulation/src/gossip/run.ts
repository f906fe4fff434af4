import { limits } from "@revoada/membership-gossip/internal";
import { type Outcome, violationOf } from "../outcome.ts";
import { InvariantViolation, require } from "../violation.ts";
import { idealSpread } from "./ideal.ts";
import type { GossipTotals } from "./totals.ts";
import { fairWeather, GossipWorld, type GossipWorldOptions } from "./world.ts";

export interface GossipRunOptions extends GossipWorldOptions {
  /** Frame loss rates at which dissemination is measured. Default: 0, 0.1 and 0.3. */
  readonly losses?: readonly number[];
  /** Keys set per loss rate. Default: 5. */
  readonly keys?: number;
  /** Measure only idle traffic and dissemination. */
  readonly spreadOnly?: boolean;
}

/** The dissemination of one key at a given loss rate. */
export interface Spread {
  readonly loss: number;
  /** For each key, the gossip rounds until all nodes had it. */
  readonly rounds: readonly number[];
  /** The same number of samples from the theoretical model. */
  readonly idealRounds: readonly number[];
  /** Mean share of the nodes that knew, at the end of each tenth of a round. */
  readonly curve: readonly number[];
  /** The same in the model, at the end of each round. */
  readonly idealCurve: readonly number[];
}

/** Bytes per second sent by an idle node. */
export interface GossipIdle {
  readonly livenessBytes: number;
  readonly stateBytes: number;
}

export interface GossipRunResult extends Outcome<GossipTotals> {
  readonly nodes: number;
  readonly spreads: readonly Spread[];
  readonly idle: GossipIdle;
  /** Time until all live nodes detected a failure, after a kill and after the start of a silence. */
  readonly closedMs: number | undefined;
  readonly silentMs: number | undefined;
}

/** The allowed ratio of mean rounds to the ideal. */
const idealFactor = 1.5;
/** The maximum number of partitioned nodes: one rack. */
const cutOffMax = 20;
const heavyWeather = { loss: 0.3, duplication: 0.05, latencyMs: [1, 60] } as const;

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);
}

/** Sets one key and tracks its dissemination. */
function spreadOnce(
  world: GossipWorld,
  serial: number,
): { readonly rounds: number; readonly curve: readonly number[] } {
  const { gossipCadenceMs } = world.strategy;
  const origin = world.random.pick(world.living);
  const value = String(serial);
  const waiting = new Set(world.living.filter((node) => node !== origin));
  const total = waiting.size + 1;
  origin.set("serial", value);
  const beganMs = world.calendar.nowMs;
  const curve: number[] = [];
  for (let step = 1; waiting.size > 0; step++) {
    require(step <= 100 * 10, "news reaches everybody", () => `${waiting.size} of ${total} never heard of ${value}`);
    world.advance(gossipCadenceMs / 10);
    for (const node of waiting) if (node.core.member(origin.id)?.keys.get("serial") === value) waiting.delete(node);
    curve.push((total - waiting.size) / total);
  }
  return { rounds: (world.calendar.nowMs - beganMs) / gossipCadenceMs, curve };
}

/** Averages curves that reach 1 at different times. */
function meanCurve(curves: readonly (readonly number[])[]): readonly number[] {
  const longest = Math.max(...curves.map(({ length }) => length));
  return Array.from({ length: longest }, (_, step) => mean(curves.map((curve) => curve[step] ?? 1)));
}

/** A world whose membership has converged and been stable for a while. */
export function settledWorld(options: GossipWorldOptions, settleMs = 2_000): GossipWorld {
  const world = new GossipWorld(options);
  settle(world, settleMs);
  return world;
}

function settle(world: GossipWorld, settleMs: number): void {
  world.introduceAll();
  world.startAll();
  world.advance(settleMs);
  require(world.sightings.length === 0, "nobody is accused at rest", () => JSON.stringify(world.sightings[0]));
}

/** Measures dissemination under packet loss. Throws if it is too slow or a node is declared dead. */
export function measureSpread(world: GossipWorld, loss: number, keys: number): Spread {
  world.weather = { ...fairWeather, loss };
  // Let the detectors adapt to the loss rate.
  if (loss > 0) world.advance(500);
  const rounds: number[] = [];
  const curves: (readonly number[])[] = [];
  const idealCurves: (readonly number[])[] = [];
  for (let key = 1; key <= keys; key++) {
    if (key > 1) world.advance(200);
    const once = spreadOnce(world, world.calendar.nowMs);
    rounds.push(once.rounds);
    curves.push(once.curve);
    idealCurves.push(idealSpread(world.living.length, loss, world.random));
  }
  world.weather = fairWeather;
  require(world.sightings.every(({ status }) => status !== "dead"), "no death without a reason", () =>
    `at a loss of ${loss}: ${JSON.stringify(world.sightings.find(({ status }) => status === "dead"))}`);
  const idealRounds = idealCurves.map(({ length }) => length);
  const took = mean(rounds);
  const could = mean(idealRounds);
  require(took <= idealFactor * could, "news spreads as the theory says", () =>
    `${took.toFixed(1)} rounds at a loss of ${loss} where the ideal is ${could.toFixed(1)}`);
  return { loss, rounds, idealRounds, curve: meanCurve(curves), idealCurve: meanCurve(idealCurves) };
}

/** Measures the traffic of an idle node. */
export function measureIdle(world: GossipWorld): GossipIdle {
  const before = { ...world.traffic };
  const seconds = 2;
  world.advance(seconds * 1_000);
  const per = (bytes: number): number => bytes / seconds / world.nodes.length;
  return {
    livenessBytes: per(world.traffic.liveness - before.liveness),
    stateBytes: per(world.traffic.state - before.state),
  };
}

const stallMs = 1_000;

/**
 * Stalls a tenth of the nodes briefly, under packet loss. None may be declared dead, and they must accuse no peer right
 * after the stall.
 */
function stallSome(world: GossipWorld): void {
  world.weather = heavyWeather;
  world.sightings.length = 0;
  world.accusations.length = 0;
  const stalled = world.random.shuffle(world.nodes).slice(0, Math.max(1, Math.floor(world.nodes.length / 10)));
  for (const node of stalled) world.stall(node.number, stallMs);
  const doubtUntilMs = world.calendar.nowMs + 1.9 * stallMs;
  world.advance(4_000);
  world.weather = fairWeather;
  const dead = world.sightings.find(({ status }) => status === "dead");
  require(dead === undefined, "who stalls briefly does not die", () => JSON.stringify(dead));
  const numbers = new Set(stalled.map(({ number }) => number));
  const early = world.accusations.find(({ atMs, observer }) => numbers.has(observer) && atMs < doubtUntilMs);
  require(early === undefined, "who stalled doubts itself first", () => JSON.stringify(early));
  const late = world.accusations.filter(({ atMs, member }) => atMs >= doubtUntilMs && !numbers.has(member));
  const perHead = (isStalled: boolean, heads: number): number =>
    late.filter(({ observer }) => numbers.has(observer) === isStalled).length / heads;
  const theirs = perHead(true, stalled.length);
  const usual = perHead(false, world.nodes.length - stalled.length);
  require(theirs <= 1.5 * usual + 1, "who stalled accuses no more readily than others", () =>
    `${theirs.toFixed(2)} accusations each, ${usual.toFixed(2)} of each other node`);
  require(world.until(() => world.isWhole, 20_000) !== undefined, "a stall heals", () => "somebody is not alive");
}

/** Up to five nodes, never the one that the others start from. */
function pickFew(world: GossipWorld): readonly number[] {
  return world.random
    .shuffle(world.nodes)
    .filter(({ number }) => number !== 0)
    .slice(0, Math.max(1, Math.min(5, Math.floor(world.nodes.length / 10))))
    .map(({ number }) => number);
}

/** Kills some nodes, waits until all others detect it from closed connections, then restarts them. */
function killSome(world: GossipWorld): number {
  const victims = pickFew(world);
  for (const victim of victims) world.kill(victim);
  const tookMs = world.until(() => world.allSee(victims, "dead"), 10_000);
  require(tookMs !== undefined, "the killed are known dead everywhere", () => `${victims.join(", ")} are not`);
  for (const victim of victims) world.restart(victim);
  const backMs = world.until(() => world.isWhole, 30_000, 50);
  require(backMs !== undefined, "the restarted are known alive everywhere", () => `${victims.join(", ")} are not`);
  return tookMs ?? Number.NaN;
}

/** Silences one node past the suspicion timeout. It must be evicted and then recover unaided. */
function silenceOne(world: GossipWorld): number {
  const { number } = world.random.pick(world.nodes.slice(1));
  world.stall(number, 5_000);
  const others = (status: "alive" | "dead"): boolean =>
    world.living.every((node) => node.number === number || world.sees(node.number, number) === status);
  const tookMs = world.until(() => others("dead"), 4_900);
  require(tookMs !== undefined, "the silent are known dead everywhere", () => `${number} is not`);
  require(tookMs !== undefined && tookMs >= world.strategy.suspicionMs, "silence is no death before suspicionMs", () =>
    `${number} was dead after ${tookMs} ms`);
  const backMs = world.until(() => world.isWhole, 60_000, 50);
  require(backMs !== undefined, "an evicted node comes back by itself", () => `${number} did not`);
  return tookMs ?? Number.NaN;
}

/**
 * Partitions a few nodes for longer than the suspicion timeout. The majority must declare only those dead, and all must
 * recover.
 */
function cutSomeOff(world: GossipWorld): void {
  const count = Math.max(1, Math.min(cutOffMax, Math.floor(world.nodes.length / 10)));
  const numbers = world.random.shuffle(world.nodes.map(({ number }) => number));
  const few = numbers.slice(0, count);
  const many = numbers.slice(count);
  const isFew = new Set(few);
  world.sightings.length = 0;
  world.split(few, many);
  const seen = (): boolean => many.every((observer) => few.every((member) => world.sees(observer, member) === "dead"));
  const tookMs = world.until(seen, 10_000, 50);
  require(tookMs !== undefined, "those cut off are known dead to the others", () => `${few.join(", ")} are not`);
  require(tookMs !== undefined && tookMs >= world.strategy.suspicionMs, "silence is no death before suspicionMs", () =>
    `dead after ${tookMs} ms`);
  const wrong = world.sightings.find(
    ({ status, observer, member }) => status === "dead" && isFew.has(observer) === isFew.has(member),
  );
  require(wrong === undefined, "a partition kills nobody on one's own side", () => JSON.stringify(wrong));
  world.heal();
  require(world.until(() => world.isWhole, 60_000, 50) !== undefined, "a healed partition is whole again", () =>
    "somebody is not alive");
}

/** Some nodes leave without being declared dead, then rejoin with a new generation. */
function letSomeLeave(world: GossipWorld): void {
  const leavers = pickFew(world);
  world.sightings.length = 0;
  for (const leaver of leavers) world.leave(leaver);
  const leftMs = world.until(() => world.allSee(leavers, "left"), 10_000);
  require(leftMs !== undefined, "who leaves is known to have left everywhere", () => `${leavers.join(", ")} are not`);
  const dead = world.sightings.find(({ status, member }) => status === "dead" && leavers.includes(member));
  require(dead === undefined, "leaving is not dying", () => JSON.stringify(dead));
  for (const leaver of leavers) world.restart(leaver);
  const backMs = world.until(() => world.isWhole, 30_000, 50);
  require(backMs !== undefined, "who left and is back is alive everywhere", () => `${leavers.join(", ")} are not`);
}

/**
 * Runs one seed: idle, updates under loss, stalls, kills and restarts, a long silence, a partition, leaving and
 * rejoining. Violations are returned in the result.
 */
export function runGossipSeed(options: GossipRunOptions): GossipRunResult {
  const { seed, nodes, losses = [0, 0.1, 0.3], keys = 5 } = options;
  const world = new GossipWorld(options);
  const spreads: Spread[] = [];
  let idle: GossipIdle = { livenessBytes: Number.NaN, stateBytes: Number.NaN };
  let closedMs: number | undefined;
  let silentMs: number | undefined;
  let violation: GossipRunResult["violation"];
  try {
    settle(world, 2_000);
    idle = measureIdle(world);
    for (const loss of losses) spreads.push(measureSpread(world, loss, keys));
    require(world.until(() => world.isWhole, 20_000) !== undefined, "losses heal", () => "somebody is not alive");
    if (options.spreadOnly !== true) {
      stallSome(world);
      closedMs = killSome(world);
      silentMs = silenceOne(world);
      cutSomeOff(world);
      letSomeLeave(world);
    }
    require(world.largestFrameBytes <= limits.frameMaxBytes, "no frame is larger than allowed", () =>
      `${world.largestFrameBytes} bytes`);
    require(world.refusals.size === 0, "honest nodes refuse nothing of each other", () =>
      JSON.stringify([...world.refusals]));
  } catch (error) {
    if (!(error instanceof InvariantViolation)) throw error;
    violation = violationOf(error, world.trace.latest(20));
  }
  const { totals, trace, calendar } = world;
  const measured = { idle, closedMs, silentMs, spreads };
  return { seed, nodes, ...measured, totals, virtualMs: calendar.nowMs, traceHash: trace.digest(), violation };
}
