import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { closely, until } from "@revoada/harness";
import { isConditionTrue, type Job, type Node, refOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import type { Daemon } from "../../fleet.ts";
import { isSchedulable, list } from "../../workloads/objects.ts";
import { postgresDirectory } from "../host.ts";
import type { Scenario } from "../scenario.ts";
import type { Stage } from "../stage.ts";
import { injections } from "./faults.ts";
import { describeFault, planFaults, type Fault } from "./plan.ts";
import { isJob, job, readStarts, replicas, standingPrograms } from "./programs.ts";
import { RowWriter } from "./row-writer.ts";
import { judgeDay, type InjectedFault } from "./verdict.ts";

const withinMs = 90_000;

export const badDay: Scenario = {
  name: "bad-day",
  about: "short faults, one after another, leave PostgreSQL on a local volume and Jobs alone",
  sizes: [3],
  needs: ["namespaces", "images", "postgres"],
  setting: { imageBytes: 4 * 2 ** 30, flags: ["--processes", "own-user", "--containers", "off"] },
  async play(stage, { seed, faults: plannedFaults, say }) {
    const { founder, daemons } = stage.fleet;
    // Outside the nodes' disks, which stall.
    const journal = join(stage.directory, "starts");
    const programs = standingPrograms(journal, postgresDirectory ?? "");
    await using writer = await startPrograms(stage, journal, programs);

    const faults: InjectedFault[] = [];
    const jobs: string[] = [];
    const mishaps: string[] = [];
    try {
      for (const [index, fault] of planFaults(seed, plannedFaults, daemons.length).entries()) {
        const manifest = job(journal, index + 1);
        await apply(daemons[index % daemons.length] as Daemon, manifest);
        jobs.push(manifest.metadata.name);
        const deed = `fault ${index + 1} of ${plannedFaults}: ${describeFault(fault)}`;
        say(deed);
        stage.note(deed);
        faults.push(await inject(stage, fault));
        await pause(fault.restMs);
        for (const alarm of await alarmsOf(daemons)) mishaps.push(`a false alarm after ${deed}: ${alarm}`);
      }
    } catch (error) {
      mishaps.push(`broken off: ${(error as Error).message}`);
    }

    const succeeded = await succeededJobs(founder, jobs);
    await writer.stop();
    const storedRows = await until("PostgreSQL's rows", () => writer.stored(), closely(withinMs));
    const starts = await readStarts(journal);
    for (const { program, node, atMs } of starts) stage.note(`${program} starts on ${node}`, atMs);
    const { findings, report } = judgeDay({
      ...{ plannedFaults, faults, starts, storedRows, acknowledgedRows: writer.acknowledged },
      jobs: jobs.map((name) => ({ name, hasSucceeded: succeeded.has(name) })),
    });
    await stopPostgres(founder, programs).catch((error: Error) => mishaps.push(error.message));
    return { mayDie: () => true, findings: [...mishaps, ...findings], report };
  },
};

async function apply(daemon: Daemon, manifest: KubernetesObject): Promise<void> {
  const body = Buffer.from(JSON.stringify(manifest));
  await until(
    `${daemon.name} to take a write`,
    () => daemon.ask(({ face }) => face.apply({ format: "json", body })),
    closely(withinMs),
  );
}

async function startPrograms(stage: Stage, journal: string, programs: readonly KubernetesObject[]): Promise<RowWriter> {
  const { founder, daemons } = stage.fleet;
  // PostgreSQL's user records its starts too.
  await writeFile(journal, "");
  await chmod(journal, 0o666);
  await chmod(stage.directory, 0o711);
  await until(
    "ready nodes",
    async () => (await list<Node>(founder, "Node")).filter(isSchedulable).length === daemons.length,
    closely(withinMs),
  );
  for (const manifest of programs) await apply(founder, manifest);
  const pods = Object.values<number>(replicas).reduce((sum, count) => sum + count);
  const { node } = await until(
    "the programs to start",
    async () => {
      const starts = (await readStarts(journal)).filter(({ program }) => !isJob(program));
      return starts.length < pods ? undefined : starts.find(({ program }) => program === "postgres");
    },
    closely(withinMs),
  );
  const { host } = stage.network.addressOf(daemons.findIndex(({ name }) => name === node));
  const writer = new RowWriter(postgresDirectory ?? "", host);
  await until(
    "PostgreSQL to answer",
    async () => {
      await pause(250);
      await writer.start();
      return true;
    },
    closely(withinMs),
  );
  return writer;
}

/** Waits for the recovery too: faults that ran into each other would add up to a long one. */
async function inject(stage: Stage, fault: Fault): Promise<InjectedFault> {
  const { daemons } = stage.fleet;
  const atMs = Date.now();
  const wasSeen = await injections[fault.kind](stage, daemons[fault.node] as Daemon, fault.forMs);
  const endedMs = performance.now();
  await Promise.all(
    daemons.map(async (daemon) => {
      const failure = await daemon.failure();
      if (failure !== undefined) throw failure;
      const fields = { metadata: { name: daemon.name, namespace: "default" }, data: { atMs: String(atMs) } };
      await apply(daemon, { apiVersion: "v1", kind: "ConfigMap", ...fields });
    }),
  );
  return { ...fault, atMs, wasSeen, recoveryMs: performance.now() - endedMs };
}

/** The problems that fail health. None of these faults needs a person. */
async function alarmsOf(daemons: readonly Daemon[]): Promise<ReadonlySet<string>> {
  const statuses = await Promise.all(
    daemons.map((daemon) => until(`the status of ${daemon.name}`, () => daemon.status(), closely(withinMs))),
  );
  const failing = statuses.flatMap(({ problems = [] }) => problems).filter(({ failsHealth }) => failsHealth);
  return new Set(failing.map(({ message }) => message));
}

/** Waits until the named Jobs have ended. Those that do not end in time are left to the verdict. */
async function succeededJobs(daemon: Daemon, names: readonly string[]): Promise<ReadonlySet<string>> {
  let jobs: readonly Job[] = [];
  const thatAre = (condition: string): readonly Job[] =>
    jobs.filter(({ status }) => isConditionTrue(status?.conditions, condition));
  await until(
    "the Jobs to end",
    async () => {
      await pause(500);
      jobs = (await list<Job>(daemon, "Job", "batch")).filter(({ metadata }) => names.includes(metadata.name));
      return thatAre("Complete").length + thatAre("Failed").length === names.length || undefined;
    },
    closely(withinMs),
  ).catch(() => undefined);
  return new Set(thatAre("Complete").map(({ metadata }) => metadata.name));
}

/** A killed server would leave its shared memory segment on the host. */
async function stopPostgres(daemon: Daemon, programs: readonly KubernetesObject[]): Promise<void> {
  for (const manifest of programs.filter(({ metadata }) => metadata.name === "postgres"))
    await until(
      "the deletion of PostgreSQL",
      () => daemon.ask(({ face }) => face.delete(refOf(manifest))),
      closely(withinMs),
    );
  await until(
    "PostgreSQL to stop",
    async () => {
      const pods = await list<Pod>(daemon, "Pod");
      return pods.every(({ metadata }) => metadata.name !== "postgres-0") || undefined;
    },
    closely(withinMs),
  );
}
