import { ed25519Verifier, joinChain, verifySequenceWith } from "@revoada/attest-blake3";
import { ClusterDeclaration, controllersDuty } from "@revoada/formation";
import { type FabricStrategy, isFabricError, prescribedHomelab, replicasOf, type WatchBatch } from "@revoada/fabric";
import {
  memoryNetwork,
  seededRandom,
  type SeededRandom,
  virtualClock,
  type VirtualClock,
} from "@revoada/fabric/memory";
import { cluster3mnw } from "@revoada/topology";
import { type Outcome, violationOf } from "../outcome.ts";
import { DutyWorkload } from "./duty-workload.ts";
import { describeFault, scheduleFaults, type Fault } from "./faults.ts";
import { checkFencedWrites } from "./fenced-writes.ts";
import { checkWrites, readHistory } from "./history.ts";
import { Monitor } from "./monitor.ts";
import { SimulatedNode, type SimulatedWorld } from "./node.ts";
import { Archives } from "./archives.ts";
import { Operators } from "./operators.ts";
import { emptyTotals, type Totals } from "./totals.ts";
import { Trace } from "../trace.ts";
import { require, requireVerified } from "../violation.ts";
import { badWeather, cutAll } from "./weather.ts";
import { SpaceWorkload } from "./space-workload.ts";
import { Workload } from "./workload.ts";

export interface RunOptions {
  readonly seed: number;
  /** 3 to 7; 5 by default. */
  readonly nodes?: number;
  /** Virtual length of the chaos phase; 60 s by default. */
  readonly chaosMs?: number;
}

export interface RunResult extends Outcome<Totals> {
  readonly comparedStates: number;
  readonly committedEntries: number;
}

/** Deadline for a healed cluster to recover. */
const healWithinMs = 60_000;

/** Small limits, so that short runs compact, install snapshots and change roles. */
function strategyOf(random: SeededRandom): FabricStrategy {
  const homelab = prescribedHomelab();
  const consensus = {
    protocol: "raft" as const,
    quorumSize: 3,
    electionTimeoutMs: 150 + random.below(150),
    snapshotIntervalEntries: 100 + random.below(200),
  };
  return { ...homelab, name: "simulated", consensus };
}

/**
 * Runs one seed: forms a cluster, injects faults under load, heals, and checks that nothing was lost. Violations are
 * returned, not thrown.
 */
