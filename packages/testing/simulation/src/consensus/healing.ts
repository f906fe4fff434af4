import type { Configuration, ConsensusStatus, NodeId } from "@revoada/fabric";
import { require } from "../violation.ts";
import { type Chaos, type ChaosDependencies, claimWithin } from "./chaos.ts";
import type { CallRecord } from "./clients.ts";
import { describeConfiguration } from "./monitor.ts";
import type { SimulatedReplica } from "./replica.ts";

export interface HealingDependencies extends ChaosDependencies {
  readonly chaos: Chaos;
  readonly until: (condition: () => boolean, withinMs: number) => Promise<boolean>;
}

/** Recovery deadlines for a healed group, in election timeouts. */
const serveWithin = 40;
const convergeWithin = 80;

/** How a replica is isolated. "Half heard" means that it reaches only one peer. */
type Silence = "deaf" | "mute" | "gone" | "cut off" | "half heard";
const silences: readonly Silence[] = ["deaf", "mute", "gone", "cut off", "half heard"];

/** Heals a group in two steps: first a majority, then all replicas. */
export class Healing {
  readonly #world: HealingDependencies;

  constructor(world: HealingDependencies) {
    this.#world = world;
  }

  async heal(): Promise<void> {
    await this.#startAll();
    await this.#awaitClaims();
    const { healsFrom } = this.#world.setup;
    if (healsFrom === "unsettled-leaders") await this.#healFromUnsettledLeaders();
    else await this.#healFromSilence(healsFrom === "half-heard-leader");
    await this.#converge();
    await this.#serveEverywhere();
  }

