import { isFabricError, type Logger, parseNodeId } from "@revoada/fabric";
import { type SeededRandom, virtualClock, type VirtualClock } from "@revoada/fabric/memory";
import { privateCatalog } from "@revoada/fabric/objects";
import { foundWorkloads } from "@revoada/workload";
import { sessionTtlMs, workloadKeys } from "@revoada/workload/internal/objects";
import { failingOnDefects } from "../defects.ts";
import { Trace } from "../trace.ts";
import { InvariantViolation } from "../violation.ts";
import { type DaemonParts, type DaemonVolumes, Machine, type MachineSpec } from "./machine.ts";
import { MachineClock } from "./machine-clock.ts";
import { Monitor } from "./monitor.ts";
import { Network } from "./network.ts";
import { NodeCatalog } from "./node-catalog.ts";
import { Operator } from "./operator.ts";
import { SharedLog } from "./shared-log.ts";
import { watchForStorms } from "./storm-watch.ts";
import type { WorkloadTotals } from "./totals.ts";

const electionMs = 500;
/** The retry limit of operator actions. */
const maxTries = 20;
const waitMs = 500;
const maxWaits = 200;
/** The partition of removed machines. */
const outcastSide = 99;
/** The time allowed for recovery after all faults are healed. Singletons may wait two minutes after a restore. */
const recoveryMs = 150_000;
const longestFaultMs = 30_000;

export interface WorldOptions {
  readonly random: SeededRandom;
  readonly totals: WorkloadTotals;
  readonly directory: string;
  /** One master founds the cluster, and the other machines join later as workers. */
  readonly startsAlone?: boolean;
  /** Pods are also preempted, and evicted for lack of memory. */
  readonly hasPressure?: boolean;
  /** Every singleton is paused for at most this time, instead of stopped. */
  readonly pauseLimitMs?: number | undefined;
  /** Default: three to five equal machines, of which three are masters. */
  readonly machines?: readonly MachineSpec[];
  readonly logger?: Logger;
}

function equalMachines(count: number, masters: number): readonly MachineSpec[] {
  return Array.from({ length: count }, (_, index) => ({
    name: `node-${index + 1}`,
    zone: "a",
    isMaster: index < masters,
    memoryGiB: 8,
  }));
}

/** The simulated cluster. */
export class WorkloadWorld {
  readonly time: VirtualClock = virtualClock();
  readonly trace: Trace = new Trace();
  readonly random: SeededRandom;
  readonly totals: WorkloadTotals;
  readonly network: Network;
  readonly log: SharedLog;
  readonly operator: Operator;
  readonly hasPressure: boolean;
  readonly monitor: Monitor;
  readonly #machines = new Map<string, Machine>();
  readonly #removed = new Set<string>();
  readonly #unjoined: Set<string>;
  readonly #mistaken = new Set<string>();
  /** True after fault injection has ended. */
  isCalm = false;
  /** Whether a leader that is cut from a machine hands over to a master that is not. A real one cannot always. */
  movesLeader = true;
  /** Set it before the machines boot. */
  startVolumes: ((parts: DaemonParts) => DaemonVolumes) | undefined;
  onRestore: (() => void) | undefined;
  #backup: readonly Uint8Array[] | undefined;

