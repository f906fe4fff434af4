import { EtcdCluster } from "../etcd/cluster.ts";
import { hostMs, pause } from "../host.ts";
import type { Scope } from "../scope.ts";
import { longestGap } from "../statistics.ts";
import { RaftGroup, type GroupMember } from "./group.ts";

/** Times without writes, in milliseconds, one for each loss or transfer. */
export interface FailoverFigures {
  /** SIGKILL of the leader → the first acknowledgement of a write that began after it. */
  readonly killedMs: readonly number[];
  /** Planned transfer: until it was done. */
  readonly transferMs: readonly number[];
  /** Planned transfer: the longest time without an acknowledgement around it. */
  readonly transferGapMs: readonly number[];
  /** The same as `killedMs`, of etcd at its default timings. */
  readonly etcdKilledMs?: readonly number[];
  /** Transfers that timed out and were retried. */
  readonly transfersRefused: number;
}

const failoverElectionTimeoutMs = 150;
/** Time for writers to reach a steady rate before the fault. */
const settleMs = 300;

async function killOnce(group: RaftGroup): Promise<number> {
  const { leader, followers } = await group.whole();
  for (const follower of followers) await follower.call("beginWrites");
  // Out of phase with heartbeats, so that rounds differ.
  await pause(settleMs + Math.random() * failoverElectionTimeoutMs);
  const killedMs = hostMs();
  const gone = leader.kill();
  const back = followers.map((member) => member.call("nextWrite", killedMs));
  const acknowledgedMs = await Promise.race(back);
  // The other one's answer must not be left waiting.
  await Promise.all(back);
  for (const follower of followers) await follower.call("endWrites");
  await gone;
  await group.restart(leader);
  return acknowledgedMs - killedMs;
}

interface Transfer {
  readonly tookMs: number;
  readonly gapMs: number;
}

/** Returns undefined if the leader aborted the transfer. */
async function transferOnce(group: RaftGroup, say: Scope["say"]): Promise<Transfer | undefined> {
  const { leader, followers } = await group.whole();
  for (const member of group.members) await member.call("beginWrites");
  await pause(settleMs + Math.random() * failoverElectionTimeoutMs);
  const to = followers[Math.floor(Math.random() * followers.length)] as GroupMember;
  const done = await leader.call("transfer", to.place.id).catch((error: unknown) => {
    say(`a transfer was given up: ${String(error).split("\n")[0]}`);
    return undefined;
  });
  await pause(settleMs);
  const acknowledged: number[] = [];
  for (const member of group.members) acknowledged.push(...(await member.call("endWrites")));
  if (done === undefined) return undefined;
  const { begunMs, endedMs } = done;
  return { tookMs: endedMs - begunMs, gapMs: longestGap(acknowledged, begunMs, endedMs + settleMs) };
}

/** Completes the requested number of transfers and counts the aborted ones. */
async function transferOften(
  group: RaftGroup,
  times: number,
  say: Scope["say"],
): Promise<{ readonly transfers: readonly Transfer[]; readonly refused: number }> {
  const transfers: Transfer[] = [];
  let refused = 0;
  while (transfers.length < times) {
    const transfer = await transferOnce(group, say);
    if (transfer !== undefined) transfers.push(transfer);
    else if ((refused += 1) > times) throw new Error(`${refused} transfers were given up`);
  }
  const told = transfers.map(({ tookMs, gapMs }) => `${Math.round(tookMs)} (${Math.round(gapMs)})`);
  say(`ms of a transfer, and longest without a write: ${told.join(", ")}`);
  return { transfers, refused };
}

async function repeat(
  times: number,
  what: string,
  once: () => Promise<number>,
  say: Scope["say"],
): Promise<readonly number[]> {
  const all: number[] = [];
  for (let time = 1; time <= times; time += 1) all.push(await once());
  say(`${what}: ${all.map((each) => Math.round(each)).join(", ")}`);
  return all;
}

/** Repeatedly kills the leader and transfers leadership under load. */
export async function measureFailover({ quick, rounds = quick ? 3 : 20, etcd, say }: Scope): Promise<FailoverFigures> {
  await using stack = new AsyncDisposableStack();
  const group = stack.use(await RaftGroup.open({ electionTimeoutMs: failoverElectionTimeoutMs }));
  const killedMs = await repeat(rounds, "ms from kill to write", () => killOnce(group), say);
  const { transfers, refused } = await transferOften(group, rounds, say);
  const figures = {
    killedMs,
    transferMs: transfers.map(({ tookMs }) => tookMs),
    transferGapMs: transfers.map(({ gapMs }) => gapMs),
    transfersRefused: refused,
  };
  if (etcd === undefined) return figures;
  const cluster = stack.use(await EtcdCluster.open());
  const etcdKilledMs = await repeat(
    Math.ceil(rounds / 4),
    "etcd, ms from kill to write",
    () => cluster.failoverMs(),
    say,
  );
  return { ...figures, etcdKilledMs };
}
