import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { closely, until } from "@revoada/harness";
import { readEntries, Writers } from "@revoada/harness/daemons";
import { DemonstrationError } from "./failure.ts";
import type { Daemon, Fleet, Observed } from "./fleet.ts";
import { applyManifests, readBack } from "./manifests.ts";
import { nameLogBook, Programs } from "./machine-loss.ts";
import { offerPage, type WatchedPage } from "./page.ts";
import { type DemonstrationResult, type Progress, round } from "./report.ts";

/** Writes that have to be acknowledged before the leader is killed, and in all. */
const writesBeforeKill = 400;
const writesInAll = 1000;
const writerCount = 8;
const withinMs = 60_000;

/** The result of the demonstration and its running cluster. */
export interface Demonstration {
  readonly result: DemonstrationResult;
  readonly chainFile: string;
  readonly cluster: string;
  /** The daemon whose page was offered. */
  readonly watched: Daemon | undefined;
}

interface DemonstrationOptions {
  readonly directory: string;
  /** The file of the command line, for Node to run. */
  readonly entry: string;
  readonly hasPage: boolean;
}

/** Forms a cluster, injects failures under write load, and verifies that nothing was lost. */
export async function demonstrate(
  fleet: Fleet,
  { directory, entry, hasPage }: DemonstrationOptions,
  progress: Progress,
): Promise<Demonstration> {
  const { startedMs, formedMs, cluster, page } = await form(fleet, hasPage, progress);
  const logBook = join(directory, "log-book");
  await nameLogBook(fleet, logBook);
  const applied = await applyAndReadBack(fleet, page?.daemon, progress);
  await using programs = new Programs(fleet, logBook);
  await startPrograms(programs, progress);
  await page?.giveTime();
  const kill = await killLeaderUnderLoad(fleet, progress);
  const workloads = await loseMachine(fleet, programs, progress);
  await programs.close();
  const chainFile = join(directory, "chain.rvc");
  const chain = await restartEverything(fleet, { entry, chainFile, cluster }, progress);
  const lostWrites = await countLost(fleet, kill.writers, progress);
  const stateHashes = await levelHashes(fleet, progress);
  const { acknowledged, unknown } = kill.writers;
  const ok =
    lostWrites === 0 &&
    chain.verified &&
    workloads.singletonOverlapMs === 0 &&
    stateHashes.length === fleet.daemons.length &&
    new Set(stateHashes).size === 1;
  const { writeBackMs, reformedMs, promoted, victimCaughtUpMs } = kill;
  const result: DemonstrationResult = {
    nodes: fleet.daemons.length,
    startedMs: round(startedMs),
    formingMs: round(formedMs - startedMs),
    formedMs: round(formedMs),
    applied,
    acknowledgedWrites: acknowledged.length,
    lostWrites,
    unknownWrites: unknown.length,
    writeBackMs: round(writeBackMs),
    reformedMs: round(reformedMs),
    promoted,
    victimCaughtUpMs: round(victimCaughtUpMs),
    workloads,
    chain,
    stateHashes,
    ok,
  };
  return { result, chainFile, cluster, watched: page?.daemon };
}

async function form(
  fleet: Fleet,
  hasPage: boolean,
  progress: Progress,
): Promise<{
  readonly startedMs: number;
  readonly formedMs: number;
  readonly cluster: string;
  readonly page: WatchedPage | undefined;
}> {
  const startMs = performance.now();
  progress.step(`starting ${fleet.daemons.length} daemons: one founds the cluster, the others join with its token`);
  await fleet.form();
  const startedMs = performance.now() - startMs;
  progress.done(`${fleet.daemons.length} daemons answer`);
  const page = hasPage ? await offerPage(fleet, progress) : undefined;
  progress.step("waiting for three voting masters and two warm standbys");
  const { status } = await fleet.whole({ alive: fleet.daemons.length });
  const formedMs = performance.now() - startMs;
  progress.done(`formed: ${status.declaration}`);
  for (const member of status.members) {
    progress.note(
      `${fleet.byId(member.id).name}  ${member.id.slice(0, 12)}  ${member.role ?? member.state}, ${member.replica}${member.leader ? ", leads" : ""}`,
    );
  }
  return { startedMs, formedMs, cluster: status.cluster, page };
}