  constructor(options: WorldOptions) {
    const { random, totals, directory, startsAlone = false, hasPressure = false, logger } = options;
    this.hasPressure = hasPressure;
    this.random = random;
    this.totals = totals;
    const specs = options.machines ?? equalMachines(3 + random.below(3), startsAlone ? 1 : 3);
    const names = specs.map(({ name }) => name);
    const masters = specs.filter(({ isMaster }) => isMaster).map(({ name }) => name);
    this.#unjoined = new Set(startsAlone ? names.slice(1) : []);
    this.network = new Network(masters, random.fork("network"));
    this.log = new SharedLog(this.network, this.time);
    const { time, trace, network, log } = this;
    const machine = (name: string): Machine => this.machine(name);
    const nowMs = (): number => time.monotonicMs();
    this.monitor = new Monitor({ trace, totals, nowMs, isFrozen: (name) => machine(name).isFrozen });
    const peers = {
      names: () => this.members.map(({ name }) => name),
      idOf: (name: string) => machine(name).id,
      zoneOf: (name: string) => machine(name).spec.zone,
      isResponsive: (name: string) => machine(name).isResponsive,
      isClosed: (name: string) => machine(name).isOn && !machine(name).hasDaemon,
      witness: (name: string) => machine(name).witness,
      startFault: (name: string) => machine(name).startFault,
      memoryPressure: (name: string) => machine(name).memoryPressure,
      isMistaken: (name: string) => this.#mistaken.has(name),
    };
    const isCalm = (): boolean => this.isCalm;
    const shared = {
      time,
      network,
      log,
      peers,
      monitor: this.monitor,
      totals,
      random,
      directory,
      isCalm,
      hasPressure,
      volumes: () => this.startVolumes,
    };
    const dependencies = { ...shared, logger: failingOnDefects((...fault) => this.monitor.fail(...fault), logger) };
    for (const [index, spec] of specs.entries()) {
      const id = parseNodeId((index + 1).toString(16).padStart(64, "0"));
      this.#machines.set(spec.name, new Machine({ ...spec, pauseLimitMs: options.pauseLimitMs }, id, dependencies));
    }
    const clock = new MachineClock(time.host("operator"), 1);
    this.operator = new Operator(new NodeCatalog("operator", clock, log, network), random.fork("operator"));
  }

  machine(name: string): Machine {
    return this.#machines.get(name) as Machine;
  }

  /** Machines that belong to the cluster. */
  get members(): readonly Machine[] {
    return [...this.#machines.values()].filter(({ name }) => !this.#removed.has(name) && !this.#unjoined.has(name));
  }

  note(machine: string, event: string): void {
    this.trace.record(this.time.monotonicMs(), machine, event);
  }

  /** Boots all machines. */
  async boot(): Promise<void> {
    for (const machine of this.members) machine.boot();
    this.#holdElections();
    void watchForStorms(this.log, () => this.time.monotonicMs(), this.monitor).catch(() => undefined);
    await this.do(() => foundWorkloads(privateCatalog(this.operator.catalog, workloadKeys)));
  }

  /** Boots all machines and applies the workloads. */
  async found(): Promise<void> {
    await this.boot();
    await this.do(() => this.operator.apply());
    await this.#relabel();
  }

  #relabel(): Promise<void> {
    return this.do(() => this.operator.relabel(this.members.map(({ name }) => name)));
  }

  /** Lets another machine join. Returns false if none is left. */
  join(): boolean {
    const [name] = this.#unjoined;
    if (name === undefined) return false;
    this.#unjoined.delete(name);
    this.machine(name).boot();
    return true;
  }

  /** True if a machine runs a pod that may outlast its session. */
  mayRunPatientPods(machine: string): boolean {
    return this.monitor.pods([machine]).some((pod) => /^(fixed|store|patient|vault)-/.test(pod));
  }

  /** From now on, a program that starts or ends is a violation. */
  expectNoRestarts(): void {
    this.monitor.isSteady = true;
  }

  /** Advances virtual time. Throws on the first violation. */
  async pass(durationMs: number): Promise<void> {
    try {
      await this.time.runUntil(() => this.monitor.violation !== undefined, { withinMs: durationMs });
    } catch (error) {
      if (!isFabricError(error, "CLOCK_CONDITION_NOT_MET")) throw error;
    }
    if (this.monitor.violation !== undefined) throw this.monitor.violation;
  }

  /** Runs an operator action with retries. */
  async do(act: () => Promise<unknown>): Promise<void> {
    const attempt = { isOver: false };
    const work = async (): Promise<void> => {
      for (let tries = 0; tries < maxTries; tries += 1) {
        try {
          await act();
          return;
        } catch (error) {
          this.note("operator", `is refused: ${String(error)}`);
        }
      }
    };
    void work().then(() => (attempt.isOver = true));
    for (let waits = 0; !attempt.isOver && waits < maxWaits; waits += 1) await this.pass(waitMs);
  }

  /** Elects another leader if possible. */
  elect(mayLead: (name: string) => boolean = () => true): void {
    const candidates = this.network.masters
      .map((name) => this.machine(name))
      .filter(({ name, isResponsive }) => isResponsive && this.network.hasMajority(name));
    const leaders = candidates.filter(({ name }) => mayLead(name)).flatMap(({ leader }) => leader ?? []);
    const others = leaders.filter(({ name }) => name !== this.log.leader?.name);
    if (leaders.length === 0) return;
    const leader = this.random.pick(others.length === 0 ? leaders : others);
    this.note(leader.name, "leads");
    this.totals.elections += 1;
    this.log.elect(leader);
  }

