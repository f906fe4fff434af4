import { mkdir, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { Clients } from "./clients.ts";
import { Group } from "./group.ts";
import { copyAsAfterPowerCut, failCalls, fillUp, lostFiles, missing, Mounts, type Need } from "./host.ts";
import { judgeTwice } from "./kills.ts";
import type { Member } from "./member.ts";

export interface DiskOptions {
  /** Must exist. The caller cleans it up. */
  readonly directory: string;
  readonly clients: number;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly report: (line: string) => void;
}

/** What became of one fault. */
export type DiskVerdict =
  | { readonly name: string; readonly skipped: string }
  | { readonly name: string; readonly findings: readonly string[]; readonly figures: FaultFigures };

/** Milliseconds from the beginning of the fault, and from its end. */
export interface FaultFigures {
  /** Until the leader had stepped down. */
  readonly steppedDownMs?: number;
  /** Until a write was acknowledged that began after the leader had stepped down. */
  readonly writesBackMs?: number;
  /** From the end of the fault until the node had caught up, in the same process. */
  readonly healedMs?: number;
}

/** What a fault works with: a group under load. */
interface Scene {
  readonly directory: string;
  readonly group: Group;
  readonly clients: Clients;
  readonly mounts: Mounts;
  readonly stack: AsyncDisposableStack;
  readonly report: (line: string) => void;
}

interface Fault {
  readonly name: string;
  readonly what: string;
  readonly needs: Need;
  /** Where the three keep their data; directories of the host by default. */
  prepare?(mounts: Mounts, directories: readonly string[]): Promise<void>;
  play(scene: Scene): Promise<{ readonly findings: readonly string[]; readonly figures: FaultFigures }>;
}

const imageBytes = 64 * 1024 * 1024;
const memoryBytes = 24 * 1024 * 1024;
const leftBytes = 3 * 4096;
const powerCuts = 3;
const imageOf = (directory: string): string => `${directory}.img`;

async function onImages(mounts: Mounts, directories: readonly string[]): Promise<void> {
  for (const directory of directories) {
    await mounts.barred(directory);
    await mounts.ext4(imageOf(directory), directory, imageBytes);
  }
}

/** A fault of the leader's disk that can be ended: begins, is seen, ends, and has been seen. */
interface LeaderFault {
  begin(leader: Member, scene: Scene): Promise<void>;
  end(leader: Member, scene: Scene): Promise<void>;
  /** Evidence that the fault occurred, if it did. */
  met(leader: Member): string | undefined;
}

/** Evidence of a fault from one of the replica's counters. */
function counted(counter: string, what: string): LeaderFault["met"] {
  return ({ standing }) => {
    const times = standing?.counters[counter] ?? 0;
    return times > 0 ? `${what} ${times} times` : undefined;
  };
}

/** The course of every fault of a leader's disk: it steps down, the others go on, and it heals in the same process. */
async function playOnLeader(scene: Scene, fault: LeaderFault): ReturnType<Fault["play"]> {
  const { group, clients, report } = scene;
  await group.whole();
  await clients.acknowledgedMore(100);
  const leader = await group.until("a leader", () => group.leader());
  const { pid } = leader;
  const beganMs = performance.now();
  const since = (): string => `+${Math.round(performance.now() - beganMs)} ms`;
  await fault.begin(leader, scene);
  report(`  ${since()} the fault is in force on ${leader.name}, which leads`);
  await group.until(`${leader.name} to step down`, () => (leader.standing?.role === "leader" ? undefined : true));
  const steppedDownMs = performance.now() - beganMs;
  report(`  ${since()} ${leader.name} has stepped down`);
  const writesBackMs = (await clients.writesBack(beganMs + steppedDownMs)) - beganMs;
  await clients.acknowledgedMore(100);
  const met = await group.until("the fault to be met", () => fault.met(leader));
  report(
    `  ${since()} the others go on, writes were back after ${Math.round(writesBackMs)} ms; ${leader.name}: ${met}`,
  );
  await fault.end(leader, scene);
  const endedMs = performance.now();
  report(`  ${since()} the fault has ended`);
  await group.whole();
  const healedMs = performance.now() - endedMs;
  report(`  ${since()} ${leader.name} has caught up, ${Math.round(healedMs)} ms after the end of the fault`);
  const findings = leader.pid === pid ? [] : [`${leader.name} is another process`];
  const { directory } = leader.home;
  await group.until("every removed file to be closed", () =>
    lostFiles(pid, directory).length === 0 ? true : undefined,
  );
  return { findings, figures: { steppedDownMs, writesBackMs, healedMs } };
}

const ballast = (member: Member): string => join(member.home.directory, "ballast");

const full: Fault = {
  name: "full",
  what: "a full disk: first a short write, then ENOSPC",
  needs: "root",
  async prepare(mounts, directories) {
    for (const directory of directories) await mounts.tmpfs(directory, memoryBytes);
  },
  play: (scene) =>
    playOnLeader(scene, {
      begin: async (leader) => {
        await fillUp(leader.home.directory, ballast(leader), leftBytes);
      },
      end: (leader) => rm(ballast(leader)),
      met: counted("revoada_raft_disk_full_total", "no room"),
    }),
};

const failingSync: Fault = {
  name: "eio",
  what: "syncs and writes to files fail with EIO",
  needs: "strace",
  play: async (scene) => {
    let release: (() => Promise<void>) | undefined;
    return playOnLeader(scene, {
      begin: async (leader) => {
        const trace = join(scene.directory, "strace.out");
        // The log is written with O_DSYNC, so a failed sync is reported by the write.
        const calls = ["fsync", "fdatasync", "pwrite64", "pwritev"];
        release = await failCalls(leader.pid, calls, "error=EIO", trace);
        scene.stack.defer(release);
      },
      end: async () => release?.(),
      met: counted("revoada_raft_storage_failures_total", "its log has failed"),
    });
  },
};

const readOnly: Fault = {
  name: "read-only",
  what: "the file system turns read-only, is repaired and mounted again",
  needs: "loop",
  prepare: onImages,
  play: (scene) =>
    playOnLeader(scene, {
      begin: ({ home }) => scene.mounts.abort(home.directory),
      end: async ({ home: { directory } }) => {
        await scene.mounts.unmount(directory);
        await scene.mounts.check(imageOf(directory));
        await scene.mounts.ext4(imageOf(directory), directory);
      },
      met: counted("revoada_raft_storage_failures_total", "its log has failed"),
    }),
};

const hung: Fault = {
  name: "hung",
  what: "the disk hangs: neither writes nor syncs come back",
  needs: "loop",
  prepare: onImages,
  play: async (scene) => {
    let durable = -1;
    return playOnLeader(scene, {
      begin: async (leader) => {
        await scene.mounts.freeze(leader.home.directory);
        durable = leader.standing?.durableIndex ?? -1;
      },
      end: ({ home }) => scene.mounts.thaw(home.directory),
      met: ({ standing }) => {
        if (standing === undefined || standing.lastIndex <= standing.durableIndex) return undefined;
        return `${standing.lastIndex - standing.durableIndex} entries wait for the disk, ${standing.durableIndex - durable} were written since`;
      },
    });
  },
};

/** Nothing that was not synced survives, on all three at once. */
const powerCut: Fault = {
  name: "power-cut",
  what: `the power of all three is cut ${powerCuts} times: only what was synced is there afterwards`,
  needs: "loop",
  prepare: onImages,
  async play({ group, clients, mounts, report }) {
    const findings: string[] = [];
    for (let cut = 1; cut <= powerCuts; cut += 1) {
      await group.whole();
      await clients.acknowledgedMore(200);
      const canaries = group.members.map(({ home }) => join(home.directory, `canary-${cut}`));
      await Promise.all(canaries.map((canary) => writeFile(canary, "never synced")));
      const cutMs = performance.now();
      await group.kill(group.members);
      for (const { home } of group.members) {
        const image = imageOf(home.directory);
        await copyAsAfterPowerCut(image, `${image}.after`);
        await mounts.unmount(home.directory);
        await rename(`${image}.after`, image);
        await mounts.ext4(image, home.directory);
      }
      const survived = await Promise.all(
        canaries.map((canary) =>
          stat(canary).then(
            ({ size }) => size > 0,
            () => false,
          ),
        ),
      );
      if (survived.includes(true)) findings.push(`what was never synced survived power cut ${cut}: it proves nothing`);
      await group.start(group.members);
      const backMs = await clients.writesBack(cutMs);
      report(`  power cut ${cut}: writes are back ${Math.round(backMs - cutMs)} ms later`);
    }
    return { findings, figures: {} };
  },
};

const faults: readonly Fault[] = [full, failingSync, hung, readOnly, powerCut];

export const diskFaults: readonly string[] = faults.map(({ name }) => name);

/** Plays one fault on real file systems under load, and judges what every replica holds afterwards, twice. */
export async function torturedByDisk(name: string, options: DiskOptions): Promise<DiskVerdict> {
  const fault = faults.find((each) => each.name === name);
  if (fault === undefined) throw new RangeError(`no such fault: ${name} (known: ${diskFaults.join(", ")})`);
  const skipped = await missing(fault.needs);
  if (skipped !== undefined) return { name, skipped };
  const { signal, report } = options;
  const directory = join(options.directory, name);
  await mkdir(directory, { recursive: true });
  await using stack = new AsyncDisposableStack();
  const mounts = stack.use(new Mounts());
  const directories = [1, 2, 3].map((number) => join(directory, `node-${number}`));
  await fault.prepare?.(mounts, directories);
  const settings = { snapshotIntervalEntries: 500 };
  const group = new Group({ directory, signal, settings });
  // A process that waits for a frozen disk cannot be killed: thaw first. Mounts go last, when no process is left.
  stack.use(group);
  stack.defer(() => mounts.thawAll());
  report(`${name}: ${fault.what}`);
  await group.form();
  const random = seededRandom(options.seed);
  using clients = new Clients(group, () => random.float());
  clients.start(options.clients);
  const { findings, figures } = await fault.play({ directory, group, clients, mounts, stack, report });
  await clients.stop();
  const judged = await judgeTwice(group, clients);
  const counts = (["acknowledged", "unknown", "refused"] as const).map((each) => `${clients.count(each)} ${each}`);
  report(`  ${clients.operations.length} operations: ${counts.join(", ")}`);
  return { name, findings: [...findings, ...clients.surprises, ...judged], figures };
}
