import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { seededRandom } from "@revoada/fabric/memory";
import { closely, until } from "@revoada/harness";
import { type Daemon, Fleet } from "../fleet.ts";
import { noteEnding } from "../leftovers.ts";
import { Mounts } from "../torture/host.ts";
import { describeBlock, evictedSince, hastyShifts, type Block } from "./chain.ts";
import { command, ToldClock } from "./host.ts";
import { Ledger } from "./ledger.ts";
import { makeNetwork, type Network } from "./network.ts";
import { SlowLink, type Delay } from "./slow-link.ts";
import { Timeline, type Change } from "./timeline.ts";

/** How a cluster is set up for a scenario. */
export interface Setting {
  readonly nodes: number;
  readonly topology?: string;
  readonly strategy?: string;
  /** Number of masters and voters in the topology and strategy. Default: 3. */
  readonly masters?: number;
  /** The clock of each node, in seconds ahead of the host's; the host's own by default. */
  readonly clocks?: (index: number) => number;
  /** The link delay of each node. */
  readonly delay?: Delay;
  /** Puts each data directory on its own in-memory file system of this size. */
  readonly diskBytes?: number;
  /** Puts each data directory on its own ext4 image of this size, which can be frozen. */
  readonly imageBytes?: number;
  /** Passed to every daemon at every start. */
  readonly flags?: readonly string[];
}

/** The outcome that a scenario expects. */
export interface Expectation {
  /** Whether `observer` may legitimately declare `subject` dead. */
  readonly mayDie: (observer: string, subject: string) => boolean;
  /** Nodes that must have been declared dead. */
  readonly mustDie?: readonly string[];
  /** No role may shift at all. */
  readonly noShift?: boolean;
  /** Other problems found. */
  readonly findings?: readonly string[];
  /** Observations that are shown, and not judged. */
  readonly report?: readonly string[];
}

/** Compiled, as users run it: from sources, a restart takes several times as long. */
const entry = new URL("../../../node/dist/main.js", import.meta.url).pathname;
/** Least time between two shifts of one node that no failure forces. */
const dampingMs = 5000;
/** The reactor's default number of learners. */
const warmStandbys = 2;
const chainVerifyTimeoutMs = 60_000;

/** The cluster of real processes, network, callers and timeline of one scenario. Disposal removes them all. */
export class Stage implements AsyncDisposable {
  readonly setting: Setting;
  readonly fleet: Fleet;
  readonly network: Network;
  readonly ledger: Ledger;
  readonly timeline: Timeline;
  readonly clocks: readonly ToldClock[];
  readonly mounts: Mounts;
  readonly directory: string;
  readonly #cleanup = new AsyncDisposableStack();
  #formedHeight = 0;

  private constructor(
    setting: Setting,
    directory: string,
    parts: Pick<Stage, "fleet" | "network" | "clocks" | "mounts"> & { readonly random: () => number },
  ) {
    this.setting = setting;
    this.directory = directory;
    this.fleet = parts.fleet;
    this.network = parts.network;
    this.clocks = parts.clocks;
    this.mounts = parts.mounts;
    this.timeline = new Timeline(this.fleet.daemons);
    this.ledger = new Ledger(this.fleet.daemons, parts.random);
  }

  /** Creates the network and daemons. Resolves once the cluster has formed and callers are running. */
  static async open(
    setting: Setting,
    { directory, seed }: { readonly directory: string; readonly seed: number },
  ): Promise<Stage> {
    const random = seededRandom(seed);
    await using cleanup = new AsyncDisposableStack();
    const network = cleanup.use(await makeNetwork(setting.nodes));
    const mounts = cleanup.use(new Mounts());
    const { nodes, delay } = setting;
    const clocks: ToldClock[] = [];
    const links: SlowLink[] = [];
    for (let index = 0; index < nodes; index += 1) {
      if (setting.clocks !== undefined) clocks.push(new ToldClock(join(directory, `clock-${index + 1}`)));
      if (delay === undefined) continue;
      const link = await SlowLink.open(network.here, network.addressOf(index), { delay, random: () => random.float() });
      links.push(cleanup.use(link));
    }
    const fleet = cleanup.use(
      new Fleet({
        ...{ directory: join(directory, "nodes"), size: setting.nodes, extraArguments: setting.flags ?? [] },
        ...(setting.topology !== undefined && { topology: setting.topology }),
        ...(setting.strategy !== undefined && { strategy: setting.strategy }),
        ...(setting.masters !== undefined && { masters: setting.masters }),
        hostOf: (index) => {
          const link = links[index];
          return {
            ...network.hostOf(index),
            program: [process.execPath, entry],
            ...(clocks[index] !== undefined && { environment: clocks[index].environment }),
            ...(link !== undefined && { extraArguments: ["--advertise", `${network.here}:${link.port}`] }),
          };
        },
      }),
    );
    clocks.forEach((clock, index) => clock.jump(setting.clocks?.(index) ?? 0));
    for (const { name, directory: disk } of fleet.daemons) {
      if (setting.diskBytes !== undefined) await mounts.tmpfs(disk, setting.diskBytes);
      else if (setting.imageBytes !== undefined)
        await mounts.ext4(join(directory, `${name}.img`), disk, setting.imageBytes);
      else continue;
      cleanup.defer(noteEnding(() => command("umount", ["--lazy", disk])));
    }
    const stage = new Stage(setting, directory, { fleet, network, clocks, mounts, random: () => random.float() });
    for (const daemon of fleet.daemons) cleanup.defer(noteEnding(() => daemon.signal("SIGKILL")));
    await fleet.form();
    await stage.whole();
    await stage.#spread();
    stage.#formedHeight = await stage.#settledHeight();
    stage.timeline.start();
    stage.ledger.start();
    stage.#cleanup.use(cleanup.move());
    return stage;
  }

