/**
 * One of three processes that run `@revoada/consensus-raft` over TLS, with an on-disk WAL and a counting state machine.
 * Controlled by its parent over IPC.
 */
import { raft } from "@revoada/consensus-raft";
import type { Consensus, ConsensusStatus, Generation, NodeId, ReplicaId } from "@revoada/fabric";
import { hostMs, pause } from "../host.ts";
import { bootstrap, codec, layers, meet, type Place } from "../layers.ts";
import { type LoadOptions, type LoadResult, runCallers } from "../load.ts";
import { beginSteadyWrites } from "../steady-writer.ts";
import { CountingMachine } from "./machine.ts";

export { open } from "../layers.ts";
export { endWrites, nextWrite } from "../steady-writer.ts";

/** How a group is run. */
export interface GroupTiming {
  readonly electionTimeoutMs: number;
  /** Defaults to the package's value. */
  readonly snapshotIntervalEntries?: number;
}

/** Memory retained by a replica's process after garbage collection, in bytes. */
export interface Held {
  readonly heapBytes: number;
  /** Off-heap memory: buffers and native allocations. */
  readonly externalBytes: number;
}

const empty = new Uint8Array(0);

const machine = new CountingMachine();
let consensus: Consensus<Uint8Array, Uint8Array>;
let startedMs = 0;

export async function start(
  founding: boolean,
  peers: readonly Place[],
  timing: GroupTiming,
): Promise<{ readonly replica: ReplicaId; readonly openMs: number }> {
  meet(peers);
  consensus = raft({ ...layers, codec, leaseReads: false, ...timing, ...(founding ? { bootstrap } : {}) });
  startedMs = hostMs();
  await consensus.start(machine);
  return { replica: { id: layers.id, storeId: consensus.status().storeId }, openMs: hostMs() - startedMs };
}

export function status(): ConsensusStatus {
  return consensus.status();
}

/** Appends the given number of commands with many concurrent callers. */
export async function fill(entries: number, payloadBytes: number, callers: number): Promise<void> {
  let left = entries;
  const caller = async (): Promise<void> => {
    const payload = new Uint8Array(payloadBytes).fill(7);
    while (left > 0) {
      left -= 1;
      await consensus.propose(payload);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
}

/** Collects twice, because objects freed by the first pass may retain memory until the second. */
export async function collect(): Promise<Held> {
  if (globalThis.gc === undefined) throw new Error("this process was not started with --expose-gc");
  for (let time = 1; time <= 2; time += 1) {
    globalThis.gc({ type: "major", execution: "sync", flavor: "last-resort" });
    await pause(500);
  }
  const { heapUsed, external } = process.memoryUsage();
  return { heapBytes: heapUsed, externalBytes: external };
}

export async function transfer(to: NodeId): Promise<{ readonly begunMs: number; readonly endedMs: number }> {
  const begunMs = hostMs();
  await consensus.transferLeadership(to);
  return { begunMs, endedMs: hostMs() };
}

export async function grow(replicas: readonly ReplicaId[]): Promise<void> {
  await consensus.propose(empty);
  await consensus.changeVoters({ voters: replicas, learners: [], generation: 1 as Generation });
}

export function beginWrites(): void {
  beginSteadyWrites((payload) => consensus.propose(payload));
}

export function load(options: LoadOptions): Promise<LoadResult> {
  return runCallers(options, (payload) => consensus.propose(payload));
}

/** The time from the start of the replica until it has applied `index`. */
export async function reached(index: number): Promise<number> {
  await machine.reached(index);
  return hostMs() - startedMs;
}
