import { blake3Attestor, ed25519Verifier, identityFromSeed } from "@revoada/attest-blake3";
import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import { decodeConfiguration, encodeConfiguration, raft, walLogStore, type WalLogStore } from "@revoada/consensus-raft";
import type { VirtualHost } from "@revoada/fabric/internal";
import {
  type ClusterDeclaration,
  type ClusterLayers,
  ClusterMember,
  joinCluster,
  planRecovery,
} from "@revoada/formation";
import {
  isFabricError,
  type Attestor,
  type Catalog,
  type Consensus,
  type ConsensusStatus,
  type Duty,
  type Generation,
  type Genesis,
  type Hash,
  type JoinToken,
  type Logger,
  type MachineStore,
  type Membership,
  type NodeId,
  type StoreId,
  type Transport,
} from "@revoada/fabric";
import {
  memoryAddress,
  memoryDisk,
  type MemoryDisk,
  type MemoryNetwork,
  type SeededRandom,
  type VirtualClock,
} from "@revoada/fabric/memory";
import { pureRaftFace } from "@revoada/face-pure-raft";
import { defaultFormats } from "@revoada/format";
import {
  type ClusterOrigin,
  commandCodec,
  type ConsensusParts,
  type MembershipParts,
} from "@revoada/formation/internal";
import { gossipMembership } from "@revoada/membership-gossip";
import { failingOnDefects } from "../defects.ts";
import { InvariantViolation } from "../violation.ts";
import type { Monitor } from "./monitor.ts";
import { observedLog } from "./observed-log.ts";
import { observedMachine } from "./observed-machine.ts";
import type { Trace } from "../trace.ts";
import type { Totals } from "./totals.ts";

/** State shared by the nodes of one run. */
export interface SimulatedWorld {
  readonly clock: VirtualClock;
  readonly network: MemoryNetwork;
  readonly declaration: ClusterDeclaration;
  readonly monitor: Monitor;
  readonly trace: Trace;
  readonly random: SeededRandom;
  /** Additional duties for masters. */
  readonly duties: (node: SimulatedNode) => readonly Duty[];
  readonly logger?: (node: string) => Logger;
  readonly onViolation: (error: unknown) => void;
}

/** What clients, operators and archivers act on. Each has a random stream of its own. */
export interface ActorOptions {
  readonly clock: VirtualClock;
  readonly random: SeededRandom;
  readonly totals: Totals;
  /** Nodes by slot. A replacement takes the slot of a removed machine. */
  readonly nodes: SimulatedNode[];
  readonly note: (node: string, event: string) => void;
  readonly onViolation: (error: unknown) => void;
}

/** The contents of a node's data directory, apart from the log. */
interface Saved {
  readonly genesis: Genesis;
  readonly chain?: Uint8Array;
  readonly recoveries?: readonly Hash[];
  readonly founding: boolean;
}

const version = "simulated";

/** A process incarnation before its cluster has started. */
interface Boot {
  readonly host: VirtualHost;
  readonly storeId: StoreId;
  readonly transport: Transport;
}

type NodeKey = ReturnType<typeof identityFromSeed>;

/** Most bytes of chain that a node without a log keeps beside its next key. */
const maxChainBytes = 16 * 1024 * 1024;

/** One node of a run: the production layers over a virtual host, network and disk. */
export class SimulatedNode {
  readonly index: number;
  readonly disk: MemoryDisk;
  /** Counts from the next start. */
  voteOnly = false;
  readonly zone: string;
  readonly #world: SimulatedWorld;
  readonly #random: SeededRandom;
  #identity: NodeKey;
  #attestor: Attestor;
  /** The next key, during a rotation. */
  #next: NodeKey | undefined;
  #keys = 1;
  #saved: Saved | undefined;
  #generation = 0;
  #life = 0;
  #host: VirtualHost | undefined;
  #cluster: ClusterMember | undefined;
  #store: MachineStore | undefined;
  #ends = new Set<(error: unknown) => void>();
  #peers: readonly NodeId[] = [];
  #atNextSync: (() => void) | undefined;
  #slow = { syncMs: 0, untilMs: 0 };

