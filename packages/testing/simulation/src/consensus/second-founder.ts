import { inMemoryMachine, raft } from "@revoada/consensus-raft";
import { type Configuration, type Consensus, type Generation, isFabricError, type NodeId } from "@revoada/fabric";
import type { VirtualHost } from "@revoada/fabric/internal";
import { memoryDisk, type MemoryDisk } from "@revoada/fabric/memory";
import { require } from "../violation.ts";
import type { WatchedCore } from "./core-steps.ts";
import { registerCodec, type RegisterCommand } from "./register-machine.ts";
import type { Surroundings } from "./replica.ts";

export interface SecondFounderDependencies extends Surroundings {
  readonly until: (condition: () => boolean, withinMs: number) => Promise<boolean>;
}

/** Election timeouts for each step. */
const stepWithin = 100;
/** Election timeouts for which the leader tries to replicate to the founder. */
const addedFor = 6;

/**
 * A node that founds a group of its own under the same group id, and is then added to the real one: while it runs, or while it is down and cannot be
 * asked. Its terms and indexes are low, so that they often match those of the real log.
 */
export class SecondFounder {
  readonly #world: SecondFounderDependencies;
  readonly #id: NodeId;
  readonly #disk: MemoryDisk;
  readonly #cores = new WeakSet<WatchedCore>();
  #lives = 0;
  #host: VirtualHost | undefined;

  constructor(world: SecondFounderDependencies) {
    this.#world = world;
    this.#id = world.random.bytes(32).toHex() as NodeId;
    this.#disk = memoryDisk({ name: "second-founder", random: world.random.fork("disk") });
  }

  /** Checks a step if the core is this founder's, and returns whether it is. */
  stepped(core: WatchedCore): boolean {
    if (core.configuration?.voters[0]?.id === this.#id) this.#cores.add(core);
    if (!this.#cores.has(core)) return false;
    const { leader = this.#id } = core;
    this.#world.monitor.check(leader === this.#id, "one-group", () => `a second founder follows ${leader.slice(0, 4)}`);
    return true;
  }

  /** Needs a healed group, and leaves its members as they were. */
  async play(): Promise<void> {
    const { random, totals, until, setup } = this.#world;
    const own = await this.#found();
    const members = await this.#members();
    const isAway = random.chance(0.5);
    if (isAway) this.#crash();
    const { id, storeId } = own.status();
    const outcome = await this.#change({ ...members, learners: [...members.learners, { id, storeId }] });
    if (isAway) await this.#start();
    await until(() => false, addedFor * setup.electionTimeoutMs);
    require(isAway || outcome === "refused", "one-group", () => "a second founder that answers was added");
    totals[isAway ? "secondFoundersAdded" : "secondFoundersRefused"] += 1;
    if (isAway) await this.#change(members);
    this.#crash();
  }

  async #found(): Promise<Consensus<RegisterCommand, string>> {
    const { random } = this.#world;
    for (;;) {
      const log = await this.#start();
      for (let writes = 1 + random.below(3); writes > 0; writes -= 1)
        await this.#settle(log.propose({ id: 0, key: "stray", call: { kind: "put", value: "stray" } }));
      if (random.chance(0.5)) return log;
      this.#crash();
    }
  }

  async #start(): Promise<Consensus<RegisterCommand, string>> {
    const { clock, network, random, setup } = this.#world;
    this.#lives += 1;
    const host = clock.host(`second-founder.${this.#lives}`);
    this.#host = host;
    const transport = network.transport(this.#id, { clock: host });
    const log = raft({
      id: this.#id,
      transport,
      clock: host,
      random: random.fork(`life-${this.#lives}`),
      disk: this.#disk,
      codec: registerCodec,
      electionTimeoutMs: setup.electionTimeoutMs,
      groupId: Buffer.from("simulated"),
      bootstrap: (self) => ({ voters: [self], learners: [], generation: 0 as Generation }),
    });
    const machine = inMemoryMachine({ apply: () => "", save: () => new Uint8Array(), load: () => undefined });
    await this.#settle(transport.start().then(() => log.start(machine)));
    return log;
  }

  #crash(): void {
    this.#host?.stop();
    this.#world.network.down(this.#id);
    this.#disk.crash("unsynced-lost");
  }

  async #members(): Promise<Configuration> {
    const { until, setup } = this.#world;
    await until(() => this.#world.leader() !== undefined, stepWithin * setup.electionTimeoutMs);
    const leader = this.#world.leader();
    require(leader !== undefined, "serves-when-whole", () => "a healed group has no leader");
    return (leader as NonNullable<typeof leader>).life.consensus.status().configuration;
  }

  /** Repeats a change until it has committed, or is refused for the founder's sake. */
  async #change(target: Configuration): Promise<"done" | "refused"> {
    const { monitor, until, setup } = this.#world;
    monitor.proposed(target);
    for (let attempt = 0; attempt < stepWithin; attempt += 1) {
      const leader = this.#world.leader();
      const outcome = leader?.life.consensus.changeVoters(target).then(
        () => "done" as const,
        (error: unknown) => (isFabricError(error, "RAFT_OTHER_GROUP") ? ("refused" as const) : undefined),
      );
      const settled = outcome && (await this.#settle(outcome));
      if (settled !== undefined) return settled;
      await until(() => false, setup.electionTimeoutMs);
    }
    throw new Error("a healed group did not change its learners");
  }

  async #settle<Value>(work: Promise<Value>): Promise<Value> {
    const { until, setup } = this.#world;
    let isSettled = false;
    const settled = (): void => void (isSettled = true);
    work.then(settled, settled);
    const isInTime = await until(() => isSettled, stepWithin * setup.electionTimeoutMs);
    require(isInTime, "never-stuck", () => "a step with the second founder did not end");
    return await work;
  }
}
