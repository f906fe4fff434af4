import { InvariantViolation } from "../violation.ts";
import { cutPath, injectFault } from "../workloads/chaos.ts";
import type { Machine } from "../workloads/machine.ts";
import type { WorkloadWorld } from "../workloads/world.ts";
import type { Content } from "./history.ts";
import { cutAlone, interruptSession } from "./interruptions.ts";
import { VolumeOperator } from "./operator.ts";
import { Points } from "./points.ts";
import { cutPower, fallBehind } from "./power-cut.ts";
import { type Command, Rollbacks } from "./rollbacks.ts";
import { Storage, writerPod } from "./storage.ts";

const recoveryMs = 60_000;
const failoverMs = 30_000;
/** A standby is replaced two minutes after its loss. */
const replacementMs = 180_000;
/** After a power cut of all machines, the primary has this long to return. */
const primaryWaitMs = 180_000;
/** Controllers wait this much longer for a crashed daemon than for a dead machine. */
const daemonWaitMs = 20_000;
const resumeMs = 10_000;
/** For a node to notice that it is back, and to read its pods. */
const killMs = 4_000;
/** For two checks of the leader, and a copy. */
const settleMs = 30_000;
/** Of a command that is refused while machines boot or a standby takes over. */
const maxAttempts = 12;

/** A standby volume in the world of the workload simulation. */
export class Scenario {
  readonly storage: Storage;
  readonly points: Points;
  readonly totals = {
    crashedRollbacks: 0,
    fullStandbys: 0,
    cutPrimaries: 0,
    blackoutsProven: 0,
    blackoutsUnproven: 0,
    jobsRepeated: 0,
    ranOn: 0,
    abandoned: 0,
  };
  readonly #world: WorkloadWorld;
  readonly #operator: VolumeOperator;
  readonly #rollbacks: Rollbacks;

  constructor(world: WorkloadWorld) {
    this.#world = world;
    this.#operator = new VolumeOperator(world);
    this.storage = new Storage(world);
    this.#rollbacks = new Rollbacks(world, this.storage);
    this.points = new Points(world, this.storage);
    this.storage.onRecord = (record) => this.points.observe(record);
    world.startVolumes = (parts) => this.storage.start(parts);
    world.onRestore = () => (this.storage.history.isExcused = true);
  }

  async run(chaosMs: number): Promise<void> {
    await this.#world.found();
    await this.#operator.apply();
    await this.#injectFaults(chaosMs);
    await this.#heal();
    await this.#requireHistory();
    for (let round = 0; round < 2; round += 1) await this.#crashRollback();
    await this.#interruptWriter();
    await this.#cutWriter();
    await this.#moveToNewMachine();
    const ending = this.#world.random.pick(["loss", "cut", "full", "blackout", "blackout"] as const);
    if (ending === "full") await this.#fillStandbys();
    await (ending === "blackout" ? this.#losePrimaryInBlackout() : this.#losePrimary(ending === "cut"));
    await this.#requireHistory();
    await this.#finish(this.#rollbacks.order());
  }

  get #writer(): Machine | undefined {
    return this.#world.members.find(({ name }) => this.#world.runs(writerPod, name));
  }

