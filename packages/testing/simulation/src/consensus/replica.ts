import {
  raft,
  walLogStore,
  type RaftOptions,
  type SessionedConsensus,
  type WalLogStore,
} from "@revoada/consensus-raft";
import {
  isFabricError,
  type Logger,
  silentLogger,
  silentMetrics,
  type Configuration,
  type Consensus,
  type Metrics,
  type NodeId,
  type StoreId,
} from "@revoada/fabric";
import type { DiskOperation, VirtualHost } from "@revoada/fabric/internal";
import {
  memoryDisk,
  type MemoryDisk,
  type MemoryNetwork,
  type SeededRandom,
  type VirtualClock,
} from "@revoada/fabric/memory";
import { sleep } from "@revoada/utils";
import { failingOnDefects } from "../defects.ts";
import { stackOf } from "../outcome.ts";
import type { Trace } from "../trace.ts";
import type { ConsensusMonitor } from "./monitor.ts";
import {
  MachineDisk,
  RegisterMachine,
  registerCodec,
  type MachineDependencies,
  type RegisterCommand,
} from "./register-machine.ts";
import type { Setup } from "./setup.ts";
import type { ConsensusTotals } from "./totals.ts";
import { watchedLog } from "./watched-log.ts";

/** What the parts of one run share. Each has a random stream of its own. */
export interface Surroundings {
  readonly clock: VirtualClock;
  readonly network: MemoryNetwork;
  readonly monitor: ConsensusMonitor;
  readonly trace: Trace;
  readonly totals: ConsensusTotals;
  readonly setup: Setup;
  readonly random: SeededRandom;
  readonly replicas: readonly SimulatedReplica[];
  /** Called before a replica or its clone runs, to attribute the following steps to it. */
  entered(replica: SimulatedReplica | "copy"): void;
  /** The replica that leads in the latest term. */
  leader(): SimulatedReplica | undefined;
  applied(replica: SimulatedReplica, index: number, command: RegisterCommand): void;
}

/** Rejects pending calls when a process dies. */
export class ProcessDiedError extends Error {}

/** Errors on opening a log after which the process is restarted. */
const supervised: readonly string[] = [
  "DISK_IO",
  "DISK_FULL",
  "DISK_READ_ONLY",
  "LOG_FAILED",
  "LOG_FULL",
  "LOG_CLOSED",
  "RAFT_STOPPED",
  "TRANSPORT_ADDRESS_IN_USE",
];
/** These need an operator: the disk is replaced. */
const beyondRepair: readonly string[] = ["RAFT_LOG_CORRUPT", "LOG_CORRUPT", "RAFT_MACHINE_BEHIND"];

const retryMs = 300;
const copyPort = 7401;

/** A clone's state machine, which is not monitored. */
const unwatchedMachine: MachineDependencies = {
  disk: undefined,
  applyDelayMs: () => undefined,
  chunkDelayMs: () => undefined,
  wait: () => Promise.resolve(),
  onGap: () => undefined,
  onApplied: () => undefined,
  onRestored: () => undefined,
};
const timerSlackMs = 1e-6;

/** A host that can be suspended like a laptop: the monotonic clock stops while the wall clock advances. */
interface SuspendableHost extends VirtualHost {
  suspend(durationMs: number): void;
}

/** One incarnation of a process. */
interface Life {
  readonly host: SuspendableHost;
  readonly consensus: Consensus<RegisterCommand, string>;
  readonly machine: RegisterMachine;
  /** The same log, if it supports client sessions. */
  readonly sessions: SessionedConsensus<RegisterCommand, string> | undefined;
}

/** One node of a run: the production driver, core and log over a virtual host, network and disk. */
export class SimulatedReplica {
  readonly index: number;
  readonly id: NodeId;
  readonly #world: Surroundings;
  readonly #random: SeededRandom;
  readonly #latency: SeededRandom;
  #disk!: MemoryDisk;
  #machineDisk: MachineDisk | undefined;
  #disks = 0;
  #lives = 0;
  #copies = 0;
  #life: Life | undefined;
  #running = false;
  #lastConfigurationIndex = 0;
  /** Set during a graceful stop. */
  #stopping: Life | undefined;
  #storeId: StoreId | undefined;
  #founding: Configuration | undefined;
  #ends = new Set<(error: ProcessDiedError) => void>();
  #atNextWrite: (() => void) | undefined;
  #hanging: (() => void)[] | undefined;
  #slowMs = 0;
  /** Set while the replica is wiped, corrupted or cloned, and so cannot be relied on. */
  damage: "wiped" | "flipped" | "copied" | undefined;

