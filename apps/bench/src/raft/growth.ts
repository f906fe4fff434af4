import { pause } from "../host.ts";
import type { Scope } from "../scope.ts";
import { RaftGroup, type GroupMember, type Restart } from "./group.ts";
import type { Held } from "./replica.ts";

const growthPayloadBytes = 256;
/** Entries between compactions, if compaction is on. Equals the package default. */
const compactedIntervalEntries = 10_000;
const callers = 1000;
const partEntries = 100_000;

/** A member's memory use, in bytes. */
export interface Weight extends Held {
  /** Peak resident memory. */
  readonly peakBytes: number;
  /** One second after the load, without forced collection. */
  readonly residentBytes: number;
  /** At rest, after forced collections. */
  readonly steadyBytes: number;
}

/** Memory use and restart time at one log length. */
export interface Growth {
  readonly entries: number;
  readonly compacted: boolean;
  readonly leader: Weight;
  /** Each figure is the maximum of the two followers. */
  readonly follower: Weight;
  /** A follower that was killed and started again, its own resident bytes afterwards. */
  readonly restart: Restart;
  readonly restartedResidentBytes: number;
}

/** Fills in batches, so that no request times out on a busy machine. */
async function fill(leader: GroupMember, entries: number): Promise<void> {
  for (let left = entries; left > 0; left -= partEntries) {
    const part = Math.min(left, partEntries);
    await leader.call("fill", part, growthPayloadBytes, callers);
  }
}

async function weigh(worker: GroupMember): Promise<Weight> {
  const { residentBytes, peakResidentBytes: peakBytes } = worker;
  const held = await worker.call("collect");
  return { peakBytes, residentBytes, steadyBytes: worker.residentBytes, ...held };
}

function larger(one: Weight, other: Weight): Weight {
  const names = Object.keys(one) as (keyof Weight)[];
  return Object.fromEntries(names.map((name) => [name, Math.max(one[name], other[name])])) as unknown as Weight;
}

async function growOnce(entries: number, compacted: boolean): Promise<Growth> {
  const timing = {
    electionTimeoutMs: 1000,
    snapshotIntervalEntries: compacted ? compactedIntervalEntries : 100_000_000,
  };
  await using group = await RaftGroup.open(timing, ["--expose-gc"]);
  await fill((await group.whole()).leader, entries);
  // Give the runtime time to collect garbage on its own.
  await pause(1000);
  const { leader, followers } = await group.whole();
  const weights = await Promise.all([leader, ...followers].map(weigh));
  const [led, one, other] = weights as [Weight, Weight, Weight];
  const victim = followers[0] as GroupMember;
  await victim.kill();
  const restart = await group.restart(victim);
  const restartedResidentBytes = victim.residentBytes;
  return { entries, compacted, leader: led, follower: larger(one, other), restart, restartedResidentBytes };
}

/** Memory and restart time of a long log, compacted and not. */
export async function measureGrowth({ quick }: Scope): Promise<readonly Growth[]> {
  const entries = quick ? 50_000 : 1_000_000;
  return [await growOnce(entries, true), await growOnce(entries, false)];
}