export function runSeed(options: RunOptions): Promise<RunResult> {
  return new Run(options).play();
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

class Run {
  readonly #seed: number;
  readonly #chaosMs: number;
  readonly #random: SeededRandom;
  readonly #clock: VirtualClock = virtualClock();
  readonly #totals = emptyTotals();
  readonly #trace = new Trace();
  readonly #monitor: Monitor;
  readonly #network;
  readonly #world: SimulatedWorld;
  readonly #nodes: SimulatedNode[];
  readonly #archives: Archives;
  readonly #operators: Operators;
  /** The slot of the worker-only machine, if any. */
  readonly #limited: number | undefined;
  #machines = 0;
  readonly #workload: Workload;
  readonly #space: SpaceWorkload;
  readonly #duties: DutyWorkload;
  #failure: Error | undefined;

  constructor({ seed, nodes = 5, chaosMs = 60_000 }: RunOptions) {
    this.#seed = seed;
    this.#chaosMs = chaosMs;
    this.#random = seededRandom(seed);
    this.#monitor = new Monitor(this.#totals, this.#trace, () => this.#clock.monotonicMs());
    const network = this.#random.fork("network");
    this.#network = memoryNetwork({
      clock: this.#clock,
      random: network.fork("bindings"),
      latencyMs: () => 0.2 + network.float() * 2,
    });
    const declaration = ClusterDeclaration.create(
      strategyOf(this.#random.fork("strategy")),
      { name: "raw", kind: { protocol: "pure-raft" } },
      cluster3mnw(),
    );
    const onViolation = (error: unknown): void => {
      this.#failure ??= asError(error);
    };
    this.#duties = new DutyWorkload(this.#totals, onViolation);
    this.#world = {
      clock: this.#clock,
      network: this.#network,
      declaration,
      monitor: this.#monitor,
      trace: this.#trace,
      random: this.#random,
      duties: (node) => [this.#duties.duty(node), controllersDuty()],
      onViolation,
    };
    this.#nodes = Array.from({ length: nodes }, (_, index) => new SimulatedNode(index, this.#world));
    this.#introduce();
    // A worker-only machine must not be needed as a voter.
    this.#limited = nodes >= 5 && this.#random.fork("limits").chance(0.5) ? nodes - 1 : undefined;
    const shared = {
      clock: this.#clock,
      nodes: this.#nodes,
      totals: this.#totals,
      note: (node: string, event: string) => this.#note(node, event),
      onViolation,
    };
    this.#archives = new Archives({ ...shared, random: this.#random.fork("archives") });
    this.#operators = new Operators({
      ...shared,
      random: this.#random.fork("operators"),
      replace: (index) => new SimulatedNode(index, this.#world, (this.#machines += 1)),
      restart: (node) => {
        this.#introduce();
        this.#revive(node);
      },
    });
    this.#workload = new Workload({ ...shared, random: this.#random.fork("workload") });
    this.#space = new SpaceWorkload({ ...shared, random: this.#random.fork("space") });
  }

  async play(): Promise<RunResult> {
    try {
      await this.#form();
      this.#workload.start();
      this.#space.start();
      await this.#chaos();
      await this.#heal();
      await this.#judge();
      if (this.#random.fork("ruin").chance(0.35)) await this.#loseMajority();
      return this.#result();
    } catch (error) {
      return { ...this.#result(), violation: violationOf(error, this.#trace.latest(60)) };
    }
  }

  /** Gives all nodes each other's current keys and addresses. */
  #introduce(): void {
    for (const node of this.#nodes) node.knowPeers(this.#nodes.map(({ id }) => id));
  }

  #result(): RunResult {
    const compared = this.#monitor.compared();
    return {
      seed: this.#seed,
      traceHash: this.#trace.digest(),
      totals: this.#totals,
      virtualMs: this.#clock.monotonicMs(),
      comparedStates: compared.states,
      committedEntries: compared.entries,
    };
  }

  async #form(): Promise<void> {
    const [founder, ...others] = this.#nodes as [SimulatedNode, ...SimulatedNode[]];
    await this.#clock.run(founder.found());
    const token = await this.#clock.run(founder.cluster().createToken({ ttlMs: 3_600_000, uses: others.length }));
    for (const node of others) {
      if (node.index !== this.#limited) await this.#clock.run(node.join(token));
      else await this.#clock.run(this.#operators.admit(node, "worker"));
      if (node.index === this.#limited) this.#totals.limitedNodes += 1;
    }
    await this.#clock.runUntil(() => this.#isWhole(), { withinMs: 30_000 });
    this.#note("world", "formed");
  }

  async #chaos(): Promise<void> {
    const faults = scheduleFaults(this.#nodes.length, this.#chaosMs, this.#random.fork("faults"));
    for (const { atMs, fault } of faults) this.#clock.schedule(atMs, () => this.#strike(fault));
    const mayVote = this.#nodes.filter(({ index }) => index !== this.#limited).length;
    this.#archives.schedule(this.#chaosMs);
    this.#operators.schedule(this.#chaosMs, { mayRemove: ({ index }) => mayVote >= 4 && index !== this.#limited });
    const end = this.#clock.monotonicMs() + this.#chaosMs;
    while (this.#clock.monotonicMs() < end) {
      await this.#clock.advanceAsync(50);
      this.#observeAll();
    }
  }

  #strike(fault: Fault): void {
    this.#note(
      "world",
      describeFault(fault, (index) => this.#node(index).id),
    );
    switch (fault.kind) {
      case "crash":
        // The first crash targets the leader, to force a change of voters.
        return this.#crash(fault.downMs === 9000 ? this.#leader() : this.#node(fault.node), fault.downMs, fault.disk);
      case "partition":
        return this.#partition(fault.minority, fault.forMs);
      case "one-way": {
        const from = this.#node(fault.from).id;
        const to = this.#node(fault.to).id;
        this.#totals.oneWayCuts += 1;
        this.#network.cut(from, to);
        this.#clock.schedule(fault.forMs, () => this.#network.heal(from, to));
        return;
      }
      case "outage":
        this.#totals.outages += 1;
        cutAll(this.#network, this.#nodes);
        return void this.#clock.schedule(fault.forMs, () => this.#network.heal());
      case "slow-disk":
        return this.#slowDown(fault);
      case "weather":
        this.#network.shape(badWeather(fault, this.#random.fork(`weather-${this.#clock.monotonicMs()}`), this.#totals));
        this.#clock.schedule(fault.forMs, () => this.#network.shape(undefined));
        return;
      case "stall":
        if (!this.#node(fault.node).isUp()) return;
        this.#totals.stalls += 1;
        return this.#node(fault.node).host().stall(fault.forMs);
      case "clock-jump":
        if (!this.#node(fault.node).isUp()) return;
        this.#totals.clockJumps += 1;
        return this.#node(fault.node).host().jumpWall(fault.byMs);
      case "sync-failure": {
        // After a failed sync the log must be reopened, so restart the process as a supervisor would.
        const node = this.#node(fault.node);
        if (!node.isUp()) return;
        this.#totals.syncFailures += 1;
        node.disk.failSyncs(1);
        this.#clock.schedule(fault.downMs, () => this.#crash(node, 300, "nothing-lost"));
      }
    }
  }

  #slowDown({ node, syncMs, forMs }: Extract<Fault, { readonly kind: "slow-disk" }>): void {
    this.#totals.slowDisks += 1;
    for (const slow of node === undefined ? this.#nodes : [this.#node(node)]) slow.slowDown(syncMs, forMs);
  }

  #partition(minority: readonly number[], forMs: number): void {
    const inside = minority.map((index) => this.#node(index).id);
    const outside = this.#nodes.map(({ id }) => id).filter((id) => !inside.includes(id));
    this.#totals.partitions += 1;
    this.#network.partition(inside, outside);
    this.#clock.schedule(forMs, () => this.#network.heal());
  }

  #crash(node: SimulatedNode, downMs: number, disk: "nothing-lost" | "unsynced-lost" | "random"): void {
    if (!node.isUp()) return;
    // To tear a write, wait a bounded time for one to be in flight.
    if (disk === "random") {
      const strike = (): void => this.#crashNow(node, downMs, disk);
      const cancel = this.#clock.schedule(1000, strike);
      node.atNextSync(() => {
        cancel();
        strike();
      });
      return;
    }
    this.#crashNow(node, downMs, disk);
  }

  #crashNow(node: SimulatedNode, downMs: number, disk: "nothing-lost" | "unsynced-lost" | "random"): void {
    if (!node.isUp()) return;
    this.#totals.crashes += 1;
    node.crash(disk);
    this.#note(node.id, "crashed");
    this.#clock.schedule(downMs, () => this.#revive(node));
  }

  #revive(node: SimulatedNode): void {
    if (node.isUp() || !node.belongs) return;
    this.#totals.restarts += 1;
    this.#note(node.id, "restarts");
    node.restart().catch((error: unknown) => {
      if (!isFabricError(error, "DISK_IO", "LOG_FAILED")) {
        this.#failure ??= asError(error);
        return;
      }
      // The disk failed while the log was being opened: a supervisor starts the process again.
      node.crash("nothing-lost");
      this.#clock.schedule(500, () => this.#revive(node));
    });
  }

  async #heal(): Promise<void> {
    this.#network.heal();
    this.#network.shape(undefined);
    this.#workload.stop();
    this.#space.stop();
    this.#duties.stop();
    this.#operators.clear();
    this.#note("world", "healed");
    // Let pending restarts finish, then start the nodes that are still down.
    await this.#clock.advanceAsync(12_000);
    for (const node of this.#nodes) if (!node.isUp()) this.#revive(node);
    this.#observeAll();
    try {
      const isOver = (): boolean =>
        [this.#workload, this.#space, this.#operators, this.#archives].every((actor) => actor.isQuiet());
      await this.#clock.runUntil(() => isOver() && this.#isWhole() && this.#isLevel() && this.#dutiesStand(), {
        withinMs: healWithinMs,
      });
    } catch {
      require(false, "converges", () =>
        `not whole ${healWithinMs} ms after everything was healed: ${this.#describe()}`);
    }
    this.#note("world", "whole");
  }

  /**
   * Checks that all replicas are equal, hold every acknowledged write, and have a valid chain. Resolves with the
   * revision.
   */
  async #compare(recovered?: string): Promise<number> {
    const leader = this.#leader();
    const revision = leader.catalog().revision();
    const hashes = new Set<string>();
    for (const node of this.#nodes) {
      if (!node.cluster().running().holdsReplica()) continue;
      if (recovered === undefined) {
        const history = readHistory(node.id, await this.#watchAll(node, revision));
        checkWrites(node.id, this.#workload.writes, history);
        checkFencedWrites(node.id, history, this.#duties.grants, (number) => this.#monitor.fencedAt(number));
      } else {
        // A recovery drops the history, so that clients list again.
        const values = await this.#writtenValues(node);
        require(values === recovered, "nothing-lost", () => `${node.id} has other values after the recovery`);
      }
      await this.#space.checkReplica(node);
      hashes.add((await node.cluster().stateHash()).hash);
      const broken = node.cluster().check();
      require(broken === undefined, broken?.name ?? "", () => broken?.message ?? "");
    }
    require(hashes.size === 1, "equal-state", () => `${hashes.size} different states at the end`);
    const { clusterId } = leader.cluster().running().origin.genesis;
    const kept = leader.cluster().exportChain();
    const files = this.#archives.upTo(leader.cluster().running().machine.formation.state?.base.height ?? 0);
    requireVerified(leader.attestor.verifyChain(kept, clusterId));
    requireVerified(verifySequenceWith([...files, kept], clusterId, ed25519Verifier()));
    return revision;
  }

  /** The current value and revision of each key that clients wrote, as text. */
  async #writtenValues(node: SimulatedNode): Promise<string> {
    const written = new Set(this.#workload.writes.map(({ value }) => value));
    const all = { start: new Uint8Array(), end: Uint8Array.of(0xff) };
    const { entries } = await this.#clock.run(node.catalog().range(all, { consistency: "stale" }));
    const own = entries.filter(({ value }) => written.has(Buffer.from(value).toString()));
    require(own.length > 0, "not-vacuous", () => `${node.id} holds no value of a client`);
    return own.map(({ value, modRevision }) => `${Buffer.from(value).toString()}@${modRevision}`).join();
  }

  async #judge(): Promise<void> {
    await this.#space.finish(this.#leader());
    await this.#settle("the replicas are level", () => this.#isLevel());
    this.#observeAll();
    const revision = await this.#compare();
    const served = this.#totals.acknowledged / Math.max(this.#workload.writes.length, 1);
    require(served >= 0.5, "not-vacuous", () => `only ${Math.round(served * 100)} % of the writes were acknowledged`);
    this.#countShifts(this.#leader());
    if (this.#chaosMs >= 60_000) this.#requireSubstance();
    this.#note("world", `judged at revision ${revision}`);
  }

  /** Fails a run with too few operations. */
  #requireSubstance(): void {
    const { operations, membershipChanges } = this.#totals;
    require(operations >= 1000, "not-vacuous", () => `only ${operations} operations were tried`);
    require(membershipChanges >= 2, "not-vacuous", () => "the voters never changed");
    const { crashes, partitions, oneWayCuts, droppedMessages, stalls, clockJumps, syncFailures } = this.#totals;
    const faults = [crashes, partitions, oneWayCuts, droppedMessages, stalls, clockJumps, syncFailures];
    const seen = faults.filter((count) => count > 0).length;
    require(seen >= 5, "not-vacuous", () => `only ${seen} kinds of fault were seen`);
  }

  /**
   * Loses all nodes but one voter, recovers it and joins new nodes. No write may be missing, and no lost node may
   * return.
   */
  async #loseMajority(): Promise<void> {
    await this.#clock.runUntil(() => this.#isLevel(), { withinMs: healWithinMs });
    this.#observeAll();
    const formation = this.#leader().cluster().formation();
    const survivor = this.#random.pick(this.#nodes.filter(({ id }) => formation.nodes.get(id)?.replica === "voter"));
    const lost = this.#nodes.filter((node) => node !== survivor);
    const values = await this.#writtenValues(survivor);
    this.#note(survivor.id, "is the only one left");
    for (const node of lost) node.crash("nothing-lost");
    await this.#clock.run(survivor.recoverAlone());
    this.#revive(survivor);
    this.#nodes.splice(0, this.#nodes.length, survivor);
    await this.#settle("the survivor leads", () => survivor.isUp() && this.#leader().id === survivor.id);
    const newcomers = lost.slice(0, 2).map(({ index }) => new SimulatedNode(index, this.#world, (this.#machines += 1)));
    for (const node of newcomers) {
      await this.#clock.run(this.#operators.admit(node), { withinMs: healWithinMs });
      this.#nodes.push(node);
    }
    // A lost node comes back with its disk and must be refused.
    const [back] = lost as [SimulatedNode];
    this.#introduce();
    this.#revive(back);
    await this.#settle("three vote again", () => this.#isWhole() && this.#isLevel() && this.#dutiesStand());
    const { tombstones, nodes } = survivor.cluster().formation();
    for (const { id } of lost)
      require(tombstones.has(id) && !nodes.has(id), "tombstones-hold", () => `${id} was lost and has no tombstone`);
    this.#totals.recoveries += 1;
    if (back.isUp()) back.crash("nothing-lost");
    await this.#compare(values);
    this.#note("world", "recovered");
  }

  async #settle(what: string, isSo: () => boolean): Promise<void> {
    try {
      await this.#clock.runUntil(isSo, { withinMs: healWithinMs });
    } catch {
      require(false, "converges", () => `${healWithinMs} ms and not: ${what}: ${this.#describe()}`);
    }
    this.#observeAll();
  }

  #countShifts(node: SimulatedNode): void {
    const running = node.cluster().running();
    const files = this.#archives.upTo(running.machine.formation.state?.base.height ?? 0);
    const whole = joinChain([...files, node.cluster().exportChain()], running.origin.genesis.clusterId);
    const records = node.attestor.readChain(whole);
    for (const { kind, bytes } of records) {
      if (kind === "seal") this.#totals.seals += 1;
      if (kind !== "block") continue;
      const text = Buffer.from(bytes).toString("latin1");
      if (text.includes("takes the seat of")) this.#totals.promotions += 1;
      if (text.includes(" is back")) this.#totals.readmissions += 1;
    }
  }

  async #watchAll(node: SimulatedNode, revision: number): Promise<readonly WatchBatch[]> {
    const abort = new AbortController();
    const batches: WatchBatch[] = [];
    const collect = async (): Promise<void> => {
      const watch = node
        .catalog()
        .watch({ start: Uint8Array.of(0), end: Uint8Array.of(255), fromRevision: 1 as never, signal: abort.signal });
      for await (const batch of watch) {
        batches.push(batch);
        if (batch.revision >= revision) break;
      }
    };
    await this.#clock.run(collect());
    abort.abort();
    return batches;
  }

  #node(index: number): SimulatedNode {
    return this.#nodes[index % this.#nodes.length] as SimulatedNode;
  }

  #leader(): SimulatedNode {
    const leaders = this.#nodes.filter((node) => node.isUp() && node.status().role === "leader");
    const newest = leaders.toSorted((a, b) => b.status().term - a.status().term)[0];
    return newest ?? this.#node(0);
  }

  #isWhole(): boolean {
    const up = this.#nodes.filter((node) => node.isUp());
    if (up.length < this.#nodes.length) return false;
    const leader = up.find((node) => node.status().role === "leader");
    const state = leader?.cluster().running().machine.formation.state;
    if (state === undefined) return false;
    const records = [...state.formation.nodes.values()];
    const masters = records.filter((record) => record.state === "active" && record.role === "master").length;
    const voters = replicasOf(state.formation, "voter");
    return (
      records.length === this.#nodes.length &&
      records.every((record) => record.state === "active") &&
      masters === 3 &&
      voters.length === 3 &&
      state.sealed.height === state.head.height
    );
  }

  /** Whether every master runs the common duties, and each singleton runs only on its holder. */
  #dutiesStand(): boolean {
    const leader = this.#leader();
    const { nodes } = leader.cluster().formation();
    const held = leader.catalog().leases.duties();
    return this.#nodes.every((node) => {
      const reports = node.isUp() ? node.cluster().duties() : [];
      return reports.every(({ duty, kind, state }) => {
        const holder = held.find((one) => one.duty === duty)?.holder;
        const isDue = kind === "singleton" ? holder === node.id : nodes.get(node.id)?.role === "master";
        return isDue === (state === "running") && (kind !== "singleton" || holder !== undefined);
      });
    });
  }

  /** Whether all replicas have caught up. */
  #isLevel(): boolean {
    const formation = this.#leader().cluster().formation();
    const replicas = this.#nodes.filter((node) => formation.nodes.get(node.id)?.replica !== "none");
    const statuses = replicas.map((node) => node.status());
    return statuses.every(
      (status) => status.appliedIndex === statuses[0]?.appliedIndex && status.lastIndex === status.appliedIndex,
    );
  }

  #describe(): string {
    return this.#nodes
      .map((node) => {
        if (!node.isUp()) return `${node.index}: down`;
        const { consensus, machine } = node.cluster().running();
        const status = consensus.status();
        const own = machine.formation.state?.formation.nodes.get(node.id);
        return `${node.index}: ${status.role} term ${status.term} applied ${status.appliedIndex}/${status.commitIndex}/${status.lastIndex} ${own?.state}(${own?.role}) ${own?.replica} ${status.storage}`;
      })
      .join("; ");
  }

  #observeAll(): void {
    if (this.#failure !== undefined) throw this.#failure;
    for (const node of this.#nodes) if (node.isUp()) this.#monitor.observe(node.id, node.status());
  }

  #note(node: string, event: string): void {
    this.#trace.record(this.#clock.monotonicMs(), node.slice(-8), event);
  }
}
