/**
 * One of two processes that replicate the cluster state machine with a filled catalog over `@revoada/consensus-raft`
 * and TLS, and measure event loop stalls. Controlled by its parent over IPC.
 */
import { PerformanceObserver } from "node:perf_hooks";
import { setTimeout as pause } from "node:timers/promises";
import { blake3Attestor, identityFromSeed } from "@revoada/attest-blake3";
import { catalogMachine, localCatalog, memoryStore } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import { ClusterMachine } from "@revoada/formation";
import { raft } from "@revoada/consensus-raft";
import {
  type ClusterId,
  type Consensus,
  type ConsensusStatus,
  type Generation,
  type MachineStore,
  type Metrics,
  type ReplicaId,
  silentMetrics,
} from "@revoada/fabric";
import { bootstrap, codec, layers, meet, type Place } from "../layers.ts";

export { open } from "../layers.ts";

export type StoreKind = "memory" | "file";

/** The duration of a phase and its longest event loop stall. */
export interface Phase {
  readonly name: string;
  readonly ms: number;
  /** Event loop delay, sampled with a timer: the maximum and the 99th percentile. */
  readonly longestStallMs: number;
  readonly p99StallMs: number;
  /** Main-thread CPU time of one turn. Excludes time spent descheduled. */
  readonly longestTurnCpuMs: number;
  /** The longest pause of the garbage collector, part of a turn. */
  readonly longestCollectionMs: number;
  readonly term: number;
  readonly residentMiB: number;
}

const clusterId = "ab".repeat(32) as ClusterId;
/** A cheap entry: a catalog command that is refused because the cluster has not formed. */
const small = Uint8Array.of(1, 5, 0);
const intervalEntries = 2000;

const phases: Phase[] = [];
let phaseName = "";
let phaseSinceMs = 0;

const tickMs = 1;
let stallsMs: number[] = [];
let longestTurnCpuMs = 0;
let longestCollectionMs = 0;

/** CPU time of the thread that calls it. */
function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

let tickedMs = performance.now();
let tickedCpuMs = threadCpuMs();
setInterval(() => {
  const nowMs = performance.now();
  const cpuMs = threadCpuMs();
  stallsMs.push(nowMs - tickedMs - tickMs);
  longestTurnCpuMs = Math.max(longestTurnCpuMs, cpuMs - tickedCpuMs);
  tickedMs = nowMs;
  tickedCpuMs = cpuMs;
}, tickMs).unref();
new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) longestCollectionMs = Math.max(longestCollectionMs, duration);
}).observe({ entryTypes: ["gc"] });

export function beginPhase(name: string): void {
  if (phaseName !== "") {
    const sorted = Float64Array.from(stallsMs).toSorted();
    phases.push({
      name: phaseName,
      ms: performance.now() - phaseSinceMs,
      longestStallMs: Math.max(0, sorted.at(-1) ?? 0),
      p99StallMs: Math.max(0, sorted[Math.floor(sorted.length * 0.99)] ?? 0),
      longestTurnCpuMs,
      longestCollectionMs,
      term: consensus?.status().term ?? 0,
      residentMiB: process.memoryUsage.rss() / 1_048_576,
    });
  }
  stallsMs = [];
  longestTurnCpuMs = 0;
  longestCollectionMs = 0;
  phaseName = name;
  phaseSinceMs = performance.now();
}

/** On the receiver, the driver's counters mark the phase boundaries. */
const metrics: Metrics = {
  ...silentMetrics,
  count(name, _value, labels) {
    if (name !== "revoada_raft_snapshots_total" || labels?.["kind"] === undefined) return;
    const { kind } = labels;
    if (kind === "received") beginPhase("install");
    if (kind === "installed") beginPhase("after");
  },
};

let consensus: Consensus<Uint8Array, Uint8Array> | undefined;
let store: MachineStore;
let loading = false;

function running(): Consensus<Uint8Array, Uint8Array> {
  if (consensus === undefined) throw new Error("the replica was not started");
  return consensus;
}

export async function openStore(kind: StoreKind, directory: string): Promise<void> {
  store = kind === "memory" ? memoryStore() : await fileStore({ directory });
}

/** Keys and values as a Kubernetes store has them, but smaller. */
export async function fill(from: number, to: number): Promise<void> {
  using catalog = localCatalog({ store: withoutFlush(store) });
  const value = new Uint8Array(64).fill(7);
  const perWrite = 100;
  for (let at = from; at < to; at += perWrite) {
    const then = Array.from({ length: Math.min(perWrite, to - at) }, (_unused, offset) => ({
      type: "put" as const,
      key: new TextEncoder().encode(`/registry/pods/default/pod-${String(at + offset).padStart(9, "0")}`),
      value,
    }));
    await catalog.txn({ compare: [], then, else: [] });
    if (at % 10_000 === 0) await store.flush();
  }
  await store.flush();
}

/** Skips the standalone catalog's flush after each write, which filling does not need. */
function withoutFlush(inner: MachineStore): MachineStore {
  return {
    durable: false,
    get: (tree, key) => inner.get(tree, key),
    range: (tree, range) => inner.range(tree, range),
    trees: () => inner.trees(),
    transact: (body) => inner.transact(body),
    view: () => inner.view(),
    replace: () => inner.replace(),
    flush: async () => {},
    close: async () => {},
    [Symbol.asyncDispose]: async () => {},
  };
}

export async function start(founding: boolean, peers: readonly Place[], seed: Uint8Array): Promise<ReplicaId> {
  meet(peers);
  consensus = raft({
    ...layers,
    codec,
    metrics,
    electionTimeoutMs: 300,
    snapshotIntervalEntries: intervalEntries,
    limits: { trailingEntries: 10 },
    ...(founding ? { bootstrap } : {}),
  });
  const attestor = blake3Attestor(identityFromSeed(seed));
  await consensus.start(new ClusterMachine({ store, attestor, clusterId, catalog: catalogMachine() }));
  return { id: layers.id, storeId: consensus.status().storeId };
}

/** Writes until the machine's state is durable without the first entries of the log. */
export async function compact(): Promise<void> {
  const { firstIndex } = running().status();
  for (let at = 0; at < intervalEntries; at += 100)
    await Promise.all(Array.from({ length: 100 }, () => running().propose(small)));
  while (running().status().firstIndex === firstIndex) await pause(20);
}

/** A light background write load. */
async function load(): Promise<void> {
  for (;;) {
    if (!loading) return;
    await running().propose(small);
    await pause(5);
  }
}

export function setLoad(on: boolean): void {
  loading = on;
  if (on) void load().catch((error: unknown) => process.stderr.write(`${String(error)}\n`));
}

export async function addLearner(self: ReplicaId, learner: ReplicaId): Promise<void> {
  await running().changeVoters({ voters: [self], learners: [learner], generation: 1 as Generation });
}

export function endPhases(): readonly Phase[] {
  beginPhase("");
  return phases.splice(0);
}

export function status(): ConsensusStatus {
  return running().status();
}
