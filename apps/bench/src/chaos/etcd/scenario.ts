import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { issueCertificate } from "../../etcd/face-cluster.ts";
import { libraryClient } from "../../etcd/library-client.ts";
import type { Daemon } from "../../fleet.ts";
import type { PlayOptions, Scenario } from "../scenario.ts";
import type { Expectation, Stage } from "../stage.ts";
import { Callers } from "./callers.ts";
import { judgeHistory } from "./verdict.ts";
import { Watcher } from "./watcher.ts";

const port = 2379;
const callTimeoutMs = 2_000;
/** A fault lasts until each other node has acknowledged this many writes, and so does the time between faults. */
const writesPerPhase = 50;

/** Begins a fault, and returns the function that ends it. */
type Fault = (stage: Stage, victims: readonly Daemon[]) => Promise<() => unknown>;

const kill: Fault = async (stage, victims) => {
  stage.note(`kill ${victims.map((victim) => stage.name(victim)).join(" ")}`);
  await Promise.all(victims.map((victim) => victim.kill()));
  return () => Promise.all(victims.map((victim) => stage.fleet.restart(victim)));
};

/** Clients still reach the victims. */
const cut: Fault = async (stage, victims) => {
  const rest = stage.fleet.daemons.filter((daemon) => !victims.includes(daemon));
  stage.cut(victims, rest);
  return () => {
    if (victims.some((victim) => stage.network.dropped(stage.index(victim)) === 0))
      throw new Error("the cut dropped no packet");
    stage.heal();
  };
};

const pause: Fault = async (stage, victims) => {
  stage.note(`pause ${victims.map((victim) => stage.name(victim)).join(" ")}`);
  for (const victim of victims) victim.signal("SIGSTOP");
  return () => victims.forEach((victim) => victim.signal("SIGCONT"));
};

const faults = [
  [kill, "leader"],
  [cut, "leader"],
  [pause, "leader"],
  [cut, "follower"],
  [kill, "all"],
] as const;

async function play(stage: Stage, { seed }: PlayOptions): Promise<Expectation> {
  const { daemons, founder } = stage.fleet;
  const tls = await issueCertificate(founder, join(stage.directory, "client"));
  const random = seededRandom(seed);
  await using stack = new AsyncDisposableStack();
  const clients = daemons.map((_, index) =>
    stack.use(libraryClient(`${stage.network.addressOf(index).host}:${port}`, callTimeoutMs, tls)),
  );
  const watchers = clients.map((client) => stack.use(new Watcher(client)));
  const callers = stack.use(new Callers(clients, () => random.float()));
  await callers.written(clients, writesPerPhase);
  for (const [fault, target] of faults) {
    const { leader, voters } = await stage.cast();
    const victims = { leader: [leader], follower: voters.slice(0, 1), all: daemons }[target];
    const spared = clients.filter((_, index) => victims.every((victim) => stage.index(victim) !== index));
    const end = await fault(stage, victims);
    await callers.written(spared, writesPerPhase);
    await end();
    await callers.written(clients, writesPerPhase);
    await stage.whole();
  }
  await callers[Symbol.asyncDispose]();
  const { history } = callers;
  const revisions = history.flatMap(({ revision }) => revision ?? []);
  const watches = await Promise.all(watchers.map((watcher) => watcher.eventsUpTo(Math.max(...revisions))));
  return {
    mayDie: () => true,
    findings: [...judgeHistory(history, watches), ...watchers.flatMap(({ findings }) => findings.slice(0, 3))],
    report: [
      `etcd API: ${revisions.length} of ${history.length} calls answered, ${watches[0]?.length} events per watch`,
    ],
  };
}

/** The guarantees of the etcd API. */
export const etcdHistories: Scenario = {
  name: "etcd",
  about: "calls and watches of the etcd API through kills, cuts and a pause",
  sizes: [3],
  needs: ["namespaces"],
  setting: { flags: ["--face", `etcd?listen=0.0.0.0:${port}`] },
  play,
};