  /** Half of the faults hit the writer's machine, and many outlast a session. */
  async #injectFaults(durationMs: number): Promise<void> {
    const world = this.#world;
    const { random, time } = world;
    await world.pass(random.below(10_000));
    await world.backUp();
    for (const endMs = time.monotonicMs() + durationMs; time.monotonicMs() < endMs;) {
      await world.pass(200 + random.below(random.pick([500, 6_000, 25_000])));
      if (random.chance(0.1)) world.elect();
      if (random.chance(this.storage.links.blocksCopies ? 0.25 : 0.08))
        this.storage.links.blocksCopies = !this.storage.links.blocksCopies;
      if (random.chance(0.15)) await this.#operator.move(random.pick(world.members).name);
      if (random.chance(0.1)) await this.#operator.deleteWriter({ withClaim: false });
      this.#rollbacks.mayStart(random.pick(world.members));
      if (random.chance(0.05)) await this.#operator.dropHistory();
      if (random.chance(0.03)) await this.#restartAll();
      if (random.chance(0.15)) await this.#operator.setMaxLoss();
      if (random.chance(0.3) && (await this.#operator.record())?.outage !== undefined) await this.#acceptLoss();
      const machine = (random.chance(0.5) ? this.#writer : undefined) ?? random.pick(world.members);
      await injectFault(world, machine, random.below(random.pick([8_000, 30_000, 30_000])));
    }
  }

  /** The program must run again by itself, before or after the rollback. The same order then finishes it. */
  async #crashRollback(): Promise<void> {
    const world = this.#world;
    const { random, members } = world;
    const runs = (): boolean => this.#writer !== undefined;
    await this.#complete("no point was taken", (caller) => this.#rollbacks.take(caller));
    await world.pass(1 + random.below(8_000));
    await this.#require("runs-again", "the writer does not run", runs, recoveryMs);
    const order = this.#rollbacks.order();
    const { rollbacks } = this.storage.history;
    const crash = this.#rollbacks.crash(order, this.#writer as Machine);
    await this.#require("rolls-back", "a rollback is stuck", () => crash.outcome !== undefined, recoveryMs);
    this.totals.crashedRollbacks += 1;
    await world.pass(1 + random.below(random.pick([3_000, 60_000])));
    for (const machine of members) {
      if (!machine.isOn) machine.boot();
      else if (!machine.hasDaemon) machine.startDaemon();
    }
    if (random.chance(0.5)) await this.#require("runs-again", "a rollback has left the writer down", runs, recoveryMs);
    await this.#finish(order, rollbacks);
    await this.#requireCopies(replacementMs);
  }

  /** Repeats an order until it has succeeded. It must have been committed once since there were `before` rollbacks. */
  async #finish(order: (caller: Machine) => Command, before = this.storage.history.rollbacks): Promise<void> {
    const { history } = this.storage;
    await this.#complete("a rollback does not finish", order);
    const { latest } = history;
    await this.#require("runs-again", "no write follows a rollback", () => history.latest > latest, recoveryMs);
    await this.#require("rolls-back", "an order was not committed once", () => history.rollbacks === before + 1, 0);
  }

