/**
 * The watchdog process: stops or pauses exclusive containers at the session's deadline, even if both the daemon and the container runtime hang or are gone. It is also
 * the witness that the node's containers run.
 *
 * Its directory holds `deadlines` (when to send SIGTERM and SIGKILL, in `hrtime` nanoseconds), `pid` (the watchdog in charge) and one file per container in
 * `guarded/`, which is empty until the watchdog stops that container. `patience` has the milliseconds by which containers outlast the deadlines, `pauses`
 * the containers that are paused instead, and `witness` the node and the main processes of its containers; all three are JSON.
 */
import { existsSync, readdirSync, renameSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isGroupPaused, pauseGroup, Witness, type WitnessedNode } from "@revoada/utils/runtime";
import { killContainer, readIfPresent, signalContainer } from "./cgroup.ts";
import type { Pause } from "./pauses.ts";

const tickMs = 100;
/** While nothing is due, the containers are looked at only once in this many ticks. */
const quietTicksPerPass = 20;
const directory = process.argv[2] as string;
/** When to kill each container that got SIGTERM. A later extension of the session does not revoke this. */
const expired = new Map<string, bigint>();
/** When the pause of each container began. Only the daemon ends one. */
const pausedSince = new Map<string, bigint>();

const witness = new Witness(() => undefined);

function readJson<Content>(name: string): Partial<Content> {
  try {
    return JSON.parse(readIfPresent(join(directory, name))) as Partial<Content>;
  } catch {
    return {};
  }
}

function nanoseconds(durationMs: number): bigint {
  return BigInt(Math.floor(durationMs)) * 1_000_000n;
}

/** Kills a paused container at its limit. `overdueSinceNs` is its deadline, if that has passed. Returns false if it is not paused. */
function keepPaused(id: string, { group, limitMs }: Pause, overdueSinceNs: bigint | undefined): boolean {
  const nowNs = process.hrtime.bigint();
  // Frozen again at every tick, in case a backup was just thawing it.
  if (!(overdueSinceNs === undefined ? isGroupPaused(group) : pauseGroup(group))) {
    pausedSince.delete(id);
    return false;
  }
  const sinceNs = pausedSince.get(id) ?? overdueSinceNs ?? nowNs;
  pausedSince.set(id, sinceNs);
  if (nowNs >= sinceNs + nanoseconds(limitMs)) {
    expired.set(id, nowNs);
    truncateSync(join(directory, "guarded", id), 1);
  }
  return true;
}

function enforce(
  id: string,
  termNs: bigint,
  killNs: bigint,
  patienceMs: number | null,
  pause: Pause | undefined,
): void {
  const nowNs = process.hrtime.bigint();
  const patienceNs = nanoseconds(patienceMs ?? 0);
  const isOverdue = patienceMs !== null && nowNs >= termNs + patienceNs;
  const marker = join(directory, "guarded", id);
  const dueNs = expired.get(id);
  if (dueNs !== undefined) {
    // Repeated until the daemon removes the marker: a start that hung in the runtime may still complete.
    if (nowNs >= dueNs) killContainer(id);
  } else if (readIfPresent(marker) !== "") {
    // The previous watchdog has sent SIGTERM already.
    expired.set(id, nowNs);
  } else {
    const isPaused = pause !== undefined && keepPaused(id, pause, isOverdue ? termNs + patienceNs : undefined);
    if (isPaused || !isOverdue) return;
    expired.set(id, killNs + patienceNs);
    // A sparse byte needs no free disk space.
    truncateSync(marker, 1);
    signalContainer(id, "SIGTERM");
  }
}

function readDeadlines(): { readonly termNs: bigint; readonly killNs: bigint } {
  const [termNs = 0n, killNs = 0n] = readIfPresent(join(directory, "deadlines")).split(" ").map(BigInt);
  return { termNs, killNs };
}

function enforceAll(): void {
  // Listed first: the daemon writes the deadlines before it adds a container.
  const guarded = readdirSync(join(directory, "guarded"));
  const { termNs, killNs } = readDeadlines();
  const patience = guarded.length === 0 ? {} : readJson<Record<string, number | null>>("patience");
  const pauses = guarded.length === 0 ? {} : readJson<Record<string, Pause>>("pauses");
  for (const known of [expired, pausedSince])
    for (const id of known.keys()) if (!guarded.includes(id)) known.delete(id);
  for (const id of guarded) {
    try {
      const { [id]: patienceMs = 0 } = patience;
      enforce(id, termNs, killNs, patienceMs, pauses[id]);
    } catch {
      // The marker was removed meanwhile or cannot be written. The kill follows regardless.
    }
  }
}

// A failed write must not empty the file, which would end the previous watchdog too.
writeFileSync(join(directory, "pid.new"), String(process.pid));
renameSync(join(directory, "pid.new"), join(directory, "pid"));
process.stdout.write("ready\n");
let quietTicks = 0;
while (readIfPresent(join(directory, "pid")) === String(process.pid)) {
  // Before the deadline, no container is due, unless it was stopped or paused earlier.
  const isQuiet = expired.size + pausedSince.size === 0 && process.hrtime.bigint() < readDeadlines().termNs;
  if (!isQuiet || quietTicks++ % quietTicksPerPass === 0) enforceAll();
  const { node, pids = [] } = readJson<{ node: WitnessedNode; pids: readonly number[] }>("witness");
  witness.answerFor(pids.some((pid) => existsSync(`/proc/${pid}`)) ? node : undefined);
  await sleep(tickMs);
}