  #holdElections(): void {
    const { leader } = this.log;
    const isLeading =
      leader !== undefined && this.network.hasMajority(leader.name) && this.machine(leader.name).isResponsive;
    const reachesAll = (master: string): boolean =>
      !this.members.some(({ name }) => this.network.isPathCut(master, name));
    if (!isLeading) this.elect();
    else if (this.movesLeader && !reachesAll(leader.name)) this.elect(reachesAll);
    this.log.spread((name) => this.machine(name).isResponsive);
    this.time.schedule(electionMs + this.random.below(electionMs), () => this.#holdElections());
  }

  /** Makes all nodes consider a live machine dead. */
  mistake(name: string, durationMs: number): void {
    this.#mistaken.add(name);
    this.time.schedule(durationMs, () => this.#mistaken.delete(name));
  }

  /** Removes a machine from the cluster without stopping it. */
  remove(name: string): void {
    this.#removed.add(name);
    this.network.cut([name], outcastSide);
  }

  async backUp(): Promise<void> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.log.reader.snapshot()) chunks.push(chunk);
    this.#backup = chunks;
  }

  /** Restores a backup of the catalog. */
  async restore(): Promise<void> {
    this.onRestore?.();
    const backup = this.#backup ?? [];
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield* backup;
    }
    await this.log.leader?.front.restore(chunks());
  }

  /** Heals all faults and checks that exactly the wanted pods run and stay running. */
  async heal(): Promise<void> {
    this.note("world", "is mended");
    const names = this.members.map(({ name }) => name);
    this.network.cut(names, 0);
    for (const name of names) this.network.setSlow(name, false);
    this.isCalm = true;
    this.#switchOn();
    await this.do(() => this.operator.apply());
    if (this.hasPressure) await this.do(() => this.operator.withdrawPreemptor());
    // The last faults may still stop pods, at the end of a grace period or of a session.
    await this.pass(sessionTtlMs);
    // The node with the label or the volume may have been removed, or the labels restored.
    await this.pass(longestFaultMs);
    await this.#relabel();
    if (this.#removed.size > 0) await this.do(() => this.operator.deleteClaim());
    const untilMs = this.time.monotonicMs() + recoveryMs;
    while (!this.#isWhole() && this.time.monotonicMs() < untilMs) {
      await this.pass(500);
      this.#switchOn();
    }
    if (!this.#isWhole()) throw await this.#setupError("did not recover");
    await this.pass(20_000);
    if (!this.#isWhole()) throw await this.#setupError("did not stay healthy");
  }

  /** Also restarts machines that were shutting down when the faults were healed. */
  #switchOn(): void {
    for (const machine of this.members) {
      if (!machine.isOn) machine.boot();
      else if (!machine.hasDaemon) machine.startDaemon();
    }
  }

  /** True if a machine runs a pod of this name. */
  runs(pod: string, machine: string): boolean {
    return this.monitor.pods([machine]).includes(pod);
  }

  get #running(): readonly string[] {
    return this.monitor.pods(this.members.map(({ name }) => name));
  }

  #isWhole(): boolean {
    const { db, ...others } = this.operator.wanted;
    if (this.members.some(({ isResponsive }) => !isResponsive)) return false;
    const pods = this.#running;
    const count = (prefix: string): number => pods.filter((name) => name.startsWith(prefix)).length;
    const named = Array.from({ length: db }, (_, ordinal) => `db-${ordinal}`);
    return (
      count("db-") === db &&
      named.every((name) => pods.includes(name)) &&
      Object.entries(others).every(([name, wanted]) => count(`${name}-`) === wanted)
    );
  }

  async #setupError(what: string): Promise<InvariantViolation> {
    let pods: readonly string[] = [];
    await this.do(async () => (pods = await this.operator.describe()));
    const wanted = JSON.stringify(this.operator.wanted);
    const running = this.#running.join(", ");
    return new InvariantViolation("runs-again", `${what}: wanted ${wanted}, running ${running}; ${pods.join(" | ")}`);
  }
}
