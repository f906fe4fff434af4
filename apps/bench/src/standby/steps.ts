/** Plays one step of a campaign, and heals its faults. */
import { setTimeout as sleep } from "node:timers/promises";
import type { SeededRandom } from "@revoada/fabric/memory";
import type { Pod } from "@revoada/workload/objects";
import type { Server } from "../volumes/server.ts";
import type { Clients } from "./clients.ts";
import type { StandbyCluster } from "./cluster.ts";
import { playDamage } from "./damage.ts";
import type { Fault, Step } from "./plan.ts";
import { cutOffImage, imagesOf } from "./pools.ts";
import { burst, fillDisk, untilResizing } from "./room.ts";

const takeoverMs = 60_000;
const fullDiskMs = 15_000;
/** After a power cut of all machines, the others first wait for the primary. */
const blackoutTakeoverMs = 360_000;

/** A cluster with the pod `db-0`, and the clients of its databases. */
export interface Stage {
  readonly cluster: StandbyCluster;
  readonly clients: readonly Clients[];
  readonly random: SeededRandom;
  /** The time between two copies. */
  readonly intervalMs: number;
  /** Is told of a broken promise after which the run can go on. */
  readonly onFinding: (finding: string) => void;
}

/** Waits for a new commit in every database, on a machine other than `except`. Resolves with that machine. */
export async function untilCommits({ cluster, clients }: Stage, except?: Server): Promise<Server> {
  const nowMs = performance.now();
  let node: string | undefined;
  for (const each of clients)
    ({ node } = await cluster.until(`a commit of ${each.engine.name}`, () => each.firstAfter(nowMs, except)));
  return cluster.named(node);
}

/** Heals a machine once the databases run on another, or once it is clear that they wait for it. */
async function healAfterTakeover(
  { cluster, clients, onFinding }: Stage,
  lost: Server,
  withinMs = takeoverMs,
): Promise<void> {
  const startMs = performance.now();
  const hasMoved = (): boolean => clients.every((each) => each.firstAfter(startMs, lost) !== undefined);
  const isOver = (): boolean => hasMoved() || performance.now() > startMs + withinMs;
  await cluster.until("the takeover", isOver, 2 * withinMs);
  if (!hasMoved()) onFinding(`no machine took over from ${lost.name}: ${JSON.stringify(await cluster.claims())}`);
  await cluster.heal(lost);
}

async function failOver(stage: Stage, home: Server, fault: Fault): Promise<void> {
  await stage.cluster.strike(home, fault);
  await healAfterTakeover(stage, home);
}

/** Strikes the successor within a second of its getting the pod. The first machine returns only then, and restores the quorum. */
async function interruptFailover(stage: Stage, home: Server, fault: Fault, second: Fault): Promise<void> {
  const { cluster, random } = stage;
  await cluster.strike(home, fault);
  const successor = await cluster.until("the next pod", async () => {
    const pods = await cluster.healthy[0]?.list<Pod>("Pod");
    return cluster.healthy.find(({ name }) => pods?.some(({ spec }) => spec.nodeName === name));
  });
  await sleep(random.below(1000));
  await cluster.strike(successor, second);
  await cluster.heal(home);
  await healAfterTakeover(stage, successor);
}

/** The machine is back before its session ends, unless the host is slow. */
async function strikeBriefly({ cluster }: Stage, server: Server, fault: Fault): Promise<void> {
  await cluster.strike(server, fault);
  if (fault === "cut") await sleep(4000);
  await cluster.heal(server);
}

/** Cuts the power of all machines at once. `late` returns only after another has taken over. */
async function blackOut(stage: Stage, late?: Server): Promise<void> {
  const { cluster } = stage;
  await Promise.all(cluster.servers.map((server) => cluster.strike(server, "power cut")));
  await Promise.all(cluster.servers.filter((server) => server !== late).map((server) => cluster.heal(server)));
  if (late !== undefined) await healAfterTakeover(stage, late, blackoutTakeoverMs);
}

/** The databases write little, so an app that fills the disk may not interrupt them. */
async function fillBesideDatabases(stage: Stage, home: Server): Promise<void> {
  const { cluster, clients, onFinding } = stage;
  const connections = (): string => clients.map(({ commits }) => commits.at(-1)?.connection).join();
  const before = connections();
  await using _full = await fillDisk(cluster, home, "app");
  await sleep(fullDiskMs);
  await untilCommits(stage);
  if (connections() !== before) onFinding("the app has interrupted a database");
}

/** The pool may then have no blocks for the burst, and turn read-only. */
async function fillDuringBurst({ cluster, random }: Stage, home: Server): Promise<void> {
  const bursting = burst(home).catch(String);
  await sleep(random.below(1000));
  await using _full = await fillDisk(cluster, home, "program");
  await Promise.all([bursting, sleep(fullDiskMs)]);
}

/** Fails all I/O of the present mount of a pool, which then is read-only for certain. */
async function failPool(stage: Stage, home: Server): Promise<void> {
  for (const image of imagesOf(home)) await cutOffImage(image);
  await untilCommits(stage);
}

/** `home` is the machine of the databases. */
export async function play(stage: Stage, step: Step, home: Server): Promise<void> {
  const { cluster, random, intervalMs } = stage;
  const standby = random.pick(cluster.servers.filter((server) => server !== home));
  switch (step.kind) {
    case "move": {
      await home.revoada("volume", "move", "data-db-0", "--to", standby.name);
      const reached = await untilCommits(stage, home);
      if (reached !== standby) throw new Error(`the move to ${standby.name} ended on ${reached.name}`);
      return;
    }
    case "drain":
      await cluster.onWorkstation(`kubectl drain ${home.name}`);
      await untilCommits(stage, home);
      await cluster.onWorkstation(`kubectl uncordon ${home.name}`);
      return;
    case "damage":
      return playDamage(cluster, step.damage, home, standby);
    case "blackout":
      return blackOut(stage);
    case "blackout without the primary":
      return blackOut(stage, home);
    case "full disk":
      return step.filler === "app" ? fillBesideDatabases(stage, home) : fillDuringBurst(stage, home);
    case "read-only pool":
      return failPool(stage, home);
    case "growing":
    case "shrinking":
      await untilResizing(home, step.kind);
      return failOver(stage, home, step.fault);
    case "any time":
      await sleep(random.below(intervalMs));
      return failOver(stage, home, step.fault);
    case "sending":
      await cluster.untilCopying(home, "send");
      return failOver(stage, home, step.fault);
    case "receiving":
      await cluster.untilCopying(standby, "receive");
      return strikeBriefly(stage, standby, step.fault);
    case "brief":
      return strikeBriefly(stage, home, step.fault);
    case "failover":
      return interruptFailover(stage, home, step.fault, step.second);
  }
}