  async #complete(failure: string, start: (caller: Machine) => Command): Promise<void> {
    const world = this.#world;
    let command: Command = {};
    for (let attempt = 0; attempt < maxAttempts && command.outcome !== "done"; attempt += 1) {
      if (attempt > 0) await world.pass(5_000);
      const started = start(world.random.pick(world.members.filter(({ hasDaemon }) => hasDaemon)));
      await this.#require("rolls-back", failure, () => started.outcome !== undefined, 2 * recoveryMs);
      command = started;
    }
    await this.#require("rolls-back", failure, () => command.outcome === "done", 0);
  }

  /** The target takes over as soon as it has the last changes, so it must get the history from the source. */
  async #moveToNewMachine(): Promise<void> {
    const world = this.#world;
    const { primary, standbys = [] } = (await this.#operator.record()) ?? {};
    const target = world.members.find(({ name }) => name !== primary && standbys.every(({ node }) => node !== name));
    if (target === undefined || world.random.chance(0.5)) return;
    await this.#complete("no point was taken", (caller) => this.#rollbacks.take(caller));
    await world.pass(10_000);
    await this.#operator.move(target.name);
    await world.pass(settleMs);
    await this.#require("runs-again", "the writer does not run", () => this.#writer !== undefined, recoveryMs);
    await this.#requireHistory();
    await this.#requireCopies(replacementMs);
  }

  async #requireHistory(): Promise<void> {
    const world = this.#world;
    let fault: string | undefined;
    for (let waitedMs = 0; waitedMs < recoveryMs; waitedMs += 1_000) {
      const record = await this.#operator.record();
      fault = record === undefined ? "no pod has the volume" : this.points.faultOf(record);
      if (fault === undefined) return;
      await world.pass(1_000);
    }
    await this.#require("history", fault ?? "", () => false, 0);
  }

  /** The same process runs on: after a pause, or without `maxLoss` all the time. */
  async #interruptWriter(): Promise<void> {
    const world = this.#world;
    await this.#require("runs-again", "the writer does not run", () => this.#writer !== undefined, recoveryMs);
    const machine = this.#writer as Machine;
    world.monitor.steadyPod = writerPod;
    if (world.random.chance(0.5)) await this.#operator.setMaxLoss();
    await world.pass(5_000);
    const { maxLossMs } = this.#operator;
    const { resumed } = world.totals;
    if (maxLossMs > 0) world.monitor.steadyPod = undefined;
    await interruptSession(world, machine, maxLossMs);
    if (maxLossMs > 0) await this.#requireResumed(machine, resumed);
    else this.totals.ranOn += 1;
    await world.pass(settleMs);
    world.monitor.steadyPod = undefined;
    await this.#requireCopies(replacementMs);
  }

  #requireResumed(machine: Machine, before: number): Promise<void> {
    const hasResumed = (): boolean => this.#world.totals.resumed > before && this.#writer === machine;
    return this.#require("resumes", "the writer was not resumed", hasResumed, resumeMs);
  }

  /** Cuts the writer's machine off while no failover is allowed. */
  async #cutWriter(): Promise<void> {
    const world = this.#world;
    const machine = this.#writer as Machine;
    const { maxLossMs } = this.#operator;
    if (maxLossMs > 0 && world.random.chance(0.5)) return;
    if (maxLossMs === 0) await this.#abandonWriter(machine);
    else {
      const { resumed } = world.totals;
      this.storage.links.blocksCopies = true;
      await world.pass(maxLossMs + 5_000);
      cutAlone({ world, machine, durationMs: failoverMs });
      await world.pass(failoverMs);
      this.storage.links.blocksCopies = false;
      await this.#requireResumed(machine, resumed);
    }
    await world.pass(settleMs);
    await this.#requireCopies(replacementMs);
  }

  /** A `maxLoss` of which the machine has not heard allows nothing. Consent does, although the writer runs on. */
  async #abandonWriter(machine: Machine): Promise<void> {
    const world = this.#world;
    const { setAside } = this.storage;
    world.monitor.steadyPod = writerPod;
    world.network.cut([machine.name], 1);
    await world.pass(world.random.below(failoverMs));
    await this.#operator.setMaxLoss(120_000);
    await world.pass(failoverMs);
    if (world.random.chance(0.5)) await this.#operator.setMaxLoss(0);
    if (world.random.chance(0.3)) await this.#operator.deleteWriter({ withClaim: false });
    world.monitor.steadyPod = undefined;
    await this.#acceptLoss();
    await this.#require(
      "fails-over",
      "consent was not enough",
      () => ![undefined, machine].includes(this.#writer),
      failoverMs,
    );
    await world.pass(1 + world.random.below(10_000));
    world.network.cut([machine.name], 0);
    await this.#require("killed", "the former writer runs on", () => world.monitor.supersededOn().length === 0, killMs);
    await this.#require(
      "set-aside",
      "its writes were not set aside",
      () => this.storage.setAside > setAside,
      recoveryMs,
    );
    this.totals.abandoned += 1;
  }

  /** The consent counts until the record is known to be without it. */
  async #acceptLoss(): Promise<void> {
    this.#world.note("operator", "accepts the loss");
    this.storage.hasConsent = true;
    await this.#operator.acceptLoss();
    await this.#world.pass(2_000);
    this.storage.hasConsent = !(await this.#operator.withdrawConsent());
  }

  async #restartAll(): Promise<void> {
    const world = this.#world;
    await cutPower(world, world.members);
    for (const machine of world.members) {
      await world.pass(1 + world.random.below(8_000));
      if (!machine.isOn) machine.boot();
    }
  }

  /** One machine keeps its room. In half of the runs, the leader gets no time to react. */
  async #fillStandbys(): Promise<void> {
    const world = this.#world;
    const standbys = async (): Promise<readonly string[]> =>
      (await this.#operator.record())?.standbys.flatMap(({ node, snapshot }) => (snapshot ? [node] : [])) ?? [];
    const full = (await standbys()).slice(0, world.members.length - 2);
    for (const name of full) await this.#operator.fill(name);
    this.totals.fullStandbys += full.length;
    if (world.random.chance(0.5)) return;
    await world.pass(settleMs);
    const hasRoom = (await standbys()).some((name) => !full.includes(name));
    await this.#require("usable-copy", "the writer fits on no standby", () => hasRoom, 0);
  }

  /** All machines lose power, and the primary stays off. */
  async #losePrimaryInBlackout(): Promise<void> {
    const world = this.#world;
    const runs = (): boolean => this.#writer !== undefined;
    await world.pass(settleMs);
    await this.#require("runs-again", "the writer does not run", runs, 0);
    const primary = this.#writer as Machine;
    const isBehind = world.random.chance(0.7);
    if (isBehind) await fallBehind(world, this.storage.links, primary);
    // A copy that has arrived and is not recorded yet has no bound.
    this.storage.links.blocksCopies = true;
    if (!isBehind) await world.pass(2_000);
    await cutPower(world, world.members);
    this.storage.links.blocksCopies = false;
    await world.pass(1 + world.random.below(300_000));
    for (const machine of world.members) if (machine !== primary) machine.boot();
    if (!isBehind && this.#operator.maxLossMs >= 60_000) {
      const isEarly = await this.#until(runs, 0.95 * primaryWaitMs);
      await this.#require("waits-for-primary", "a standby took over too early", () => !isEarly, 0);
      await this.#require("fails-over", "no standby took over after the power cut", runs, recoveryMs);
    }
    if (await this.#until(runs, primaryWaitMs + recoveryMs)) this.totals.blackoutsProven += 1;
    else {
      this.totals.blackoutsUnproven += 1;
      primary.boot();
      await this.#require("runs-again", "the writer does not run on its primary", runs, recoveryMs);
    }
    await world.pass(1_000);
  }

  /** An operator is needed only after a restore, or if a machine was removed. */
  async #heal(): Promise<void> {
    const world = this.#world;
    const runs = (): boolean => this.#writer !== undefined;
    this.storage.links.blocksCopies = false;
    await world.heal();
    await this.#operator.cancelMove();
    this.storage.hasConsent = !(await this.#operator.withdrawConsent());
    const mayNeedOperator = world.totals.removals > 0 || this.storage.history.isExcused;
    if (mayNeedOperator && !(await this.#until(runs, recoveryMs))) {
      this.storage.history.isExcused = true;
      await this.#acceptLoss();
      this.storage.mayDelete = world.totals.removals > 0 && !(await this.#until(runs, recoveryMs));
      if (this.storage.mayDelete) await this.#operator.deleteWriter({ withClaim: true });
    }
    await this.#require("runs-again", "the writer does not run", runs, recoveryMs);
    // A restore or a new claim may have brought back another.
    await this.#operator.setMaxLoss(this.#operator.maxLossMs);
    await world.pass(10_000);
    await this.#requireCopies(replacementMs);
    this.storage.history.isExcused = false;
    if (world.totals.removals > 0) this.points.forgetPromises();
  }

  /** A primary that is only cut from the leader stays alive in gossip. */
  async #losePrimary(isCut: boolean): Promise<void> {
    const world = this.#world;
    const primary = this.#writer;
    world.note("world", `loses the primary for good${isCut ? ", by a cut from the leader" : ""}`);
    const isDaemonOnly = !isCut && world.random.chance(0.3);
    const migrated = isCut ? undefined : await this.#migrate();
    if (isCut && primary !== undefined) await this.#cutFromLeader(primary);
    else if (isDaemonOnly) primary?.killDaemon();
    else primary?.powerOff();
    this.storage.links.blocksCopies = false;
    if (isDaemonOnly) await world.pass(daemonWaitMs);
    if (this.#operator.maxLossMs === 0) {
      await world.pass(failoverMs);
      await this.#acceptLoss();
    }
    await this.#require(
      "fails-over",
      "no standby took over",
      () => ![undefined, primary].includes(this.#writer),
      failoverMs,
    );
    await world.pass(1_000);
    if (isCut) primary?.powerOff();
    // It finds a writer that was replaced.
    if (isDaemonOnly) primary?.startDaemon();
    await this.#requireCopies(settleMs);
    if (migrated !== undefined) await this.#checkMigration(migrated);
  }

  /** Ends a Job just before the loss, in half of the runs with no copy to follow. Resolves with the last write before it. */
  async #migrate(): Promise<Content> {
    const { history, links } = this.storage;
    const { random } = this.#world;
    const content = history.latest;
    links.blocksCopies = random.chance(0.5);
    await this.#operator.migrate();
    await this.#world.pass(random.below(2_000));
    return content;
  }

  async #checkMigration(content: Content): Promise<void> {
    const { history } = this.storage;
    await this.#world.pass(recoveryMs);
    const { isComplete, wasRepeated } = await this.#operator.migration();
    const isKept = history.includes(history.latest, content);
    this.totals.jobsRepeated += Number(wasRepeated);
    await this.#require("job-writes", "the Job does not complete", () => isComplete, 0);
    await this.#require("job-writes", "the Job is complete, and its writes are lost", () => isKept || wasRepeated, 0);
  }

  async #cutFromLeader({ name }: Machine): Promise<void> {
    const world = this.#world;
    if (world.log.leader?.name === name) world.elect();
    await world.pass(settleMs);
    world.movesLeader = false;
    cutPath(world, name, world.log.leader?.name ?? "");
    this.totals.cutPrimaries += 1;
  }

  #requireCopies(withinMs: number): Promise<void> {
    const { latest } = this.storage.history;
    const machines = this.#world.members.filter(({ isOn }) => isOn);
    const wanted = Math.min(1 + this.#operator.copies, machines.length);
    const isCopied = (): boolean => machines.filter(({ name }) => this.storage.has(name, latest)).length >= wanted;
    return this.#require("copies", `write ${latest} is not on ${wanted} machines`, isCopied, withinMs);
  }

  async #until(condition: () => boolean, withinMs: number): Promise<boolean> {
    for (let waitedMs = 0; !condition() && waitedMs < withinMs; waitedMs += 500) await this.#world.pass(500);
    return condition();
  }

  async #require(invariant: string, failure: string, condition: () => boolean, withinMs: number): Promise<void> {
    if (await this.#until(condition, withinMs)) return;
    throw new InvariantViolation(invariant, `${failure}: ${await this.#operator.describe()}`);
  }
}