async function applyAndReadBack(fleet: Fleet, spared: Daemon | undefined, progress: Progress): Promise<number> {
  progress.step("applying a directory of Kubernetes manifests through a follower");
  const leader = await fleet.leader();
  const other = fleet.daemons.find((daemon) => daemon !== leader.daemon) ?? leader.daemon;
  const refs = await applyManifests(other, spared?.name);
  await readBack(fleet.daemons, refs);
  const kinds = new Set(refs.map((ref) => ref.kind));
  progress.done(`${refs.length} resources of ${kinds.size} kinds applied, and read back equal from every node`);
  return refs.length;
}

async function startPrograms(programs: Programs, progress: Progress): Promise<void> {
  progress.step("waiting for the pods: three web servers, and a log writer that must not run twice");
  for (const { metadata, spec } of await programs.untilReady()) progress.note(`${metadata.name} on ${spec.nodeName}`);
  programs.visit();
  progress.done("all pods are ready, and clients are sending requests to the web servers");
}

async function loseMachine(
  fleet: Fleet,
  programs: Programs,
  progress: Progress,
): Promise<DemonstrationResult["workloads"]> {
  const { victim, result } = await programs.loseMachine(progress);
  await fleet.restart(victim);
  await fleet.whole({ alive: fleet.daemons.length });
  return result;
}

interface KillResult {
  readonly writers: Writers;
  readonly writeBackMs: number;
  readonly reformedMs: number;
  readonly promoted: string;
  readonly victimCaughtUpMs: number;
}

async function killLeaderUnderLoad(fleet: Fleet, progress: Progress): Promise<KillResult> {
  const before = await fleet.whole({ alive: fleet.daemons.length });
  const victim = before.daemon;
  const others = fleet.daemons.filter((daemon) => daemon !== victim);
  // Includes the leader, so that its own clients see it fail.
  const writers = new Writers([victim, ...others.slice(0, 2)]);
  progress.step(
    `${writerCount} writers write through ${[victim, ...others.slice(0, 2)].map(({ name }) => name).join(", ")}`,
  );
  writers.start(writerCount);
  await until(
    `${writesBeforeKill} writes`,
    async () => writers.acknowledged.length >= writesBeforeKill,
    closely(withinMs),
  );
  progress.step(`killing the leader, ${victim.name} (pid ${victim.pid}), with SIGKILL while they write`);
  const killedMs = performance.now();
  victim.signal("SIGKILL");
  const writeBack = writers.nextAcknowledged();
  const reformed = await fleet.whole({ alive: others.length, withinMs, without: victim });
  const reformedMs = performance.now() - killedMs;
  const writeBackMs = (await writeBack) - killedMs;
  await victim.kill();
  const promoted = promotedSince(before, reformed);
  progress.done(
    `writes resumed after ${Math.round(writeBackMs)} ms; ${fleet.byId(promoted).name} was promoted and the formation whole after ${Math.round(reformedMs)} ms`,
  );
  const victimCaughtUpMs = await catchUp(fleet, victim, progress);
  await until(`${writesInAll} writes`, async () => writers.acknowledged.length >= writesInAll, closely(withinMs));
  await writers.stop();
  progress.done(
    `${writers.acknowledged.length} writes acknowledged, ${writers.refused} refused, ${writers.unknown.length} of unknown outcome`,
  );
  return { writers, writeBackMs, reformedMs, promoted, victimCaughtUpMs };
}

function promotedSince(before: Observed, after: Observed): string {
  const masters = new Set(before.status.members.filter((member) => member.role === "master").map(({ id }) => id));
  const promoted = after.status.members.find((member) => member.role === "master" && !masters.has(member.id));
  if (promoted === undefined) throw new DemonstrationError("the formation recovered without a promotion");
  return promoted.id;
}