  /**
   * A peer reports a replica as outdated at its next claim if it accepted a clone of it, or if a flipped bit cost the
   * replica its last batch or its run file. Until then the replica looks intact, and excluding another voter could leave no majority.
   */
  async #awaitClaims(): Promise<void> {
    const { totals, setup, until } = this.#world;
    if (totals.copies + totals.bitFlips + totals.corruptRunFiles > 0)
      await until(() => false, claimWithin * setup.electionTimeoutMs);
  }

  async #healFromSilence(halfHeard: boolean): Promise<void> {
    await this.#world.until(() => this.#world.leader() !== undefined, 10 * this.#world.setup.electionTimeoutMs);
    const excluded = this.#excludable();
    if (excluded === undefined) return;
    await this.#serveWithout(excluded, halfHeard ? "half heard" : this.#world.random.pick(silences), undefined);
  }

  /**
   * Isolates a leader with unreplicated entries while terms rise through short-lived leaders, then heals the cut with
   * one of them down.
   */
  async #healFromUnsettledLeaders(): Promise<void> {
    const { clients, network, replicas, random, setup, until, chaos, totals } = this.#world;
    const T = setup.electionTimeoutMs;
    await until(() => this.#world.leader() !== undefined, 10 * T);
    const leader = this.#world.leader();
    const excluded = this.#excludable(leader);
    if (leader === undefined || excluded === undefined || !this.#canSpare([leader]))
      return this.#healFromSilence(false);
    this.#note(`${leader.name} is cut off, and nobody leads for long`);
    network.partition(
      [leader.id],
      replicas.filter((replica) => replica !== leader).map(({ id }) => id),
    );
    for (let number = 0; number < 3; number += 1) clients.write(leader, random);
    const before = totals.shortReigns;
    const end = chaos.shortenReigns(1, T / 4);
    await until(() => totals.shortReigns - before >= 4, this.#bound(serveWithin));
    end();
    require(totals.shortReigns > before, "majority-elects", () =>
      `nobody was elected although only ${leader.name} is cut off: ${this.#describe()}`);
    totals.unsettledLeaders += 1;
    // Messages sent to it meanwhile are lost with its connections, so it has seen none of the newer terms.
    leader.crash("nothing-lost");
    network.heal();
    await this.#startAll();
    await this.#serveWithout(excluded, "gone", leader);
  }

  /** Cuts the power of all processes at once and restarts them. */
  async restartAll(): Promise<void> {
    this.#note("stops and starts everything");
    for (const replica of this.#world.replicas) replica.crash("unsynced-lost");
    await this.#startAll();
    await this.#converge();
  }

  async #startAll(): Promise<void> {
    const { replicas, until, setup } = this.#world;
    for (const replica of replicas) if (!replica.isUp) replica.start();
    const all = await until(() => replicas.every((replica) => replica.isRunning), this.#bound(convergeWithin));
    require(all, "starts-again", () =>
      `${replicas
        .filter((replica) => !replica.isRunning)
        .map(({ name }) => name)
        .join()} did not start within ${this.#bound(convergeWithin)} ms (T ${setup.electionTimeoutMs})`);
  }

  #bound(timeouts: number): number {
    const { electionTimeoutMs, limits } = this.#world.setup;
    // Allow time for writes to a hung disk and interrupted transfers to time out.
    return (
      timeouts * electionTimeoutMs + 2 * (limits["storageStallMs"] ?? 0) + 2 * (limits["snapshotStallMs"] ?? 0) + 5000
    );
  }

  /**
   * Waits with a deadline that restarts while the initial backlog makes progress, since tiny limits drain it slowly.
   */
  async #within(timeouts: number, condition: () => boolean): Promise<boolean> {
    const { replicas, until } = this.#world;
    const statuses = (): readonly ConsensusStatus[] =>
      replicas.filter(({ isRunning }) => isRunning).map(({ life }) => life.consensus.status());
    const backlogEnd = Math.max(0, ...statuses().map(({ lastIndex }) => lastIndex));
    const workedOff = (): number =>
      statuses().reduce(
        (sum, { lastIndex, commitIndex }) => sum + Math.min(lastIndex, backlogEnd) + Math.min(commitIndex, backlogEnd),
        0,
      );
    for (let most = workedOff(); ; most = Math.max(most, workedOff())) {
      const before = most;
      const isOver = (): boolean => condition() || workedOff() > before;
      if (!(await until(isOver, this.#bound(timeouts)))) return false;
      if (condition()) return true;
    }
  }

  #note(what: string): void {
    this.#world.trace.record(this.#world.clock.monotonicMs(), "world", what);
  }

  /** A replica, preferably the leader, without which every known or requested configuration keeps a quorum. */
  #excludable(needed?: SimulatedReplica): SimulatedReplica | undefined {
    const { replicas, random } = this.#world;
    if (replicas.some(({ damage, life }) => damage !== undefined || life.consensus.status().storage !== "ok"))
      return undefined;
    const leader = this.#world.leader();
    const order = leader === undefined ? random.shuffle(replicas) : [leader, ...random.shuffle(replicas)];
    return order.find((replica) => replica !== needed && this.#canSpare([replica]));
  }

  #canSpare(gone: readonly SimulatedReplica[]): boolean {
    const { replicas, operator } = this.#world;
    const ids = gone.map(({ id }) => id);
    if (operator.requested !== undefined && !canSpare(operator.requested, ids)) return false;
    return replicas.every(
      (replica) => !replica.isRunning || canSpare(replica.life.consensus.status().configuration, ids),
    );
  }

  /** Further replicas to exclude so that a bare majority remains. */
  #superfluous(excluded: SimulatedReplica, needed: SimulatedReplica | undefined): readonly SimulatedReplica[] {
    const gone: SimulatedReplica[] = [];
    for (const replica of this.#world.random.shuffle(this.#world.replicas)) {
      if (replica === excluded || replica === needed) continue;
      if (this.#canSpare([excluded, ...gone, replica])) gone.push(replica);
    }
    return gone;
  }

  /** Checks that a connected majority serves despite one isolated replica. */
  async #serveWithout(excluded: SimulatedReplica, way: Silence, needed: SimulatedReplica | undefined): Promise<void> {
    const { random, replicas, network, totals } = this.#world;
    const gone =
      way === "half heard" || needed !== undefined || random.chance(0.5) ? this.#superfluous(excluded, needed) : [];
    const others = replicas.filter((replica) => replica !== excluded && !gone.includes(replica));
    this.#note(`${excluded.name} stays ${way}, and ${gone.map(({ name }) => name).join() || "nobody"} is gone`);
    const friend = way === "half heard" ? random.pick(others) : undefined;
    if (friend !== undefined) totals.halfHeardLeaders += 1;
    for (const other of others) {
      if (other === friend) continue;
      if (way !== "mute" && way !== "gone") network.cut(other.id, excluded.id);
      if (way !== "deaf" && way !== "gone") network.cut(excluded.id, other.id);
    }
    for (const replica of gone) replica.crash("nothing-lost");
    if (way === "gone") excluded.crash("nothing-lost");
    const isServed = this.#probe(others);
    const served = await this.#within(serveWithin, isServed);
    require(served, "majority-serves", () =>
      `${this.#bound(serveWithin)} ms without a write although only ${excluded.name} is ${way}: ${this.#describe()}`);
    network.heal();
    await this.#startAll();
  }

  /** Writes through each of `replicas` in turn. Returns whether a write was acknowledged. */
  #probe(replicas: readonly SimulatedReplica[]): () => boolean {
    const { random, clients, clock, setup } = this.#world;
    const writes: CallRecord[] = [];
    let nextMs = 0;
    return () => {
      if (writes.some(({ outcome }) => outcome === "acknowledged")) return true;
      const running = replicas.filter((replica) => replica.isRunning);
      if (clock.monotonicMs() < nextMs || running.length === 0) return false;
      nextMs = clock.monotonicMs() + setup.electionTimeoutMs;
      writes.push(clients.write(random.pick(running), random));
      return false;
    };
  }

  async #converge(): Promise<void> {
    const whole = await this.#within(convergeWithin, () => this.#isWhole());
    require(whole, "converges", () =>
      `not whole ${this.#bound(convergeWithin)} ms after everything was healed: ${this.#describe()}`);
    this.#note("is whole");
  }

  #isWhole(): boolean {
    const { replicas, clients } = this.#world;
    if (clients.pending > 0) return false;
    const leader = this.#world.leader();
    if (leader === undefined || replicas.some(({ damage }) => damage !== undefined)) return false;
    const { configuration, configurationIndex, commitIndex, lastIndex } = leader.life.consensus.status();
    if (configuration.outgoing !== undefined || configurationIndex > commitIndex || lastIndex !== commitIndex)
      return false;
    const members = [...configuration.voters, ...configuration.learners];
    return members.every(({ id, storeId }) => {
      const replica = replicas.find((each) => each.id === id);
      if (replica?.isRunning !== true) return false;
      const status = replica.life.consensus.status();
      return status.storeId === storeId && status.storage === "ok" && status.appliedIndex === commitIndex;
    });
  }

  /** Every member answers a write and a linearizable read of every key. */
  async #serveEverywhere(): Promise<void> {
    const { clients, random, monitor, replicas, setup } = this.#world;
    const { voters = [], learners = [] } = monitor.committedConfiguration ?? {};
    const members = replicas.filter(({ id }) => [...voters, ...learners].some((member) => member.id === id));
    const asked: CallRecord[] = [];
    for (const replica of members) {
      asked.push(clients.write(replica, random));
      for (let key = 0; key < setup.keys; key += 1) asked.push(clients.read(replica, key));
    }
    await this.#within(serveWithin, () => clients.pending === 0);
    const failed = asked.filter(({ outcome }) => outcome !== "acknowledged");
    require(failed.length === 0, "serves-when-whole", () =>
      `${failed.length} of ${asked.length} operations failed after everything was whole: ${this.#describe()}`);
    await this.#converge();
  }

  #describe(): string {
    const { replicas } = this.#world;
    const lines = replicas.map((replica) => {
      if (!replica.isRunning) return `${replica.name} is ${replica.isUp ? "starting" : "down"}`;
      const { role, term, commitIndex, appliedIndex, lastIndex, storage, configuration } =
        replica.life.consensus.status();
      return `${replica.name} ${role} term ${term} last ${lastIndex} commit ${commitIndex} applied ${appliedIndex} storage ${storage} damage ${replica.damage} (${describeConfiguration(configuration)})`;
    });
    return `pending ${this.#world.clients.pending}; ${lines.join("; ")}`;
  }
}

function canSpare({ voters, outgoing }: Configuration, gone: readonly NodeId[]): boolean {
  const isMajority = (list: Configuration["voters"]): boolean =>
    list.length === 0 || list.filter(({ id }) => !gone.includes(id)).length * 2 > list.length;
  return isMajority(voters) && (outgoing === undefined || isMajority(outgoing));
}