  constructor(index: number, world: Surroundings) {
    this.index = index;
    this.#world = world;
    this.#random = world.random.fork(`replica-${index}`);
    this.#latency = this.#random.fork("latency");
    this.id = this.#random.fork("identity").bytes(32).toHex() as NodeId;
    this.#newDisk();
  }

  get disk(): MemoryDisk {
    return this.#disk;
  }

  get name(): string {
    return this.id.slice(0, 4);
  }

  /** The store that it votes from, once it was opened. */
  get storeId(): StoreId | undefined {
    return this.#storeId;
  }

  /** The process exists; it may still be opening its log. */
  get isUp(): boolean {
    return this.#life !== undefined;
  }

  /** Log index of this replica's current configuration, or of its last one if it has stopped. */
  get configurationIndex(): number {
    return this.#life?.consensus.status().configurationIndex ?? this.#lastConfigurationIndex;
  }

  get isRunning(): boolean {
    return this.#running;
  }

  get life(): Life {
    if (this.#life === undefined) throw new Error(`replica ${this.index} is down`);
    return this.#life;
  }

  get leads(): boolean {
    return this.#running && this.life.consensus.status().role === "leader";
  }

  #newDisk(): void {
    this.#disks += 1;
    this.#disk = memoryDisk({
      name: `${this.index}.${this.#disks}`,
      random: this.#random.fork(`disk-${this.#disks}`),
      onOperation: (operation) => this.#beforeOperation(operation),
    });
    this.#machineDisk = this.#world.setup.durableMachines ? new MachineDisk() : undefined;
  }

  #beforeOperation({ kind }: DiskOperation): void | Promise<void> {
    if (kind !== "write" && kind !== "datasync" && kind !== "syncDirectory" && kind !== "rename") return;
    const strike = this.#atNextWrite;
    if (strike !== undefined && kind === "datasync") {
      this.#atNextWrite = undefined;
      strike();
      return;
    }
    const host = this.#life?.host;
    if (host === undefined) return;
    const hanging = this.#hanging;
    if (hanging !== undefined) {
      return new Promise((resolve) => {
        hanging.push(resolve);
      });
    }
    if (kind !== "datasync") return;
    const { syncMs } = this.#world.setup;
    const delayMs = syncMs * (0.3 + this.#latency.float()) + this.#slowMs * this.#latency.float();
    return sleep(delayMs, { clock: host });
  }

  /** Calls `strike` just before the next sync, while writes are not yet durable. */
  atNextSync(strike: () => void): void {
    this.#atNextWrite = strike;
  }

  /** Blocks all disk operations until the returned function is called. */
  hang(): () => void {
    const waiting: (() => void)[] = [];
    this.#hanging = waiting;
    return () => {
      if (this.#hanging === waiting) this.#hanging = undefined;
      const host = this.#life?.host;
      for (const resolve of waiting) {
        if (host === undefined) resolve();
        else host.schedule(0, resolve);
      }
    };
  }

  /** Delays each sync by up to the given time. */
  slowDown(slowMs: number): void {
    this.#slowMs = slowMs;
  }

  /** Creates the log, so that its store id is known before the group is founded. */
  async prepare(): Promise<StoreId> {
    const log = walLogStore({ disk: this.#disk, directory: "wal", random: this.#random.fork("first") });
    const { storeId } = await log.open();
    await log.close();
    return storeId;
  }

  /** Starts the process, and starts it again where its disk fails while it opens its log. */
  start(founding?: Configuration): void {
    this.#founding = founding ?? this.#founding;
    this.#lives += 1;
    const host = this.#watchedHost(this.#world.clock.host(`${this.index}.${this.#lives}`));
    const random = this.#random.fork(`life-${this.#lives}`);
    const transport = this.#world.network.transport(this.id, { clock: host, limits: { silenceTimeoutMs: 2000 } });
    const machine = this.#makeMachine(host);
    const options = this.#consensusOptions(host, random, transport);
    const limits = this.#world.setup.sessions;
    const sessions = limits === undefined ? undefined : raft({ ...options, sessions: limits });
    const consensus = sessions ?? raft(options);
    const life: Life = { host, consensus, machine, sessions };
    this.#life = life;
    this.#world.entered(this);
    this.#note("starts");
    const opening = async (): Promise<void> => {
      await transport.start();
      await consensus.start(machine);
    };
    // Use a new turn, so that what follows is attributed to this replica.
    host.nextTurn(() => {
      opening().then(
        () => this.#started(life),
        (error: unknown) => this.#startFailed(life, error),
      );
    });
  }

  #started(life: Life): void {
    if (this.#life !== life) return;
    this.#running = true;
    const status = life.consensus.status();
    this.#storeId = status.storeId;
    if (status.storage === "corrupt") this.damage ??= "flipped";
    this.settleDamage();
    life.consensus.onChange(({ role, storage, withheld }) => {
      if (this.#life !== life || this.#stopping === life) return;
      if (withheld === "duplicate") return this.#restartAfterCopy(life);
      if (storage === "corrupt") this.damage ??= "flipped";
      this.settleDamage();
      this.#world.monitor.check(
        role !== "stopped",
        "stays-alive",
        () => `${this.name} has stopped by itself: ${this.#cause}`,
      );
    });
  }

  /** Whether an injected write failure is still pending. */
  isAwaitingFailure = false;

  /** Forgets damage that did no harm, or was mended. */
  settleDamage(): void {
    if (this.isAwaitingFailure || this.damage !== "flipped" || !this.#running) return;
    // Damage that looks like a torn write is found only when the peers are asked.
    const { storage, withheld } = this.life.consensus.status();
    if (storage === "ok" && withheld !== "starting") this.damage = undefined;
  }

  #startFailed(life: Life, error: unknown): void {
    if (this.#life !== life) return;
    this.#note(`does not start: ${String(error)}`);
    const isTransient = isFabricError(error, ...supervised);
    const isDamaged = this.damage !== undefined && isFabricError(error, ...beyondRepair);
    this.#world.monitor.check(
      isTransient || isDamaged,
      "starts-again",
      () => `${this.name} does not start: ${stackOf(error)}`,
    );
    this.crash("nothing-lost");
    if (!isTransient) this.wipe();
    this.#world.clock.schedule(retryMs, () => {
      if (!this.isUp) this.start();
    });
  }

  #cause = "";

  #makeMachine(host: VirtualHost): RegisterMachine {
    const { setup, totals, monitor } = this.#world;
    const delays = this.#random.fork(`machine-${this.#lives}`);
    return new RegisterMachine({
      disk: this.#machineDisk,
      applyDelayMs: () => {
        if (!setup.asynchronousApply || delays.chance(0.6)) return undefined;
        totals.asynchronousApplies += 1;
        return delays.float() * (setup.electionTimeoutMs / 4);
      },
      chunkDelayMs: () => (setup.slowSnapshots ? delays.float() * (setup.electionTimeoutMs / 10) : undefined),
      wait: (delayMs) => sleep(delayMs, { clock: host }),
      onGap: (index, position) => monitor.applicationGap(this.id, index, position),
      onApplied: (entry, hash) => {
        if (entry.kind === "configuration") monitor.configurationApplied(this.id, entry.index, entry.configuration);
        else if (entry.kind === "command") this.#world.applied(this, entry.index, entry.command);
        monitor.applied(this.id, entry.index, entry.term, hash);
      },
      onRestored: (position, hash) => monitor.restored(this.id, position.index, hash),
    });
  }

  #consensusOptions(
    host: VirtualHost,
    random: SeededRandom,
    transport: ReturnType<MemoryNetwork["transport"]>,
  ): RaftOptions<RegisterCommand, string> {
    const { setup, monitor, totals } = this.#world;
    const founding = this.#founding;
    const disk = this.#disk;
    return {
      id: this.id,
      transport,
      clock: host,
      random: random.fork("raft"),
      disk,
      codec: registerCodec,
      electionTimeoutMs: setup.electionTimeoutMs,
      snapshotIntervalEntries: setup.snapshotIntervalEntries,
      groupId: Buffer.from("simulated"),
      logStore: () => watchedLog(this.#openLog(host, random), this.id, monitor),
      leaseReads: setup.leaseReads,
      hintLeader: () => this.#world.leader()?.id,
      limits: setup.limits,
      metrics: this.#metrics(),
      logger: this.#checked({
        ...silentLogger,
        error: (message, fields) => {
          this.#cause = `${message} ${stackOf(fields?.["error"])}`;
          this.#note(`error: ${this.#cause.split("\n", 1)[0]}`);
        },
        warn: (message, fields) => {
          if (isFabricError(fields?.["error"], "DISK_FULL", "LOG_FULL")) totals.fullDisks += 1;
          this.#note(`warning: ${message} ${(fields?.["error"] as Error | undefined)?.message ?? ""}`);
        },
      }),
      ...(founding === undefined ? {} : { bootstrap: founding }),
    };
  }

  #checked(logger: Logger): Logger {
    return failingOnDefects((invariant, message) => this.#world.monitor.check(false, invariant, () => message), logger);
  }

  #openLog(host: VirtualHost, random: SeededRandom): WalLogStore {
    const { segmentBytes, allocateBytes, walCacheBytes } = this.#world.setup;
    return walLogStore({
      disk: this.#disk,
      directory: "wal",
      random: random.fork(`wal-${host.monotonicMs()}`),
      segmentBytes,
      allocateBytes,
      cacheBytes: walCacheBytes,
      clock: host,
      metrics: this.#metrics(),
      logger: this.#checked({
        ...silentLogger,
        warn: (message, fields) => {
          if (fields?.["kind"] === "torn") this.#world.totals.tornWrites += 1;
          if (message.startsWith("the disk is full")) this.#world.totals.fullDisks += 1;
          this.#note(`log: ${message} ${JSON.stringify(fields ?? {})}`);
        },
      }),
    });
  }

  #metrics(): Metrics {
    const { totals } = this.#world;
    return {
      count: (name: string, by = 1, labels?: Readonly<Record<string, string>>) => {
        if (name === "revoada_raft_wal_full_total") totals.fullDisks += by;
        else if (name === "revoada_raft_storage_failures_total") totals.storageFailures += by;
        else if (name === "revoada_raft_stalls_total") totals.lateTicks += by;
        else if (name === "revoada_raft_session_repeats_total") totals.duplicatesFiltered += by;
        else if (name === "revoada_raft_sessions_expired_total") totals.sessionsExpired += by;
        else if (name === "revoada_raft_snapshots_total") {
          if (labels?.["kind"] === "saved") totals.snapshotsSaved += by;
          if (labels?.["kind"] === "installed") totals.snapshotInstalls += by;
        }
      },
      gauge: () => undefined,
      observe: () => undefined,
    };
  }

  /** Wraps the host so that the world attributes its callbacks to this replica. */
  #watchedHost(host: VirtualHost, who: SimulatedReplica | "copy" = this): SuspendableHost {
    const entered = (callback: () => void) => (): void => {
      this.#world.entered(who);
      callback();
    };
    let suspendedMs = 0;
    let frozen = { atMs: 0, untilMs: 0 };
    return {
      name: host.name,
      suspend: (durationMs) => {
        const nowMs = host.monotonicMs();
        frozen = { atMs: nowMs - suspendedMs, untilMs: nowMs + durationMs };
        suspendedMs += durationMs;
        host.stall(durationMs);
      },
      monotonicMs: () => {
        const nowMs = host.monotonicMs();
        return nowMs < frozen.untilMs ? frozen.atMs : nowMs - suspendedMs;
      },
      wallMs: () => host.wallMs(),
      // After a suspend the clock differs from the world's by a rounding error, which must not make timers fire early.
      schedule: (delayMs, callback) =>
        host.schedule(suspendedMs > 0 && delayMs > 0 ? delayMs + timerSlackMs : delayMs, entered(callback)),
      input: (delayMs, callback) => host.input(delayMs, entered(callback)),
      nextTurn: (callback) => host.nextTurn(entered(callback)),
      stall: (durationMs) => host.stall(durationMs),
      jumpWall: (deltaMs) => host.jumpWall(deltaMs),
      stop: () => host.stop(),
    };
  }

  /** Ends the process as SIGKILL or a power cut does. */
  crash(outcome: "nothing-lost" | "unsynced-lost" | "random"): void {
    const life = this.#life;
    if (life === undefined) return;
    life.host.stop();
    this.#world.network.down(this.id);
    this.#disk.crash(outcome);
    this.#machineDisk?.crash(outcome === "nothing-lost" || (outcome === "random" && this.#latency.chance(0.5)));
    this.#lastConfigurationIndex = this.life.consensus.status().configurationIndex;
    this.#life = undefined;
    this.#running = false;
    this.#atNextWrite = undefined;
    this.#hanging = undefined;
    this.#world.monitor.stopped(this.id);
    const ends = this.#ends;
    this.#ends = new Set();
    for (const end of ends) end(new ProcessDiedError("the process died"));
  }

  /** Stops the process gracefully. */
  async stop(): Promise<void> {
    const life = this.#life;
    if (life === undefined || !this.#running) return;
    this.#running = false;
    this.#stopping = life;
    await life.consensus.shutdown();
    if (this.#life === life) this.crash("nothing-lost");
  }

  /** Replaces the disk of a process that is down by an empty one. */
  wipe(): void {
    this.#newDisk();
    this.#founding = undefined;
    this.#storeId = undefined;
    this.#slowMs = 0;
    this.damage = "wiped";
  }

  /** Returns the result of `work`, or rejects like a lost connection if the process dies first. */
  whileUp<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const end = (error: ProcessDiedError): void => reject(error);
      // A power cut at the next write can strike between two microtasks of the caller.
      if (this.isUp) this.#ends.add(end);
      else end(new ProcessDiedError("the process died"));
      void work.then(resolve, reject).then(() => this.#ends.delete(end));
    });
  }

  /**
   * Starts a clone with this identity on a copy of the disk. It must stand down while the original is reachable; if it
   * is admitted instead, it is stopped at once. Returns a function that stops it.
   */
  startCopy(): () => void {
    const { clock, network, totals, monitor } = this.#world;
    this.#copies += 1;
    const name = `copy-${this.#copies}`;
    const host = this.#watchedHost(clock.host(`${this.index}.${name}`), "copy");
    const random = this.#random.fork(name);
    const transport = network.transport(this.id, { clock: host, port: copyPort });
    const disk = this.#disk.image("unsynced-lost", { random: random.fork("disk") });
    const { segmentBytes, allocateBytes, sessions } = this.#world.setup;
    const logStore = (): WalLogStore =>
      walLogStore({ disk, random: random.fork("wal"), clock: host, segmentBytes, allocateBytes });
    const surroundings = { ...this.#consensusOptions(host, random, transport), disk, logStore };
    const options = { ...surroundings, logger: silentLogger, metrics: silentMetrics };
    const consensus = sessions === undefined ? raft(options) : raft({ ...options, sessions });
    this.damage = "copied";
    totals.copies += 1;
    let ended = false;
    const end = (): void => {
      if (ended) return;
      ended = true;
      host.stop();
      network.down(this.id, copyPort);
      // The clone may have displaced the original, which then restarts and is refilled.
      this.damage = "flipped";
      this.settleDamage();
    };
    consensus.onChange(({ withheld, configuration }) => {
      if (withheld === "duplicate") totals.copiesStoodDown += 1;
      if (withheld !== undefined) return;
      // Without a configuration a clone has no peer to ask. It is checked once a leader contacts it.
      const isAllowed = ended || configuration.voters.length === 0 || !this.#isHeardByLeader();
      monitor.check(isAllowed, "one-process-per-voter", () => `a copy of ${this.name} takes part beside it`);
      end();
    });
    host.nextTurn(() => {
      const machine = new RegisterMachine(unwatchedMachine);
      transport
        .start()
        .then(() => consensus.start(machine))
        .catch(end);
    });
    return end;
  }

  /** Whether the leader has recently heard from this process in its term. */
  #isHeardByLeader(): boolean {
    const leader = this.#world.leader();
    if (!this.#running || leader === undefined || leader === this) return false;
    const { quorum, progress } = leader.life.consensus.status();
    const { matchIndex = 0, silentMs = Infinity } = progress.get(this.id) ?? {};
    const isFollowing = this.life.consensus.status().leader === leader.id;
    return quorum && isFollowing && matchIndex > 0 && silentMs < this.#world.setup.electionTimeoutMs;
  }

  /** Restarts a process that stood down in favour of its clone. */
  #restartAfterCopy(life: Life): void {
    this.damage = "flipped";
    this.#world.clock.schedule(retryMs, () => {
      if (this.#life !== life) return;
      this.crash("nothing-lost");
      this.start();
    });
  }

  #note(what: string): void {
    this.#world.trace.record(this.#world.clock.monotonicMs(), this.name, what);
  }
}