async function catchUp(fleet: Fleet, victim: Daemon, progress: Progress): Promise<number> {
  progress.step(`restarting ${victim.name} from its data directory`);
  const startMs = performance.now();
  await fleet.restart(victim);
  await until(
    `${victim.name} to catch up`,
    async () => {
      const leader = await fleet.leader();
      const commitIndex = leader.status.consensus.commitIndex;
      const { consensus, state, replica } = await victim.status();
      const replicates = replica !== "none" && state === "active" && consensus.role !== "outsider";
      return replicates && consensus.appliedIndex >= commitIndex ? true : undefined;
    },
    closely(withinMs),
  );
  const caughtUpMs = performance.now() - startMs;
  await fleet.whole({ alive: fleet.daemons.length });
  progress.done(`${victim.name} is back as a worker, level with the leader after ${Math.round(caughtUpMs)} ms`);
  return caughtUpMs;
}

/** Exports the chain, stops all nodes, verifies the file offline, and restarts the nodes. */
async function restartEverything(
  fleet: Fleet,
  names: { readonly entry: string; readonly chainFile: string; readonly cluster: string },
  progress: Progress,
): Promise<DemonstrationResult["chain"]> {
  const { daemon, status } = await fleet.whole({ alive: fleet.daemons.length });
  progress.step("exporting the chain, and stopping every node");
  await writeFile(names.chainFile, await daemon.ask((client) => client.chainExport()));
  await fleet.stopAll();
  const verified = await verifyOffline(names.entry, names.chainFile, names.cluster);
  progress.done(
    `with no node running, the chain of ${status.chain.height} blocks ${verified ? "verifies" : "DOES NOT VERIFY"} from its file and the cluster id`,
  );
  progress.step("starting every node again");
  await fleet.restartAll();
  await fleet.whole({ alive: fleet.daemons.length });
  progress.done("all nodes are back in the same formation");
  return { blocks: status.chain.height, sealed: status.chain.sealedHeight, verified };
}

/** Runs `revoada chain verify` in its own process, with only the file and the cluster id. */
async function verifyOffline(entry: string, file: string, cluster: string): Promise<boolean> {
  const args = [entry, "chain", "verify", file, "--cluster", cluster, "-o", "json"];
  try {
    const { stdout } = await promisify(execFile)(process.execPath, args);
    return (JSON.parse(stdout) as { readonly ok?: unknown }).ok === true;
  } catch {
    return false;
  }
}

async function countLost(fleet: Fleet, writers: Writers, progress: Progress): Promise<number> {
  progress.step("reading every acknowledged write back from every replica");
  let lost = 0;
  for (const daemon of fleet.daemons) {
    const entries = await until(`the entries of ${daemon.name}`, () => readEntries(daemon), closely(withinMs));
    for (const { name, value } of writers.acknowledged) if (entries.get(name) !== value) lost += 1;
  }
  progress.done(
    `${writers.acknowledged.length} writes read back from each of ${fleet.daemons.length} replicas, ${lost} lost`,
  );
  return lost;
}

/** Polls until all replicas are at the same index, where state hashes are comparable. */
async function levelHashes(fleet: Fleet, progress: Progress): Promise<readonly string[]> {
  return until(
    "replicas at one index",
    async () => {
      const states = await Promise.all(fleet.daemons.map((daemon) => daemon.ask((client) => client.stateHash())));
      const [first] = states;
      if (first === undefined || states.some((state) => state.appliedIndex !== first.appliedIndex)) return undefined;
      const equal = states.every((state) => state.hash === first.hash);
      progress.done(
        `${states.length} replicas ${equal ? "have one state hash" : "DIFFER"} at log index ${first.appliedIndex}`,
      );
      return states.map((state) => state.hash);
    },
    closely(withinMs),
  );
}