  /** The display name of a daemon. */
  name(daemon: Daemon): string {
    return this.timeline.nameOf(daemon);
  }

  index(daemon: Daemon): number {
    return this.fleet.daemons.indexOf(daemon);
  }

  /** Records an action on the timeline, now or at the given host time. */
  note(deed: string, wallMs?: number): void {
    this.timeline.note(deed, wallMs);
  }

  /** Resolves once all nodes are alive and the formation matches the declaration. */
  async whole(withinMs = 60_000): Promise<void> {
    await this.fleet.whole({ alive: this.setting.nodes, withinMs });
  }

  /** Resolves once no vote is about to move to another zone: that would be taken for a consequence of the fault. */
  async #spread(withinMs = 60_000): Promise<void> {
    await until(
      "votes in as many zones as can be",
      async () => {
        const { status } = await this.fleet.leader();
        const votes = new Map(status.members.map(({ zone }) => [zone, 0]));
        for (const { zone, replica } of status.members)
          if (replica === "voter") votes.set(zone, (votes.get(zone) ?? 0) + 1);
        return Math.max(...votes.values()) - Math.min(...votes.values()) < 2 || undefined;
      },
      closely(withinMs),
    );
    await this.whole(withinMs);
  }

  /** Waits until the standbys are seated, several round trips after the formation is whole, and until the chain stops growing. */
  async #settledHeight(): Promise<number> {
    const { nodes, masters = 3 } = this.setting;
    await until(
      "the warm standbys",
      async () => {
        const { members } = (await this.fleet.whole({ alive: nodes })).status;
        const learners = members.filter(({ replica }) => replica === "learner").length;
        return learners >= Math.min(warmStandbys, nodes - masters) || undefined;
      },
      closely(60_000),
    );
    const quietMs = Math.max(500, 16 * (this.setting.delay?.oneWayMs ?? 0));
    return until(
      "a chain that does not grow",
      async () => {
        const { length } = await this.blocks();
        await pause(quietMs);
        return (await this.blocks()).length === length ? length : undefined;
      },
      closely(60_000),
    );
  }

  /** The leader, the other voters and the non-voters. */
  async cast(): Promise<{
    readonly leader: Daemon;
    readonly voters: readonly Daemon[];
    readonly others: readonly Daemon[];
  }> {
    const { daemon: leader, status } = await this.fleet.leader();
    const voting = new Set<string>(status.consensus.voters);
    const rest = this.fleet.daemons.filter((daemon) => daemon !== leader);
    return {
      leader,
      voters: rest.filter(({ id }) => voting.has(id)),
      others: rest.filter(({ id }) => !voting.has(id)),
    };
  }

  /** Partitions the network into these groups. */
  cut(...groups: readonly (readonly Daemon[])[]): void {
    const sides = groups.map((group) => group.map((daemon) => this.index(daemon)));
    this.note(`cut: ${groups.map((group) => group.map((each) => this.name(each)).join(" ")).join(" | ")}`);
    this.network.drop(
      sides.flatMap((side) => {
        const beyond = sides.filter((other) => other !== side).flat();
        return side.map((to) => ({ to, from: beyond }));
      }),
    );
  }

  heal(): void {
    this.note("the network is whole");
    this.network.drop([]);
  }

  /** Waits until callers of a daemon's side get an acknowledgement again. */
  async writesGoOn(withinMs = 30_000): Promise<void> {
    const before = this.ledger.acknowledged;
    await until("an acknowledged operation", async () => this.ledger.acknowledged > before, closely(withinMs));
  }

  async blocks(): Promise<readonly Block[]> {
    const { daemon } = await this.fleet.leader();
    return (await daemon.ask((client) => client.chainShow())).blocks;
  }

  /**
   * Checks the healed cluster: formation, acknowledged writes, linearizability, state hashes, chain, and false deaths.
   * Returns the findings.
   */
  async judge(expected: Expectation): Promise<readonly string[]> {
    const findings = [...(expected.findings ?? [])];
    const attempt = async (what: () => Promise<readonly string[]>): Promise<void> => {
      try {
        findings.push(...(await what()));
      } catch (error) {
        findings.push(error instanceof Error ? error.message : String(error));
      }
    };
    await attempt(async () => {
      await this.whole();
      await this.writesGoOn();
      return [];
    });
    this.note("as declared");
    await this.ledger.stop();
    this.timeline.stop();
    await attempt(() => this.#unhealthy());
    await attempt(async () => this.ledger.judge((await this.fleet.leader()).daemon));
    await attempt(() => this.#unequal());
    await attempt(() => this.#chain(expected));
    findings.push(...falseDeaths(this.timeline.changes, expected));
    return findings;
  }

  async #unhealthy(): Promise<readonly string[]> {
    const reports = await Promise.all(
      this.fleet.daemons.map(async (daemon) => {
        const { ok, condition, broken } = await daemon.ask((client) => client.health());
        const why = broken === undefined ? condition : `${broken.name}: ${broken.message}`;
        return ok && condition === "healthy" ? [] : [`${this.name(daemon)} is not healthy: ${why}`];
      }),
    );
    return reports.flat();
  }

  /** Polls until all replicas are at the same index, since state hashes are only comparable there. */
  async #unequal(): Promise<readonly string[]> {
    const { status } = await this.fleet.leader();
    const holding = new Set<string>(status.members.filter(({ replica }) => replica !== "none").map(({ id }) => id));
    const replicas = this.fleet.daemons.filter(({ id }) => holding.has(id));
    return until(
      "replicas at one index",
      async () => {
        const states = await Promise.all(replicas.map((daemon) => daemon.ask((client) => client.stateHash())));
        const [first] = states;
        if (first === undefined || states.some(({ appliedIndex }) => appliedIndex !== first.appliedIndex))
          return undefined;
        return states.every(({ hash }) => hash === first.hash)
          ? []
          : [`replicas differ at index ${first.appliedIndex}`];
      },
      closely(30_000),
    );
  }

  async #chain({ mayDie, noShift }: Expectation): Promise<readonly string[]> {
    const { daemon, status } = await this.fleet.leader();
    const nameOf = (id: string): string => this.timeline.nameOfId(id);
    const blocks = (await this.blocks()).slice(this.#formedHeight);
    const file = join(this.directory, "cluster.chain");
    await writeFile(file, await daemon.ask((client) => client.chainExport()));
    const refusal = await refusalOf(file, status.cluster);
    const mayBeEvicted = (subject: string): boolean =>
      this.fleet.daemons.some((observer) => this.name(observer) !== subject && mayDie(this.name(observer), subject));
    const evicted = evictedSince(blocks, 0).map(nameOf);
    // With fake clocks, block times are meaningless.
    const isTimed = this.setting.clocks === undefined;
    for (const block of blocks) this.timeline.note(describeBlock(block, nameOf), isTimed ? block.timeMs : undefined);
    return [
      ...(refusal === undefined ? [] : [`the chain does not verify: ${refusal}`]),
      ...evicted.filter((name) => !mayBeEvicted(name)).map((name) => `${name} was evicted, and the design protects it`),
      ...(noShift === true && blocks.length > 0 ? [`${blocks.length} shifts where there should be none`] : []),
      ...(isTimed ? hastyShifts(blocks, dampingMs, nameOf) : []),
    ];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.timeline.stop();
    const ended = this.ledger.stop();
    // Stop the daemons first, because paused ones would block their callers.
    await this.#cleanup.disposeAsync();
    await ended;
  }
}

/** Finds false and missed failure detections. */
export function falseDeaths(changes: readonly Change[], { mayDie, mustDie = [] }: Expectation): readonly string[] {
  const deaths = changes.filter(({ aspect, to }) => aspect === "liveness" && to === "dead");
  const wrong = deaths
    .filter(({ observer, subject }) => !mayDie(observer, subject))
    .map(({ observer, subject, atMs }) => `${observer} took ${subject} for dead at ${(atMs / 1000).toFixed(1)} s`);
  const missed = mustDie.filter((name) => !deaths.some(({ subject }) => subject === name));
  return [...wrong, ...missed.map((name) => `nobody noticed that ${name} was away`)];
}

/** Verifies a chain as an operator would, by the command line alone. Undefined if it verifies. */
function refusalOf(file: string, cluster: string): Promise<string | undefined> {
  const args = [entry, "chain", "verify", file, "--cluster", cluster];
  return new Promise((resolve) => {
    execFile(process.execPath, args, { timeout: chainVerifyTimeoutMs }, (error, out, err) => {
      resolve(error === null ? undefined : `${out}${err}`.trim());
    });
  });
}
