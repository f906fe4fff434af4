/**
 * One replica as a process: `@revoada/consensus-raft` over TLS, its log on a real disk, driven over the channel of its parent. It
 * ends with its parent, and otherwise only when it is killed.
 */
import { appendFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { raft, walLogStore } from "@revoada/consensus-raft";
import {
  type Consensus,
  type ConsensusStatus,
  type Generation,
  type Logger,
  type Metrics,
  type ReplicaId,
  silentMetrics,
} from "@revoada/fabric";
import { bootstrap, type Home, layers, meet, open as openLayers, type Place } from "../layers.ts";
import type { Message } from "../processes.ts";
import { encodeWrite, type History, registerCodec, RegisterMachine, type Write } from "./register-machine.ts";

export { meet } from "../layers.ts";

/** What a replica is made with. */
export interface ReplicaSettings {
  readonly electionTimeoutMs: number;
  readonly snapshotIntervalEntries: number;
  readonly segmentBytes: number;
  readonly allocateBytes: number;
  /** Of one write. */
  readonly payloadBytes: number;
  /** Whether the machine remembers every write, so that the whole history can be judged. */
  readonly keepsHistory: boolean;
}

/** All of a machine. */
export interface Dump extends History {
  readonly appliedIndex: number;
}

/** What a process holds after its garbage was collected, and what it has done. */
export interface Sample {
  readonly heapBytes: number;
  readonly residentBytes: number;
  readonly handles: number;
  readonly descriptors: number;
  readonly cpuSeconds: number;
  readonly commitIndex: number;
  readonly acknowledged: number;
  readonly failed: number;
}

/** A replica's status, pushed on each change. */
export interface Standing extends ConsensusStatus {
  /** Counters of the replica since its process began, by name. */
  readonly counters: Readonly<Record<string, number>>;
}

/** How often a replica looks whether there is something new to say of itself. */
const standingMs = 25;
/** Load is offered in small portions, this often. */
const portionMs = 10;
const maxUnanswered = 4096;

const counters: Record<string, number> = {};
const logFile = process.env["TORTURE_LOG_FILE"] ?? "";
let settings: ReplicaSettings;
let machine: RegisterMachine;
let consensus: Consensus<Uint8Array, number> | undefined;
let lastStanding = "";
let acknowledged = 0;
let failed = 0;

const metrics: Metrics = {
  ...silentMetrics,
  count(name, value = 1, labels = {}) {
    const key = [name, ...Object.values(labels)].join(" ");
    counters[key] = (counters[key] ?? 0) + value;
  },
};

function logLine(level: string, message: string, fields: Readonly<Record<string, unknown>> = {}): void {
  const shown = Object.entries(fields).map(
    ([name, value]) => `${name}=${value instanceof Error ? describe(value) : String(value)}`,
  );
  appendFileSync(logFile, `${new Date().toISOString()} ${process.pid} ${level} ${[message, ...shown].join(" ")}\n`);
}

function describe(error: Error): string {
  return error.cause instanceof Error ? `${error.message} (${describe(error.cause)})` : error.message;
}

const logger: Logger = {
  debug() {},
  info: (message, fields) => logLine("info", message, fields),
  warn: (message, fields) => logLine("warn", message, fields),
  error: (message, fields) => logLine("error", message, fields),
  child: () => logger,
};

function running(): Consensus<Uint8Array, number> {
  if (consensus === undefined) throw new Error("this replica was not started");
  return consensus;
}

/** Says what has changed since it was said last. */
function tellStanding(): void {
  if (consensus === undefined) return;
  const standing: Standing = { ...consensus.status(), counters };
  const text = JSON.stringify(standing);
  if (text === lastStanding) return;
  lastStanding = text;
  process.send?.({ type: "event", event: standing } satisfies Message, () => {});
}

export function open(home: Home): Promise<Place> {
  return openLayers(home, logger);
}

export async function start(founding: boolean, peers: readonly Place[], given: ReplicaSettings): Promise<ReplicaId> {
  settings = given;
  meet(peers);
  machine = new RegisterMachine(settings);
  const { disk, random, clock } = layers;
  const { electionTimeoutMs, snapshotIntervalEntries, segmentBytes, allocateBytes } = settings;
  const made = raft<Uint8Array, number>({
    ...layers,
    logger,
    metrics,
    codec: registerCodec,
    electionTimeoutMs,
    snapshotIntervalEntries,
    ...(founding ? { bootstrap } : {}),
    logStore: () => walLogStore({ disk, random, clock, logger, metrics, segmentBytes, allocateBytes }),
  });
  await made.start(machine);
  consensus = made;
  made.onChange(tellStanding);
  setInterval(tellStanding, standingMs).unref();
  tellStanding();
  return { id: layers.id, storeId: made.status().storeId };
}

/** An open loop: so many writes per second, whatever becomes of them, within a bound of those that wait. */
export function offerLoad(perSecond: number): void {
  const startedMs = layers.clock.monotonicMs();
  let offered = 0;
  const portion = (): void => {
    const due = Math.floor(((layers.clock.monotonicMs() - startedMs) * perSecond) / 1000);
    for (; offered < due && offered - acknowledged - failed < maxUnanswered; offered += 1) {
      const command = encodeWrite({ id: offered + 1, key: offered % 64 }, settings.payloadBytes);
      running()
        .propose(command)
        .then(
          () => void (acknowledged += 1),
          () => void (failed += 1),
        );
    }
  };
  setInterval(portion, portionMs);
}

export async function sample(): Promise<Sample> {
  if (globalThis.gc === undefined) throw new Error("this process was not started with --expose-gc");
  // The second collection frees what the first one's finalizers released.
  globalThis.gc();
  await new Promise<void>((resolve) => layers.clock.nextTurn(resolve));
  globalThis.gc();
  const memory = process.memoryUsage();
  const used = process.cpuUsage();
  return {
    heapBytes: memory.heapUsed + memory.external,
    residentBytes: memory.rss,
    handles: process.getActiveResourcesInfo().length,
    descriptors: readdirSync(join("/proc", "self", "fd")).length,
    cpuSeconds: (used.user + used.system) / 1e6,
    commitIndex: running().status().commitIndex,
    acknowledged,
    failed,
  };
}

export async function grow(voters: readonly ReplicaId[]): Promise<void> {
  await running().changeVoters({ voters, learners: [], generation: 1 as Generation });
}

/** Resolves with the ordinal of the write. */
export async function write(written: Write): Promise<number> {
  return (await running().propose(encodeWrite(written, settings.payloadBytes))).result;
}

export async function read(key: number): Promise<{ readonly value: number; readonly ordinal: number }> {
  await running().readBarrier();
  return machine.read(key);
}

export function dump(): Dump {
  return { ...machine.history(), appliedIndex: machine.position().index };
}

export async function stop(): Promise<void> {
  await consensus?.shutdown();
  await layers.transport.shutdown();
}

// Ignore Ctrl-C; the parent handles shutdown.
process.on("SIGINT", () => {});
