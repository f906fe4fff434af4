import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { closely, until } from "@revoada/harness";
import { type Node, reachedPort, refOf } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { makeNetwork, type Network } from "../chaos/network.ts";
import { type Daemon, Fleet } from "../fleet.ts";
import { noteEnding, TemporaryDirectory } from "../leftovers.ts";
import { packagedCommand } from "../packaged.ts";
import { type FaultName, faults } from "./faults.ts";
import { roundManifests } from "./manifests.ts";
import { isSchedulable, list } from "./objects.ts";

const nodes = 5;
const withinMs = 90_000;

/** One failure. Durations count from the fault. */
export interface FailoverSample {
  readonly wasLeader: boolean;
  /** From the apply until the web server answered, before any fault. */
  readonly startMs: number;
  readonly replacedMs: number;
  /** The old web server still answered once everything was replaced. The benchmark reaches it across a cut too. */
  readonly isOldServerAlive: boolean;
  readonly singletonReplacedMs: number;
  /** Until the last write of the old singleton before its replacement began. */
  readonly oldCopyRanMs: number;
  /** Writes of the old singleton after the first write of its replacement, including those after the machine came back. */
  readonly staleWrites: number;
  /** A singleton on a healthy machine kept running. */
  readonly isBystanderIntact: boolean;
}

interface Write {
  /** By this process's `performance.now()`. */
  readonly atMs: number;
  readonly token: number;
}

/** Fails each of five machines in turn while it runs a web server and a singleton. */
export async function measureFailover(
  fault: FaultName,
  rounds: number,
  say: (line: string) => void,
): Promise<readonly FailoverSample[]> {
  await using directory = new TemporaryDirectory("workloads");
  using network = await makeNetwork(nodes);
  await using fleet = new Fleet({
    directory: directory.path,
    size: nodes,
    hostOf: (index) => ({ ...network.hostOf(index), program: [packagedCommand()] }),
    extraArguments: ["--processes", "own-user"],
  });
  using notes = new DisposableStack();
  for (const daemon of fleet.daemons) notes.defer(noteEnding(() => daemon.signal("SIGKILL")));
  await fleet.form();
  const samples: FailoverSample[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    const sample = await runRound(fault, round, { fleet, network, file: join(directory.path, `writes-${round}`) });
    samples.push(sample);
    say(`${fault} ${round}/${rounds}: ${JSON.stringify(sample)}`);
  }
  return samples;
}

async function runRound(
  fault: FaultName,
  round: number,
  { fleet, network, file }: { readonly fleet: Fleet; readonly network: Network; readonly file: string },
): Promise<FailoverSample> {
  const victim = fleet.daemons[round % nodes] as Daemon;
  const observer = fleet.daemons[(round + 1) % nodes] as Daemon;
  const { daemon: leader } = await fleet.whole({ alive: nodes, withinMs });
  await until(
    "ready nodes",
    async () => (await list<Node>(observer, "Node")).filter(isSchedulable).length === nodes,
    closely(withinMs),
  );
  const manifests = roundManifests(round, victim.name, observer.name, file);
  const body = Buffer.from(manifests.map((manifest) => JSON.stringify(manifest)).join("\n---\n"));
  const appliedMs = performance.now();
  await until("the apply", () => observer.ask(({ face }) => face.apply({ format: "yaml", body })), closely(withinMs));
  const { url, supervisorPid } = await untilAnswer(observer, (node) => node === victim.name);
  const startMs = Math.round(performance.now() - appliedMs);
  const first = await untilWrite(file, 0);

  const injected = await faults[fault]({ victim, supervisorPid, fleet, network });
  const since = (atMs: number): number => Math.round(atMs - injected.atMs);
  const replacements = [
    untilAnswer(observer, (node) => node !== victim.name).then(() => since(performance.now())),
    untilWrite(file, first.token),
  ] as const;
  await Promise.allSettled(replacements);
  const isOldServerAlive = (await ask(url).catch(() => undefined)) === supervisorPid;
  await injected.heal();
  const [replacedMs, takeover] = await Promise.all(replacements);

  await fleet.whole({ alive: nodes, withinMs });
  const bystander = (await list<Pod>(observer, "Pod")).find(({ metadata }) => metadata.name.startsWith("bystander-"));
  const isBystanderIntact =
    bystander !== undefined && isPodReady(bystander) && bystander.status?.containerStatuses?.[0]?.restartCount === 0;
  for (const manifest of manifests)
    await until("the deletion", () => observer.ask(({ face }) => face.delete(refOf(manifest))), closely(withinMs));
  await until("the pods to go", async () => (await list<Pod>(observer, "Pod")).length === 0, closely(withinMs));
  const old = (await readWrites(file)).filter(({ token }) => token < takeover.token);
  return {
    ...{ wasLeader: leader === victim, startMs, replacedMs, isOldServerAlive, isBystanderIntact },
    singletonReplacedMs: since(takeover.atMs),
    oldCopyRanMs: since((old.findLast(({ atMs }) => atMs < takeover.atMs) ?? first).atMs),
    staleWrites: old.filter(({ atMs }) => atMs >= takeover.atMs).length,
  };
}

/** A web server answers with the pid of its supervisor. */
async function ask(url: string): Promise<number> {
  return Number(await (await fetch(url, { signal: AbortSignal.timeout(1_000) })).text());
}

/** The first answer of a ready web server on a node that `accepts`. */
function untilAnswer(
  observer: Daemon,
  accepts: (node: string | undefined) => boolean,
): Promise<{ readonly url: string; readonly supervisorPid: number }> {
  return until(
    "an answer of the web server",
    async () => {
      const pods = (await list<Pod>(observer, "Pod")).filter(isPodReady);
      const pod = pods.find(({ metadata, spec }) => metadata.name.startsWith("web-") && accepts(spec.nodeName));
      if (pod === undefined) return undefined;
      const url = `http://${pod.status?.podIP}:${reachedPort(pod, 8080)}`;
      return { url, supervisorPid: await ask(url) };
    },
    closely(withinMs),
  );
}

/** The first write with a token above `token`. Writes carry their own time, so slow polling costs no precision. */
function untilWrite(file: string, token: number): Promise<Write> {
  return until(
    "a write of the singleton",
    async () => {
      await sleep(250);
      return (await readWrites(file)).find((write) => write.token > token);
    },
    closely(withinMs),
  );
}

async function readWrites(file: string): Promise<readonly Write[]> {
  const offsetMs = Number(process.hrtime.bigint()) / 1e6 - performance.now();
  const lines = (await readFile(file, "utf8")).matchAll(/(\d+) (\d+)\n/g);
  return [...lines].map(([, atNs, token]) => ({ atMs: Number(atNs) / 1e6 - offsetMs, token: Number(token) }));
}
