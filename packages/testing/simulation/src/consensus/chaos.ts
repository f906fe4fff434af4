import type { NodeId } from "@revoada/fabric";
import type { FramePassport, FrameVerdict } from "@revoada/fabric/internal";
import type { SeededRandom } from "@revoada/fabric/memory";
import type { Clients } from "./clients.ts";
import type { Fault } from "./faults.ts";
import type { Operator } from "./operator.ts";
import type { SimulatedReplica, Surroundings } from "./replica.ts";

/** Replicas repeat their run claim every 20 election timeouts, and wait four for the answer. */
export const claimWithin = 24;

export interface ChaosDependencies extends Surroundings {
  readonly operator: Operator;
  readonly clients: Clients;
}

const postponedMs = 100;
const leadersOnly: readonly Fault["kind"][] = ["freeze-leader", "last-word", "short-reigns"];
const noRoom = 0;
const plentyOfRoom = 2 ** 40;

/** Injects faults and reverts those still active at the end. */
export class Chaos {
  readonly #world: ChaosDependencies;
  readonly #lasting = new Set<() => void>();
  #over = false;
  #elections = 0;
  #reigns: { readonly share: number; readonly downMs: number } | undefined;

  constructor(world: ChaosDependencies) {
    this.#world = world;
  }

  strike(fault: Fault): void {
    const random = this.#world.random.fork(fault.label);
    const target = this.#target(fault);
    if (this.#over) return;
    // No replica is running; retry later.
    if (target === undefined) return void this.#world.clock.schedule(postponedMs, () => this.strike(fault));
    switch (fault.kind) {
      case "kill":
      case "power-cut":
      case "blackout":
      case "restart":
      case "bit-flip":
      case "wipe":
        return this.#strikeProcess(fault, target, random);
      case "copy":
        return this.#copy(target, fault.forMs, random);
      case "partition":
      case "one-way":
      case "outage":
      case "weather":
      case "freeze-leader":
        return this.#strikeNetwork(fault, target, random);
      case "stall":
        this.#world.totals.stalls += 1;
        return target.life.host.stall(fault.forMs);
      case "clock-jump":
        this.#world.totals.clockJumps += 1;
        return target.life.host.jumpWall((random.chance(0.5) ? 1 : -1) * (200 + random.below(3_600_000)));
      case "last-word":
        return this.#lastWord(target, fault.forMs, random);
      case "short-reigns":
        // Depose the leader to force an election.
        this.#last(fault.forMs, this.shortenReigns(0.8, this.#world.setup.electionTimeoutMs / 2));
        return this.#crash(target, "nothing-lost", random.float() * fault.forMs);
      case "reconfigure":
        return this.#world.operator.reconfigure(random);
      case "transfer":
        return this.#world.operator.transfer(random);
      default:
        return this.#strikeDisk(fault, target, random);
    }
  }

  #target(fault: Fault): SimulatedReplica | undefined {
    const leader = fault.leader || leadersOnly.includes(fault.kind) ? this.#world.leader() : undefined;
    if (leader !== undefined) return leader;
    const running = this.#world.replicas.filter((replica) => replica.isRunning);
    return running[Math.floor(fault.at * running.length)];
  }

