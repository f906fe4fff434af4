import { type Logger, type NodeId, noLeases, type ObjectCatalog, silentLogger } from "@revoada/fabric";
import { sessionTimings, type VirtualHost } from "@revoada/fabric/internal";
import { jsonObjectCodec, type SeededRandom, type VirtualClock } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog } from "@revoada/fabric/objects";
import type { WitnessAnswer } from "@revoada/utils/runtime";
import { WitnessedNodes, workloadDuty } from "@revoada/workload";
import { nodeAgent, type NodeAgent, type NodeAgentOptions } from "@revoada/workload/agent";
import { workloadKeys } from "@revoada/workload/internal/objects";
import type { StartRun } from "@revoada/workload/internal/testing";
import { holdDuty } from "./duty-holder.ts";
import { LocalRuntime, type RuntimeSpec } from "./local-runtime.ts";
import { MachineClock } from "./machine-clock.ts";
import type { Monitor } from "./monitor.ts";
import type { Network } from "./network.ts";
import { NodeCatalog } from "./node-catalog.ts";
import { NodeWatch, type Peers } from "./node-watch.ts";
import type { Leader, SharedLog } from "./shared-log.ts";
import type { ExitBehaviour } from "./simulated-run.ts";
import { SupervisorProcess } from "./supervisor-process.ts";
import type { WorkloadTotals } from "./totals.ts";

/** What sets a machine apart from the others. */
export interface MachineSpec extends RuntimeSpec {
  readonly name: string;
  readonly zone: string;
  readonly isMaster: boolean;
  readonly memoryGiB: number;
}

/** What a service gets of a starting daemon. */
export interface DaemonParts {
  readonly name: string;
  readonly id: NodeId;
  readonly clock: MachineClock;
  readonly catalog: NodeCatalog;
  readonly objects: ObjectCatalog;
  readonly nodes: NodeWatch;
  readonly random: SeededRandom;
  readonly logger: Logger;
}

export type DaemonVolumes = Pick<NodeAgentOptions, "volumePlugins" | "volumeLedger">;

/** The dependencies shared by all simulated machines. */
export interface MachineDependencies {
  readonly time: VirtualClock;
  readonly network: Network;
  readonly log: SharedLog;
  readonly peers: Peers;
  readonly monitor: Monitor;
  readonly totals: WorkloadTotals;
  readonly random: SeededRandom;
  /** True after fault injection has ended. */
  readonly isCalm: () => boolean;
  /** Agents watch their memory. */
  readonly hasPressure: boolean;
  /** Parent directory of pod volumes. */
  readonly directory: string;
  /** Starts the volume plugins of a daemon, if the world has any. */
  readonly volumes: () => ((parts: DaemonParts) => DaemonVolumes) | undefined;
  readonly logger?: Logger;
}

/** One daemon process. */
interface Daemon {
  readonly host: VirtualHost;
  readonly agent: NodeAgent;
  readonly runtime: LocalRuntime;
  readonly leader: Leader | undefined;
}

/** The delays between SIGTERM and exit. `Infinity` ignores the signal. */
const termsMs = [0, 20, 1_000, 9_000, Number.POSITIVE_INFINITY];
/** The time a resumed supervisor needs to kill expired programs. */
const thawMs = 5;
/** The default of a real node. */
export const memoryReserveBytes: number = 100 * 2 ** 20;

/** A machine with its supervisor, its daemon and the programs that it runs. */
export class Machine {
  readonly name: string;
  readonly id: NodeId;
  readonly spec: MachineSpec;
  isShortOfMemory = false;
  /** What its daemon gossips while its programs use too much. */
  memoryPressure = "";
  /** Its programs keep running, but none starts. */
  isBroken = false;
  readonly #dependencies: MachineDependencies;
  readonly #random: SeededRandom;
  readonly #rate: number;
  readonly #held: SupervisorProcess["held"] = new Map();
  #supervisor: SupervisorProcess | undefined;
  #daemon: Daemon | undefined;
  #lives = 0;
  #skippedMs = 0;
  #frozenUntilMs = 0;
  #deafUntilMs = 0;

