import { join } from "node:path";
import { whyNoLoopDriver } from "@revoada/harness/csi";
import { whyNoContainers } from "@revoada/harness/machines";
import type { PersistentVolume } from "@revoada/workload/internal/objects";
import { missing, postgresDirectory } from "../chaos/host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { bundle } from "../packaged.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratioOfRounds, words } from "../table.ts";
import { database, Writers } from "./postgres.ts";
import { StorageCluster } from "./storage-cluster.ts";

const faults = ["kill", "cut"] as const;

/** The times from a fault to the detach, and to the first commit on another machine. */
export interface Round {
  readonly fault: (typeof faults)[number];
  readonly detachMs: number;
  readonly commitMs: number;
}

/** Why {@link failOver} cannot run on this host; undefined if it can. */
export function whyNoFailover(): string | undefined {
  return whyNoContainers() ?? whyNoLoopDriver() ?? missing("postgres");
}

async function runRound(cluster: StorageCluster, writers: Writers, fault: Round["fault"]): Promise<Round> {
  const { acknowledged } = writers;
  const { driver } = cluster;
  const from = acknowledged.length + 100;
  const victim = (await cluster.until("the database to take rows", () => acknowledged[from])).machine;
  const startMs = performance.now();
  const calls = driver.calls.length;
  // First for a kill too: a machine that loses power closes no connection.
  await victim.setConnected(false);
  if (fault === "kill") {
    await driver.cutPower(victim.name);
    await victim.powerOff();
  }
  await cluster.until("the detach", () =>
    driver.calls.slice(calls).some((call) => call.startsWith(`${victim.name} ControllerUnpublish`)),
  );
  const detachMs = performance.now() - startMs;
  const first = await cluster.until("a commit elsewhere", () =>
    acknowledged.slice(from).find(({ machine }) => machine !== victim),
  );
  await (fault === "kill" ? victim.boot() : victim.setConnected(true));
  await cluster.untilWhole();
  if (acknowledged.slice(acknowledged.indexOf(first)).some(({ machine }) => machine === victim))
    throw new Error(`${victim.name} committed a row after its successor`);
  const lost = await cluster.until("the rows", () => writers.lostRows((acknowledged.at(-1) ?? first).machine));
  if (lost.length > 0) throw new Error(`${lost.length} acknowledged rows are lost, first ${lost[0]}`);
  return { fault, detachMs, commitMs: first.atMs - startMs };
}

/** Stops the database, and checks its file system and every page. */
async function checkVolume(cluster: StorageCluster): Promise<void> {
  const {
    hub,
    driver,
    servers: [server],
  } = cluster;
  await server.apply(database(0));
  await cluster.until(
    "the last detach",
    async () => (await server.list("VolumeAttachment", "storage.k8s.io")).length === 0,
  );
  const [volume] = await server.list<PersistentVolume>("PersistentVolume");
  const script = `exec >&2; e2fsck -fn "$0"; mkdir /run/db; mount -o loop,ro "$0" /run/db; ${postgresDirectory}/pg_checksums --check /run/db/pg`;
  await hub.run("sh", "-ec", script, driver.imageOf(volume?.metadata.name ?? ""));
  if (driver.violations.length > 0) throw new Error(`calls out of order: ${driver.violations.join("; ")}`);
}

/** Kills and cuts off the machine of a database, `count` times each. Throws if a row is lost or the volume is damaged. */
export async function failOver(
  count: number,
  say: Scope["say"],
): Promise<{ readonly rounds: readonly Round[]; readonly rows: number }> {
  await using directory = new TemporaryDirectory("csi");
  await using cluster = new StorageCluster(directory.path, await bundle(join(directory.path, "program")));
  await cluster.start();
  await cluster.servers[0].apply(database(1));
  await using writers = new Writers(cluster.servers);
  const rounds: Round[] = [];
  for (let number = 1; number <= count; number += 1)
    for (const fault of faults) {
      const round = await runRound(cluster, writers, fault);
      say(
        `${fault} ${number}: detached after ${milliseconds(round.detachMs)}, a commit after ${milliseconds(round.commitMs)}`,
      );
      rounds.push(round);
    }
  // PostgreSQL does not stop while it has a client.
  await writers[Symbol.asyncDispose]();
  await checkVolume(cluster);
  return { rounds, rows: writers.acknowledged.length };
}

/** Measures how long PostgreSQL is away, beside the time until the detach, which is mostly the wait for the end of the node's session. */
export async function measure({ quick, rounds: count = quick ? 1 : 20, say }: Scope): Promise<string> {
  const obstacle = whyNoFailover();
  if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
  const { rounds, rows } = await failOver(count, say);
  const row = (fault: Round["fault"]): readonly string[] => {
    const own = rounds.filter((round) => round.fault === fault);
    const commits = own.map(({ commitMs }) => commitMs);
    const times = [median(own.map(({ detachMs }) => detachMs)), median(commits), Math.max(...commits)];
    return [
      fault,
      figure(own.length),
      ...times.map(milliseconds),
      ratioOfRounds(own.map((one) => one.commitMs / one.detachMs)),
    ];
  };
  const table = markdownTable(
    [words("fault"), "rounds", "detach, median", "first commit, median", "worst", "× detach"],
    faults.map(row),
  );
  return `${table}\n\nAll ${figure(rows)} acknowledged rows are there; e2fsck and pg_checksums found nothing.`;
}