  #others(than: SimulatedReplica): readonly NodeId[] {
    return this.#world.replicas.filter((replica) => replica !== than).map(({ id }) => id);
  }

  /** Calls `end` after `forMs`, or when everything is healed. */
  #last(forMs: number, end: () => void): void {
    const once = (): void => {
      if (this.#lasting.delete(once)) end();
    };
    this.#lasting.add(once);
    this.#world.clock.schedule(forMs, once);
  }

  #strikeProcess(fault: Fault, target: SimulatedReplica, random: SeededRandom): void {
    const { totals, clock } = this.#world;
    switch (fault.kind) {
      case "kill":
        totals.crashes += 1;
        return this.#crash(target, "nothing-lost", fault.forMs);
      case "power-cut":
        return this.#cutPower(target, fault.forMs, random);
      case "blackout":
        totals.blackouts += 1;
        for (const replica of this.#world.replicas) {
          if (replica.isUp)
            this.#crash(replica, random.chance(0.5) ? "random" : "unsynced-lost", random.float() * fault.forMs);
        }
        return;
      case "restart":
        totals.restarts += 1;
        void target.stop().then(() => clock.schedule(random.float() * fault.forMs, () => this.#revive(target)));
        return;
      case "bit-flip":
        if (!this.#mayDamage(target)) return;
        this.#crash(target, "nothing-lost", fault.forMs + 1);
        target.damage = "flipped";
        this.#world.operator.suspect(target);
        if (random.chance(0.15)) void this.#corruptRunFile(target, fault.forMs, random);
        else void this.#flipBits(target, random);
        return;
      default:
        if (!this.#mayDamage(target)) return;
        totals.wipes += 1;
        this.#crash(target, "unsynced-lost", fault.forMs);
        return target.wipe();
    }
  }

  #crash(target: SimulatedReplica, outcome: Parameters<SimulatedReplica["crash"]>[0], downMs: number): void {
    target.crash(outcome);
    this.#world.clock.schedule(downMs, () => this.#revive(target));
  }

  /** Until this time, a peer may report a replica as outdated that was cloned or has lost its run file. */
  #claimsDoneMs = 0;

  #suspendDamage(afterMs: number): void {
    const { setup, clock } = this.#world;
    this.#claimsDoneMs = clock.monotonicMs() + afterMs + claimWithin * setup.electionTimeoutMs;
  }

  #mayDamage(target: SimulatedReplica): boolean {
    const { operator, clock } = this.#world;
    return clock.monotonicMs() >= this.#claimsDoneMs && operator.mayDamage(target);
  }

  /** Starts a clone of a voter and forces elections while both run. */
  #copy(target: SimulatedReplica, forMs: number, random: SeededRandom): void {
    const { setup, clock, operator } = this.#world;
    if (!this.#mayDamage(target)) return;
    this.#suspendDamage(forMs);
    operator.suspect(target);
    this.#last(forMs, target.startCopy());
    this.#last(forMs, this.shortenReigns(0.6, setup.electionTimeoutMs));
    clock.schedule(random.float() * 0.3 * forMs, () => {
      const leader = this.#world.leader();
      if (leader !== undefined && leader !== target) this.#crash(leader, "nothing-lost", random.float() * forMs * 0.2);
    });
  }

  /** To tear a write, waits a bounded time for one to be in flight. */
  #cutPower(target: SimulatedReplica, downMs: number, random: SeededRandom): void {
    const { clock, totals } = this.#world;
    const outcome = random.chance(0.7) ? "random" : "unsynced-lost";
    const { life } = target;
    const strike = (): void => {
      if (this.#over || !target.isUp || target.life !== life) return;
      totals.powerCuts += 1;
      this.#crash(target, outcome, downMs);
    };
    const cancel = clock.schedule(700, strike);
    target.atNextSync(() => {
      cancel();
      strike();
    });
  }

  #revive(target: SimulatedReplica): void {
    if (!target.isUp) target.start();
  }

  /** The replica forgets its own starts and those of its peers. */
  async #corruptRunFile({ disk }: SimulatedReplica, downMs: number, random: SeededRandom): Promise<void> {
    this.#suspendDamage(downMs);
    if (!(await disk.list("wal")).includes("runs")) return;
    // A flip in the leading checksum has the same effect as one in the record.
    disk.corrupt("wal/runs", random.below(8), 1 << random.below(8));
    this.#world.totals.corruptRunFiles += 1;
  }

  /** Flips bits in the stored log. */
  async #flipBits(target: SimulatedReplica, random: SeededRandom): Promise<void> {
    const { disk } = target;
    const names = (await disk.list("wal")).filter((name) => name.endsWith(".wal"));
    if (names.length === 0) return;
    const flips = 1 + random.below(3);
    for (let flip = 0; flip < flips; flip += 1) {
      // Most live entries are in the newest segment.
      const path = `wal/${random.chance(0.7) ? names.at(-1) : random.pick(names)}`;
      const file = await disk.open(path);
      const bytes = await file.read(0, await file.size());
      await file.close();
      let end = bytes.length;
      while (end > 0 && bytes[end - 1] === 0) end -= 1;
      // In the last batch, corruption looks like a torn write.
      const reach = random.chance(0.4) ? Math.min(end, 200) : end;
      let offset = end - random.below(Math.max(1, reach));
      while (offset > 0 && bytes[offset] === 0) offset -= 1;
      if (offset < bytes.length) disk.corrupt(path, offset, 1 << random.below(8));
    }
    this.#world.totals.bitFlips += flips;
    this.#world.monitor.flipped(target.id);
  }

  #strikeNetwork(fault: Fault, target: SimulatedReplica, random: SeededRandom): void {
    const { network, totals, replicas } = this.#world;
    if (replicas.length < 2) return;
    switch (fault.kind) {
      case "partition": {
        const ids = random.shuffle(replicas.map(({ id }) => id));
        const size = 1 + random.below(ids.length - 1);
        totals.partitions += 1;
        network.partition(ids.slice(0, size), ids.slice(size));
        return this.#last(fault.forMs, () => network.heal());
      }
      case "outage":
        totals.outages += 1;
        for (const replica of replicas) network.partition([replica.id], this.#others(replica));
        return this.#last(fault.forMs, () => network.heal());
      case "one-way":
        totals.oneWayCuts += 1;
        return this.#cutOneWay(target, fault.forMs, random);
      case "weather":
        return this.#weather(fault.forMs, random);
      default:
        return this.#freeze(target, fault.forMs, random);
    }
  }

  /** Cuts a node's inbound or outbound traffic, or one direction of one link. */
  #cutOneWay(target: SimulatedReplica, forMs: number, random: SeededRandom): void {
    const { network } = this.#world;
    const others = this.#others(target);
    const affected = random.chance(0.6) ? others : [random.pick(others)];
    const deaf = random.chance(0.5);
    for (const other of affected) network.cut(deaf ? other : target.id, deaf ? target.id : other);
    this.#last(forMs, () => {
      for (const other of affected) network.heal(target.id, other);
    });
  }

  #weather(forMs: number, random: SeededRandom): void {
    const { network, totals, setup } = this.#world;
    const drop = random.float() * 0.3;
    const duplicate = random.float() * 0.2;
    const unordered = random.float() * 0.4;
    const mostMs = random.float() * setup.electionTimeoutMs * random.pick([0.1, 0.5, 2]);
    network.shape((frame: FramePassport): FrameVerdict => {
      const delayMs = random.float() * mostMs;
      totals.delayedMessages += 1;
      if (random.chance(drop)) {
        totals.droppedMessages += 1;
        return { drop: true };
      }
      const isMessage = frame.kind === "message";
      const copies = isMessage && random.chance(duplicate) ? 2 : 1;
      if (copies > 1) totals.duplicatedMessages += 1;
      const overtakes = isMessage && random.chance(unordered);
      if (overtakes) totals.reorderedMessages += 1;
      return { delayMs, copies, unordered: overtakes || copies > 1 };
    });
    this.#last(forMs, () => network.shape(undefined));
  }

  /**
   * Isolates and pauses the leader or its disk while clients write elsewhere. Clients query it as soon as it resumes,
   * before it hears from peers.
   */
  #freeze(target: SimulatedReplica, forMs: number, random: SeededRandom): void {
    const { network, totals, clock, clients, setup } = this.#world;
    const { life } = target;
    const T = setup.electionTimeoutMs;
    network.partition([target.id], this.#others(target));
    const silentMs = forMs + (0.5 + random.float()) * T;
    const ways = setup.leaseReads
      ? (["suspend", "suspend", "stall", "hang"] as const)
      : (["stall", "stall", "hang"] as const);
    const rush = (atMs: number, count: number): void => {
      clock.schedule(atMs, () => {
        if (target.isRunning && target.life === life) clients.rush(target, random, count);
      });
    };
    switch (random.pick(ways)) {
      case "suspend":
        totals.suspends += 1;
        life.host.suspend(forMs);
        break;
      case "stall":
        life.host.stall(forMs);
        break;
      case "hang":
        totals.hungLeaders += 1;
        // Its last entries become durable only after other replicas have overwritten them.
        for (const share of [0.01, 0.1, 0.3]) this.#press(target, share * T, random);
        this.#last(silentMs + (0.5 + random.float()) * T, target.hang());
    }
    totals.frozenLeaders += 1;
    for (const share of [0.7, 0.85, 0.97]) this.#press(undefined, share * forMs, random);
    for (const share of [0.001, 0.1, 0.4, 0.9]) rush(forMs + share * T, 4);
    this.#last(silentMs, () => {
      for (const other of this.#others(target)) network.heal(target.id, other);
    });
  }

  /** Writes through `target`, or through the current leader. */
  #press(target: SimulatedReplica | undefined, afterMs: number, random: SeededRandom): void {
    const { clock, clients } = this.#world;
    clock.schedule(afterMs, () => {
      const through = target ?? this.#world.leader();
      if (!this.#over && through?.isRunning === true) clients.write(through, random);
    });
  }

  /** Kills the leader as it acknowledges a write, so that only the client knows of the commit. */
  #lastWord(target: SimulatedReplica, downMs: number, random: SeededRandom): void {
    const { life } = target;
    this.#world.clients.write(target, random, () => {
      if (!target.isUp || target.life !== life || !target.leads) return;
      this.#world.totals.lastWords += 1;
      this.#crash(target, "nothing-lost", downMs);
    });
  }

  /** Kills and restarts each new leader until the returned function is called. */
  shortenReigns(share: number, downMs: number): () => void {
    const reigns = { share, downMs };
    this.#reigns = reigns;
    return () => {
      if (this.#reigns === reigns) this.#reigns = undefined;
    };
  }

  /** Called in the step in which `replica` wins an election, before any peer learns of it. */
  elected(replica: SimulatedReplica): void {
    const { random: all, clock, clients, operator, setup, totals } = this.#world;
    this.#elections += 1;
    const random = all.fork(`election-${this.#elections}`);
    if (this.#reigns !== undefined && random.chance(this.#reigns.share)) {
      totals.shortReigns += 1;
      return this.#crash(replica, "unsynced-lost", random.float() * this.#reigns.downMs);
    }
    if (this.#over) return;
    const { life } = replica;
    const soon = (act: () => void): void => {
      clock.schedule(0, () => {
        if (replica.isRunning && replica.life === life) act();
      });
    };
    if (setup.eagerReaders) soon(() => clients.rush(replica, random, 4));
    if (setup.hastyOperator && random.chance(0.5)) soon(() => operator.reconfigure(random));
  }

  #strikeDisk(fault: Fault, target: SimulatedReplica, random: SeededRandom): void {
    const { totals, setup, replicas } = this.#world;
    const { disk } = target;
    switch (fault.kind) {
      case "failing-sync":
        totals.syncFailures += 1;
        return disk.failSyncs(1);
      case "failing-write":
        return this.#failWrite(target, fault.forMs);
      case "full-disk":
        disk.setCapacity(noRoom);
        return this.#last(fault.forMs, () => disk.setCapacity(plentyOfRoom));
      case "hanging-disk":
        totals.hungDisks += 1;
        return this.#last(fault.forMs, target.hang());
      case "slow-disks": {
        totals.allDisksSlow += 1;
        const slowMs = (1 + random.float() * 7) * setup.electionTimeoutMs;
        for (const replica of replicas) replica.slowDown(slowMs);
        return this.#last(fault.forMs, () => replicas.forEach((replica) => replica.slowDown(0)));
      }
      default:
        totals.slowDisks += 1;
        target.slowDown(random.float() * setup.electionTimeoutMs * 2);
        return this.#last(fault.forMs, () => target.slowDown(0));
    }
  }

  /** A failed write leaves partial data, which counts as damage. */
  #failWrite(target: SimulatedReplica, forMs: number): void {
    const { monitor, totals } = this.#world;
    if (!this.#mayDamage(target)) return;
    totals.writeFailures += 1;
    target.damage = "flipped";
    monitor.flipped(target.id);
    const { disk } = target;
    disk.failWrites(1);
    target.isAwaitingFailure = true;
    this.#last(forMs, () => {
      disk.failWrites(0);
      target.isAwaitingFailure = false;
      target.settleDamage();
    });
  }

  /** Reverts all faults and stops injecting new ones. */
  end(): void {
    this.#over = true;
    for (const once of this.#lasting) once();
    this.#world.network.heal();
    this.#world.network.shape(undefined);
    for (const replica of this.#world.replicas) replica.disk.failSyncs(0);
  }
}