  /** `machine` distinguishes successive machines in the same slot. */
  constructor(index: number, world: SimulatedWorld, machine = 0) {
    this.index = index;
    this.#world = world;
    this.#random = world.random.fork(machine === 0 ? `node-${index}` : `node-${index}-${machine}`);
    this.#identity = identityFromSeed(this.#random.fork("identity").bytes(32));
    this.#attestor = blake3Attestor(this.#identity);
    const latency = this.#random.fork("disk-latency");
    this.disk = memoryDisk({
      name: `disk-${index}`,
      random: this.#random.fork("disk"),
      onOperation: ({ kind }) => (kind === "datasync" ? this.#beforeSync(latency) : undefined),
    });
    this.zone = `zone-${index % 3}`;
  }

  /** The current key; see {@link rotate}. */
  get id(): NodeId {
    return this.#identity.id;
  }

  get attestor(): Attestor {
    return this.#attestor;
  }

  /** Whether the node has joined. */
  get belongs(): boolean {
    return this.#saved !== undefined;
  }

  /** Supplies peers to the node, in place of discovery. */
  knowPeers(peers: readonly NodeId[]): void {
    this.#peers = peers.filter((id) => id !== this.id);
  }

  isUp(): boolean {
    return this.#cluster?.isRunning() === true;
  }

  cluster(): ClusterMember {
    if (this.#cluster === undefined) throw new Error(`node ${this.index} is down`);
    return this.#cluster;
  }

  status(): ConsensusStatus {
    return this.cluster().running().consensus.status();
  }

  catalog(): Catalog {
    return this.cluster().running().catalog;
  }

  store(): MachineStore {
    if (this.#store === undefined) throw new Error(`node ${this.index} is down`);
    return this.#store;
  }

  host(): VirtualHost {
    if (this.#host === undefined) throw new Error(`node ${this.index} is down`);
    return this.#host;
  }

  /** Runs `body`, and calls `failed` if the process dies first. */
  async whileUp(body: () => Promise<void>, failed?: (error: unknown) => void): Promise<void> {
    const { promise: died, reject: end } = Promise.withResolvers<never>();
    this.#ends.add(end);
    try {
      await Promise.race([body(), died]);
    } catch (error) {
      failed?.(error);
    } finally {
      this.#ends.delete(end);
    }
  }

  /** The first start of the first node: genesis, a quorum of one. */
  async found(): Promise<void> {
    const boot = await this.#boot();
    const { host, storeId } = boot;
    const genesis = this.attestor.createGenesis({
      nonce: this.#random.fork("nonce").bytes(32),
      createdMs: Math.floor(host.wallMs()),
      declaration: this.#world.declaration.encode(),
      storeId,
      zone: this.zone,
      version,
      operators: [],
    });
    this.#saved = { genesis, founding: true };
    await this.#run(boot);
    this.#saved = { genesis, founding: false };
  }

  /** The first start of every other node: let in by a token, then a member. */
  async join(token: JoinToken): Promise<void> {
    const boot = await this.#boot();
    const { storeId, transport } = boot;
    transport.setAdmission((_peer, channel) => channel === "join");
    await transport.start();
    const { genesis, chain, recoveries } = await joinCluster({
      attestor: this.attestor,
      transport,
      token,
      storeId,
      generation: this.#generation,
      zone: this.zone,
      version,
      addresses: [memoryAddress(this.id)],
    });
    this.#saved = { genesis, chain, founding: false, ...(recoveries.length === 0 ? {} : { recoveries }) };
    await this.#run(boot);
  }

  /**
   * Rotates the key like `revoada key rotate`. If the outcome is unknown, keeps the next key for a retry. Returns true
   * once it has succeeded or was refused.
   */
  async rotate(options: { readonly timeoutMs: number }): Promise<boolean> {
    const cluster = this.cluster();
    this.#next ??= identityFromSeed(this.#random.fork(`identity-${(this.#keys += 1)}`).bytes(32));
    const next = this.#next;
    if (cluster.formation().tombstones.has(next.id)) {
      this.#next = undefined;
      return true;
    }
    try {
      await cluster.nameSuccessor(next.id, options);
    } catch (error) {
      const isOver = isFabricError(error) && !error.retryable && !cluster.formation().nodes.has(next.id);
      if (isOver) this.#next = undefined;
      return isOver;
    }
    // The process may have died just as the answer arrived.
    if (this.#cluster !== cluster || this.#saved === undefined) return false;
    const running = cluster.running();
    if (!running.holdsReplica())
      this.#saved = { ...this.#saved, chain: running.formationView.prove({ height: 0 }, maxChainBytes) };
    this.crash("nothing-lost");
    this.#world.monitor.renamed(this.id, next.id);
    this.#identity = next;
    this.#attestor = blake3Attestor(next);
    this.#next = undefined;
    return true;
  }

  /** Stops the process and recovers like `revoada recover --lost-majority`. The node stays down. */
  async recoverAlone(): Promise<void> {
    const scratch = this.store();
    const clusterId = this.cluster().running().origin.genesis.clusterId;
    this.crash("nothing-lost");
    const host = this.#world.clock.host(`node-${this.index}.recovery`);
    const log = observedLog(this.#openLog(host, "recovery"), this.id, this.#world.monitor);
    const plan = await planRecovery({
      attestor: this.attestor,
      clusterId,
      log,
      recovered: await log.open(),
      scratch,
      catalog: catalogMachine(),
      encodeConfiguration,
      decodeConfiguration,
      nowMs: host.wallMs(),
    });
    await log.append(plan.batch);
    await log.close();
  }

  /** Any later start. */
  async restart(): Promise<void> {
    await this.#run(await this.#boot());
  }

  /** Calls `strike` just before the next disk sync, while writes are not yet durable. */
  atNextSync(strike: () => void): void {
    this.#atNextSync = strike;
  }

  /** Makes every sync take `syncMs` for a while, also across restarts. With a `syncMs` of `forMs`, the disk hangs. */
  slowDown(syncMs: number, forMs: number): void {
    this.#slow = { syncMs, untilMs: this.#world.clock.monotonicMs() + forMs };
  }

  /** Delays a sync, which is when power cuts tear writes. */
  #beforeSync(latency: SeededRandom): Promise<void> | undefined {
    const strike = this.#atNextSync;
    this.#atNextSync = undefined;
    strike?.();
    const host = this.#host;
    if (host === undefined) return undefined;
    const slowMs = Math.max(0, Math.min(this.#slow.syncMs, this.#slow.untilMs - this.#world.clock.monotonicMs()));
    return new Promise((resolve) => {
      host.schedule(slowMs + 0.2 + latency.float() * 2, resolve);
    });
  }

  /** Ends the process as SIGKILL or a power cut does. */
  crash(outcome: Parameters<MemoryDisk["crash"]>[0]): void {
    this.#host?.stop();
    this.#world.network.down(this.id);
    this.disk.crash(outcome);
    this.#atNextSync = undefined;
    this.#cluster = undefined;
    this.#host = undefined;
    this.#store = undefined;
    const ends = this.#ends;
    this.#ends = new Set();
    for (const end of ends) end(new Error("the process died"));
  }

  async shutdown(): Promise<void> {
    await this.#cluster?.shutdown();
    this.#cluster = undefined;
  }

  async #boot(): Promise<Boot> {
    this.#life += 1;
    const host = this.#world.clock.host(`node-${this.index}.${this.#life}`);
    this.#host = host;
    this.#generation = Math.max(this.#generation + 1, Math.floor(host.wallMs() / 1000));
    this.#world.monitor.started(this.id);
    const log = this.#openLog(host, "boot");
    const { storeId } = await log.open();
    if (log.faults.some((fault) => fault.kind === "torn")) this.#world.monitor.logTorn();
    await log.close();
    return { host, storeId, transport: this.#world.network.transport(this.id, { clock: host }) };
  }

  #openLog(host: VirtualHost, label: string): WalLogStore {
    const random = this.#random.fork(`wal-${label}-${this.#life}`);
    return walLogStore({ disk: this.disk, directory: "wal", random, segmentBytes: 256 * 1024, clock: host });
  }

  async #run(boot: Boot): Promise<void> {
    const store = memoryStore();
    const cluster = new ClusterMember(this.#world.declaration, this.#layers(boot, store));
    this.#cluster = cluster;
    this.#store = store;
    await cluster.start();
    const { consensus, machine } = cluster.running();
    const observe = (): void => {
      if (this.#cluster === cluster) this.#world.monitor.observe(this.id, consensus.status());
    };
    consensus.onChange(observe);
    machine.onApplied(observe);
  }

  #layers({ host, storeId, transport }: Boot, store: MachineStore): ClusterLayers {
    const logger = failingOnDefects(
      (...fault) => this.#world.onViolation(new InvariantViolation(...fault)),
      this.#world.logger?.(`node-${this.index}`),
    );
    return {
      attestor: this.attestor,
      clock: host,
      random: this.#random.fork(`cluster-${this.#life}`),
      origin: () => this.#origin(storeId),
      store: () => store,
      transport: () => transport,
      membership: (parts) => this.#membership(parts, host, logger),
      consensus: (parts) => this.#consensus(parts, host, store, logger),
      catalog: () => {
        const machine = catalogMachine();
        return { machine, create: (parts) => catalog({ ...parts, machine, clock: host, logger }) };
      },
      formats: defaultFormats(),
      faces: [pureRaftFace()],
      duties: this.#world.duties(this),
      logger,
    };
  }

  #origin(storeId: StoreId): ClusterOrigin {
    const saved = this.#saved;
    if (saved === undefined) throw new Error(`node ${this.index} belongs to no cluster`);
    return { ...saved, storeId, generation: this.#generation, zone: this.zone, version, voteOnly: this.voteOnly };
  }

  #membership(parts: MembershipParts, host: VirtualHost, logger: Logger): Membership {
    return gossipMembership({
      identity: this.#identity,
      verifier: ed25519Verifier(),
      transport: parts.transport,
      clock: host,
      random: this.#random.fork(`gossip-${this.#life}`),
      clusterId: parts.genesis.clusterId,
      strategy: parts.declaration.strategy.membership,
      generation: this.#generation,
      addresses: () => [memoryAddress(this.id)],
      seeds: () => this.#peers.map((id) => ({ id, addresses: [memoryAddress(id)] })),
      keys: Object.fromEntries(parts.keys),
      isKnown: parts.isKnown,
      logger,
    });
  }

  #consensus(
    parts: ConsensusParts,
    host: VirtualHost,
    store: MachineStore,
    logger: Logger,
  ): Consensus<Uint8Array, Uint8Array> {
    const { consensus: strategy } = parts.declaration.strategy;
    let opened = 0;
    const consensus = raft({
      id: this.id,
      transport: parts.transport,
      clock: host,
      random: this.#random.fork(`raft-${this.#life}`),
      disk: this.disk,
      logStore: () => observedLog(this.#openLog(host, String((opened += 1))), this.id, this.#world.monitor),
      codec: commandCodec,
      // As in the daemon.
      uniqueGroupId: true,
      coalesceProposals: true,
      limits: {
        commitNoticeDelayMs: 3,
        followerApplyIntervalMs: 10,
        commitRecordDelayMs: 250,
        minSnapshotIntervalMs: 3_000,
      },
      electionTimeoutMs: strategy.electionTimeoutMs,
      snapshotIntervalEntries: strategy.snapshotIntervalEntries,
      ...(parts.founding
        ? { bootstrap: (self) => ({ voters: [self], learners: [], generation: 0 as Generation }) }
        : {}),
      campaignDelayMs: parts.campaignDelayMs ?? 0,
      hintLeader: parts.leaderHint,
      mayLead: parts.mayLead,
      mayPropose: parts.mayPropose,
      groupId: Buffer.from(parts.genesis.clusterId, "hex"),
      logger,
    });
    return observedMachine(consensus, { node: this.id, store, monitor: this.#world.monitor });
  }
}