  constructor(spec: MachineSpec, id: NodeId, dependencies: MachineDependencies) {
    this.spec = spec;
    this.name = spec.name;
    this.id = id;
    this.#dependencies = dependencies;
    this.#random = dependencies.random.fork(spec.name);
    // A hundred times the drift of a real quartz, which the lease margin must absorb.
    this.#rate = 1 + (this.#random.float() - 0.5) / 25;
  }

  get leader(): Leader | undefined {
    return this.#daemon?.leader;
  }

  get isOn(): boolean {
    return this.#supervisor !== undefined;
  }

  get hasDaemon(): boolean {
    return this.#daemon !== undefined;
  }

  /** True while the whole machine is paused. */
  get isFrozen(): boolean {
    return this.#dependencies.time.monotonicMs() < this.#frozenUntilMs + thawMs;
  }

  get isResponsive(): boolean {
    return this.hasDaemon && !this.isFrozen && this.#dependencies.time.monotonicMs() >= this.#deafUntilMs;
  }

  get witness(): WitnessAnswer {
    if (this.#supervisor === undefined || this.isFrozen) return "silent";
    return this.#supervisor.keeper.runs().some(({ record }) => record.state === "running") ? "running" : "refused";
  }

  /** What its daemon gossips. */
  get startFault(): string | undefined {
    return this.#daemon?.agent.startFault?.(this.#daemon.runtime);
  }

  /** The memory that its programs leave. */
  get availableBytes(): number {
    const pods = this.#dependencies.monitor.pods([this.name]);
    return pods.reduce((left, pod) => left - (this.spec.usedBytesOf?.(pod) ?? 0), this.spec.memoryGiB * 2 ** 30);
  }

  /** Switches the machine on. */
  boot(): void {
    this.#lives += 1;
    const { monitor } = this.#dependencies;
    const facts = ({ pod, program, run }: StartRun): Parameters<Monitor["started"]>[0] => ({
      machine: this.name,
      pod: this.#held.get(pod)?.pod.name ?? pod,
      uid: pod,
      run: `${pod}/${program}/${run}`,
    });
    this.#supervisor = new SupervisorProcess({
      host: this.#newHost("supervisor"),
      rate: this.#rate,
      held: this.#held,
      exitBehaviourOf: () => this.#exitBehaviour(),
      onStart: (spec) => monitor.started(facts(spec)),
      onPause: (spec, isPaused) => (isPaused ? monitor.paused(facts(spec)) : monitor.resumed(facts(spec))),
      onEnd: (spec, cause) => monitor.ended(facts(spec), cause === "session-ended"),
    });
    this.startDaemon();
  }

  /** During fault injection, one program in ten exits by itself. */
  #exitBehaviour(): ExitBehaviour {
    const { isCalm } = this.#dependencies;
    const endsAfterMs = this.#random.chance(0.1) ? 1_000 + this.#random.below(60_000) : Number.POSITIVE_INFINITY;
    return { termMs: this.#random.pick(termsMs), endsAfterMs, mayEnd: () => !isCalm() };
  }

  startDaemon(): void {
    const { network, log, peers, random, totals, directory, logger = silentLogger } = this.#dependencies;
    this.#lives += 1;
    const host = this.#newHost("daemon");
    const clock = new MachineClock(host, this.#rate);
    const catalog = new NodeCatalog(this.name, clock, log, network);
    const codec = jsonObjectCodec();
    const supervisor = this.#supervisor as SupervisorProcess;
    network.setUp(this.name, true);
    const objects = objectCatalog(catalog, codec);
    const volumes = this.#dependencies.volumes()?.({
      name: this.name,
      id: this.id,
      clock,
      catalog,
      objects,
      nodes: new NodeWatch(this.name, host, network, peers, () => log.leader?.name),
      random: random.fork(`${this.name}/volumes/${this.#lives}`),
      logger,
    });
    const runtime = new LocalRuntime(clock, supervisor, () => this.isBroken, this.spec);
    const agent = nodeAgent({
      ...volumes,
      node: { id: this.id, name: this.name, address: "127.0.0.1" },
      objects,
      runtimes: [runtime],
      directory,
      // An existing directory: creating one takes real time, which would change the trace.
      claimDirectory: async (namespace, name) =>
        (await objects.get({ kind: "PersistentVolumeClaim", namespace, name })) && directory,
      session: { keys: privateCatalog(catalog, workloadKeys), leases: { ...noLeases, ...catalog.leases } },
      capacity: { cpu: "8", memory: `${this.spec.memoryGiB}Gi`, pods: "110" },
      ...this.#memoryOptions(),
      clock,
      hrtime: () => clock.hrtime(),
      logger,
    });
    let leader: Leader | undefined;
    if (network.masters.includes(this.name)) {
      leader = { name: this.name, host, front: log.frontOf(this.name, clock) };
      const watch = new NodeWatch(this.name, host, network, peers);
      const nodes = new WitnessedNodes({
        nodes: watch,
        ask: ({ id }, timeoutMs) => watch.ask(id, timeoutMs),
        restartMs: () => sessionTimings().restartMs,
        clock,
      });
      const duty = workloadDuty({
        codec,
        nodes: () => nodes,
        random: random.fork(`${this.name}/duty/${this.#lives}`),
        placement: () => ({ policy: "spread" }),
        leases: catalog.leases,
      });
      const onStart = (): void => void (totals.dutyStarts += 1);
      void holdDuty({ id: this.id, clock, catalog, duty, logger, onStart });
    }
    this.#daemon = { host, agent, runtime, leader };
  }

  #memoryOptions(): Pick<NodeAgentOptions, "memory"> {
    if (this.#dependencies.hasPressure)
      return { memory: { reserveBytes: 1, availableBytes: () => (this.isShortOfMemory ? 0 : 1) } };
    if (this.spec.usedBytesOf === undefined) return {};
    const onPressure = (message: string): void => void (this.memoryPressure = message);
    return { memory: { reserveBytes: memoryReserveBytes, availableBytes: () => this.availableBytes, onPressure } };
  }

  /** Leaves the daemon without an agent, as a runtime does that never starts. */
  async stopAgent(): Promise<void> {
    await this.#daemon?.agent[Symbol.asyncDispose]();
  }

  /** Ends the daemon alone, as SIGKILL does. */
  killDaemon(): void {
    const { network, log } = this.#dependencies;
    this.#daemon?.host.stop();
    this.#daemon?.leader?.front.close();
    this.#daemon = undefined;
    network.setUp(this.name, false);
    log.forget(this.name);
  }

  /** Ends the daemon as an upgrade does. */
  async stopDaemon(): Promise<void> {
    const agent = this.#daemon?.agent;
    await agent?.prepareRestart().catch(() => undefined);
    if (this.#daemon?.agent === agent) this.killDaemon();
  }

  /** Takes the power away: everything ends at once. */
  powerOff(): void {
    this.killDaemon();
    this.#supervisor?.clock.host.stop();
    this.#supervisor = undefined;
    this.#dependencies.monitor.lost(this.name);
  }

  /** Stops every process of the machine for a while, its programs included. */
  freeze(durationMs: number): void {
    const { time, monitor } = this.#dependencies;
    this.#frozenUntilMs = time.monotonicMs() + durationMs;
    this.#daemon?.host.stall(durationMs);
    this.#supervisor?.clock.host.stall(durationMs);
    // The supervisor kills expired programs as soon as it resumes.
    time.schedule(durationMs + thawMs, () => monitor.check());
  }

  /** Pauses the daemon while the supervisor keeps running. */
  freezeDaemon(durationMs: number): void {
    this.#deafUntilMs = this.#dependencies.time.monotonicMs() + durationMs;
    this.#daemon?.host.stall(durationMs);
  }

  /** Moves the machine's calendar on, also while it is off. */
  skip(durationMs: number): void {
    this.#skippedMs += durationMs;
    this.#supervisor?.clock.host.jumpWall(durationMs);
    this.jumpWall(durationMs);
  }

  #newHost(process: string): VirtualHost {
    const host = this.#dependencies.time.host(`${this.name}/${process}/${this.#lives}`);
    host.jumpWall(this.#skippedMs);
    return host;
  }

  jumpWall(deltaMs: number): void {
    this.#daemon?.host.jumpWall(deltaMs);
  }
}
