import {
  type Catalog,
  type Consensus,
  type ConsensusStatus,
  type Face,
  type FaceFactory,
  type Genesis,
  type Logger,
  type MachineStore,
  type Membership,
  type NodeId,
  silentLogger,
  silentMetrics,
  type Transport,
} from "@revoada/fabric";
import { NodeRestrictedError, voteOnlyKey } from "@revoada/fabric/internal";
import { memberKeys } from "@revoada/topology";
import { alignedDelayMs, clockErrorKey, ClusterClock, encodePaths, isDiskFull, pathsKey, sleep } from "@revoada/utils";
import { ActiveDeclaration, declaredKey, unadoptedSettings, understandBuiltIn } from "./active-declaration.ts";
import { AdmissionProofs } from "./chain/admission-proofs.ts";
import { ChainArchiver } from "./chain/archiver.ts";
import { FormationView } from "./chain/formation-view.ts";
import { RemovalNotice } from "./chain/removal.ts";
import { Sealer } from "./chain/sealer.ts";
import type { ClusterDeclaration } from "./declaration.ts";
import { DiskSpace } from "./disk-space.ts";
import { Duties } from "./duties/duties.ts";
import { LogLeadership } from "./duties/leadership.ts";
import { apiDuty, storeDuty } from "./duties/own-duties.ts";
import { OperatorKeysError, refusedForNow } from "./errors.ts";
import { FormationFollower } from "./formation-follower.ts";
import { JoinServer } from "./join/join-server.ts";
import { NodeNames } from "./join/node-names.ts";
import { NodeRights } from "./join/node-rights.ts";
import { gossipedLeadership, publishKey, publishLeadership, replicasByPreference } from "./gossip-keys.ts";
import { hasPlace } from "./health.ts";
import { HealthWatch } from "./health-watch.ts";
import { ClockSync } from "./clocks/clock-sync.ts";
import { timeSources } from "./clocks/sources.ts";
import { ClockCheck } from "./loop/clock-check.ts";
import { FormationLoop } from "./loop/formation-loop.ts";
import { followMembers } from "./loop/member-connections.ts";
import { openEnvelope, sealEnvelope, type CommandKind } from "./machine/envelope.ts";
import { ClusterMachine } from "./machine/machine.ts";
import { ApprovalServer } from "./operator/approval-server.ts";
import { DepartureServer } from "./operator/departure-server.ts";
import { OrderServer } from "./operator/order-server.ts";
import { SuccessionServer } from "./operator/succession-server.ts";
import type { CatalogLayer, CatalogParts, ClusterLayers, ClusterOrigin, ServeFaceParts } from "./parts.ts";
import { LeaderMover } from "./paths/leader-mover.ts";
import { PathProbes } from "./paths/path-probes.ts";
import { proposeGenesis } from "./propose-genesis.ts";
import { reportingLag } from "./lag.ts";
import { protocols } from "./protocols.ts";
import { RevisionSkipper } from "./revision-skipper.ts";
import { StallDetector } from "./stall-detector.ts";
import { StateCheck } from "./state-check.ts";
import { releaseKeys } from "./version/gossip.ts";
import { VersionMonitor } from "./version/monitor.ts";

/** How long a leader tries to have its leadership confirmed before it gives another replica an answer about a lease. */
const leaseAnswerMs = 5_000;

/** Operator keys in genesis and the strategy's `requireOperatorSignature` must agree. */
function requireOperators({ strategy }: ClusterDeclaration, { operators }: Genesis): void {
  if (strategy.attestation.requireOperatorSignature === operators.length > 0) return;
  throw new OperatorKeysError(strategy.name, operators.length);
}

/**
 * Commands that a node with a role limit and full rights may propose. Formation changes, seals and tokens could admit nodes without the limit, and
 * false hints could make replicas diverge.
 */
const openCommands: ReadonlySet<CommandKind> = new Set([
  "catalog",
  "leases",
  "puts",
  "fingerprints",
  "spaces",
  "spaceTrees",
  "timedRestore",
  "cosignature",
]);

/** The kind of a catalog command: that of the newest feature which a replica needs for it. */
function catalogKindOf(options: Parameters<CatalogParts["propose"]>[1]): CommandKind {
  if (options.isTimedRestore === true) return "timedRestore";
  if (options.isForSpaceTrees === true) return "spaceTrees";
  if (options.isForSpace === true) return "spaces";
  if (options.isHinted === true) return "hints";
  if (options.isFingerprinted === true) return "fingerprints";
  return options.isBatch === true ? "puts" : (options.needs ?? "catalog");
}

/** The lease of a singleton lasts for this many election timeouts, so that an election does not end it. */
const dutyLeaseElections = 10;
const minDutyLeaseMs = 3_000;
/** A lease that is revoked when its holder is evicted can be long enough to outlast stalls and short outages. */
const minRevocableLeaseMs = 10_000;
/** A takeover needs one lease and a few writes. Health allows this many leases for it. */
const takeoverLeases = 4;

/** A vote-only node waits this many election timeouts longer: the others draw their timers from one, and need time to win. */
const headStartElections = 2;

/** The log still has what a store fails to flush. */
function unlessDiskFull(error: unknown): void {
  if (!isDiskFull(error)) throw error;
}

/** What the parts of a member have in common. Each part's options name those that it uses. */
interface CommonParts
  extends Pick<ClusterLayers, "attestor" | "random">, Pick<RunningCluster, "transport" | "store" | "machine"> {
  readonly self: NodeId;
  readonly clock: ClusterClock;
  readonly genesis: Genesis;
  readonly logger: Logger;
}

/**
 * The runtime state of a cluster. Layers are built in order and released in reverse.
 *
 * @internal
 */
export class RunningCluster {
  readonly origin: ClusterOrigin;
  readonly store: MachineStore;
  readonly transport: Transport;
  readonly machine: ClusterMachine;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly membership: Membership;
  readonly formationView: FormationView;
  readonly loop: FormationLoop;
  /** The clock that this node uses as leader. */
  readonly time: ClockCheck;
  /** The declaration that this node follows. */
  readonly activeDeclaration: ActiveDeclaration;
  readonly sealer: Sealer;
  readonly orders: OrderServer;
  readonly approvals: ApprovalServer;
  readonly successions: SuccessionServer;
  readonly departures: DepartureServer;
  readonly names: NodeNames;
  readonly rights: NodeRights;
  readonly proofs: AdmissionProofs;
  readonly removal: RemovalNotice;
  /** Absent if the layers do not report free space. */
  readonly disk: DiskSpace | undefined;
  readonly archiver: ChainArchiver;
  readonly catalog: Catalog;
  /** Uses the local replica if there is one, else a remote one. */
  readonly sharedCatalog: Catalog;
  readonly #replicaListeners = new Set<() => void>();
  readonly localFace: Face;
  readonly remoteFace: Face | undefined;
  readonly duties: Duties | undefined;
  readonly healthWatch: HealthWatch;
  /** The declaration that the layers were built with. */
  readonly #started: ClusterDeclaration;
  readonly layers: ClusterLayers;
  readonly #common: CommonParts;
  readonly #abort = new AbortController();
  #stalls: StallDetector | undefined;
  #skipper: RevisionSkipper | undefined;
  readonly #clockSync: ClockSync;
  readonly #paths: PathProbes;
  readonly #versions: VersionMonitor;
  readonly #follower: FormationFollower;

  static async start(
    declaration: ClusterDeclaration,
    layers: ClusterLayers,
    factory: FaceFactory,
    stack: AsyncDisposableStack,
  ): Promise<RunningCluster> {
    const origin = await layers.origin();
    requireOperators(declaration, origin.genesis);
    const store = await layers.store();
    stack.defer(() => store.close().catch(unlessDiskFull));
    const transport = await layers.transport();
    stack.defer(() => transport.shutdown());
    const running = new RunningCluster({ declaration, layers, factory, origin, store, transport }, stack);
    await running.#startLayers(stack);
    // Not before, so that the former release can still open the store of a node whose start was refused.
    store.upgrade?.allowWhen(() => true);
    return running;
  }

  private constructor(
    parts: Pick<RunningCluster, "layers" | "origin" | "store" | "transport"> & {
      readonly declaration: ClusterDeclaration;
      readonly factory: FaceFactory;
    },
    stack: AsyncDisposableStack,
  ) {
    const { declaration, layers, origin, store, transport } = parts;
    const stopped = <T extends { stop(): void | Promise<void> }>(part: T): T => {
      stack.defer(() => part.stop());
      return part;
    };
    this.#started = declaration;
    this.layers = layers;
    this.origin = origin;
    this.store = store;
    this.transport = transport;
    const catalogLayer = layers.catalog();
    const { attestor, random, formats, policies, logger = silentLogger } = layers;
    const clock = layers.clock instanceof ClusterClock ? layers.clock : new ClusterClock(layers.clock);
    const { genesis } = origin;
    const machine = new ClusterMachine({
      store,
      attestor,
      clusterId: genesis.clusterId,
      catalog: catalogLayer.machine,
    });
    this.machine = machine;
    this.#common = { self: attestor.identity.id, attestor, genesis, transport, store, machine, clock, random, logger };
    this.activeDeclaration = this.#createActiveDeclaration();
    this.#follower = this.#createFollower();
    this.consensus = this.#createConsensus();
    stack.defer(() => this.consensus.shutdown());
    this.formationView = stopped(this.#createFormationView());
    this.removal = stopped(this.#createRemovalNotice());
    this.membership = this.#createMembership();
    stack.defer(() => this.membership.shutdown());
    this.disk = this.#createDiskSpace();
    stack.defer(() => this.disk?.stop());
    this.sealer = stopped(this.#createSealer());
    const { consensus, membership, formationView, activeDeclaration, sealer } = this;
    const shared = { ...this.#common, consensus, membership, formationView, activeDeclaration, sealer };
    this.#clockSync = stopped(this.#createClockSync());
    this.#paths = stopped(this.#createPathProbes());
    this.time = new ClockCheck({ consensus, clock, sync: this.#clockSync });
    this.#versions = this.#createVersionMonitor();
    const { hasVolumes } = layers;
    this.loop = new FormationLoop({ ...shared, time: this.time, versions: this.#versions, policies, hasVolumes });
    const tools = { ...shared, loop: this.loop, leader: () => this.#leader() };
    this.names = stopped(new NodeNames(tools, () => this.#follower.follow()));
    this.rights = new NodeRights({ ...tools, names: this.names, policy: layers.nodePolicy });
    const { names, rights } = this;
    stopped(new JoinServer({ ...tools, names, rights, identify: layers.identify, release: origin.version }));
    this.orders = stopped(new OrderServer({ ...tools, names: this.names }));
    this.approvals = stopped(new ApprovalServer({ ...tools, isRestricted: (id) => this.rights.isRestricted(id) }));
    this.successions = stopped(new SuccessionServer(tools));
    this.departures = stopped(new DepartureServer(tools));
    this.archiver = this.#createArchiver();
    this.proofs = stopped(this.#createProofs());
    this.catalog = this.#createCatalog(catalogLayer, stack);
    this.sharedCatalog = this.#shareCatalog(stack);
    this.localFace = parts.factory.create({ face: declaration.face, catalog: this.catalog, formats, clock, logger });
    stack.defer(() => this.localFace[Symbol.asyncDispose]());
    this.remoteFace = layers.remoteFace?.({ transport, replicas: () => this.#replicas() });
    this.duties = this.#createDuties();
    this.healthWatch = this.#createHealthWatch();
    stack.defer(() => this.remoteFace?.[Symbol.asyncDispose]());
  }

  #createConsensus(): Consensus<Uint8Array, Uint8Array> {
    const { layers, origin, transport } = this;
    const { electionTimeoutMs } = this.#started.strategy.consensus;
    return layers.consensus({
      declaration: this.#started,
      genesis: origin.genesis,
      transport,
      founding: origin.founding,
      campaignDelayMs: origin.voteOnly === true ? headStartElections * electionTimeoutMs : 0,
      leaderHint: () => this.likelyLeader(),
      mayLead: (peer) => !this.#isLimited(peer),
      mayPropose: (peer, command) => this.#mayPropose(peer, openEnvelope(command).kind),
    });
  }

  #createActiveDeclaration(): ActiveDeclaration {
    const { declarations, onDeclared } = this.layers;
    return new ActiveDeclaration({
      ...this.#common,
      declaration: this.#started,
      understand: declarations ?? understandBuiltIn,
      onAdopted: () => {
        // A declaration resolved too late applies at the next start.
        if (this.#abort.signal.aborted) return;
        publishKey(this.membership, declaredKey, this.activeDeclaration.mark());
        onDeclared?.(this.activeDeclaration.current);
        this.loop.kick();
      },
    });
  }

  #createFollower(): FormationFollower {
    return new FormationFollower({
      ...this.#common,
      activeDeclaration: this.activeDeclaration,
      membership: () => this.membership,
      formationView: () => this.formationView,
      names: () => this.names,
      onChange: () => {
        this.removal.isRemoved();
        this.#clockSync.poke();
        this.#replicaChanged();
      },
    });
  }

  /** Settings of the active strategy that take effect at this node's next start. */
  unadopted(): readonly string[] {
    return unadoptedSettings(this.#started, this.activeDeclaration.current);
  }

  #createFormationView(): FormationView {
    const { origin } = this;
    return new FormationView(
      {
        ...this.#common,
        recoveries: origin.recoveries ?? [],
        cadenceMs: () => this.activeDeclaration.current.strategy.reconciliationCadenceMs,
        isCurrent: () => this.#usesReplica() && this.consensus.status().quorum,
        onChange: () => this.#follower.follow(),
        onRefused: (member) => {
          // A removed node stops its programs, so a worker's word is not enough.
          if (this.#isLimited(member)) return;
          this.removal
            .ask(member)
            .catch((error: unknown) =>
              this.#common.logger.debug("a member did not say whether this node was removed", { error }),
            );
        },
      },
      origin.chain,
    );
  }

  #createRemovalNotice(): RemovalNotice {
    return new RemovalNotice({
      ...this.#common,
      formation: () => this.formationView.formation(),
      isRemovedInSeat: (id) => this.names.isRemoved(id),
      isLeaving: () => this.departures.isLeaving,
    });
  }

  #createVersionMonitor(): VersionMonitor {
    const { consensus, membership, formationView } = this;
    return new VersionMonitor({ ...this.#common, consensus, membership, formation: () => formationView.formation() });
  }

  #createMembership(): Membership {
    const { origin, transport, store } = this;
    return this.layers.membership({
      declaration: this.#started,
      genesis: origin.genesis,
      transport,
      keys: new Map([
        [memberKeys.storeId, origin.storeId],
        [memberKeys.zone, origin.zone],
        ...(origin.rack === undefined ? [] : [[memberKeys.rack, origin.rack] as const]),
        ...(origin.voteOnly === true ? [[voteOnlyKey, "1"] as const] : []),
        [pathsKey, encodePaths(new Map())],
        [declaredKey, this.activeDeclaration.mark()],
        ...releaseKeys(origin, store, this.formationView.formation().nodes.get(transport.localId)),
      ]),
      isKnown: (id) => this.formationView.isKnown(id),
      peers: () => [...this.formationView.formation().nodes.keys()],
    });
  }

  #createDiskSpace(): DiskSpace | undefined {
    const { freeBytes, diskBytes } = this.layers;
    if (freeBytes === undefined) return undefined;
    return new DiskSpace({
      ...this.#common,
      freeBytes,
      diskBytes,
      consensus: this.consensus,
      membership: this.membership,
      formation: () => this.formationView.formation(),
      isStalled: () => this.isStalled(),
    });
  }

  #createClockSync(): ClockSync {
    return new ClockSync({
      ...this.#common,
      metrics: this.layers.metrics ?? silentMetrics,
      sources: () => timeSources(this.formationView.formation(), this.consensus.status()),
      isLeader: () => this.#role() === "leader",
      committedMs: () => this.machine.formation.state?.timeMs ?? 0,
      onChange: (aheadMs) => {
        publishKey(this.membership, clockErrorKey, aheadMs === 0 ? "" : String(Math.round(aheadMs / 1000)));
        this.duties?.poke();
      },
    });
  }

  #createPathProbes(): PathProbes {
    return new PathProbes({
      ...this.#common,
      membership: this.membership,
      formation: () => this.formationView.formation(),
      suspicionMs: this.#started.strategy.membership.suspicionMs,
    });
  }

  #createLeaderMover(): LeaderMover {
    return new LeaderMover({
      ...this.#common,
      consensus: this.consensus,
      membership: this.membership,
      formation: () => this.formationView.formation(),
      isFit: () => this.#usesReplica() && this.activeDeclaration.refusal === undefined,
    });
  }

  #createSealer(): Sealer {
    return new Sealer({
      ...this.#common,
      propose: (command, options) => this.consensus.propose(command, options),
      signTimeoutMs: 4 * this.#started.strategy.consensus.electionTimeoutMs,
    });
  }

  #leader(): NodeId | undefined {
    return this.consensus.status().leader ?? this.likelyLeader();
  }

  #createArchiver(): ChainArchiver {
    const { clock } = this.layers;
    return new ChainArchiver({
      ...this.#common,
      propose: (command, options) => this.consensus.propose(command, options),
      holdsReplica: () => this.holdsReplica(),
      pause: () => sleep(1, { clock }),
    });
  }

  #createProofs(): AdmissionProofs {
    const { formationView } = this;
    return new AdmissionProofs({
      ...this.#common,
      formationView,
      clusterId: formationView.clusterId,
      cadenceMs: () => this.activeDeclaration.current.strategy.reconciliationCadenceMs,
      unheard: () => {
        const { members } = this.membership.view();
        return [...formationView.formation().nodes.keys()].filter(
          (id) => id !== this.#common.self && members.get(id)?.status !== "alive" && !this.names.isRemoved(id),
        );
      },
      shows: () => this.holdsReplica(),
    });
  }

  /** Order: transport, membership, consensus, genesis, the loops, and the face last. */
  async #startLayers(stack: AsyncDisposableStack): Promise<void> {
    const { transport, membership, consensus, machine, loop } = this;
    this.#skipper = this.#createSkipper();
    this.#follower.follow();
    await transport.start();
    await membership.start();
    await this.#versions.refuseOldCluster();
    this.#versions.publish();
    const holdsReplica = (): boolean => this.holdsReplica();
    void followMembers({ ...this.#common, membership, holdsReplica, signal: this.#abort.signal });
    stack.defer(
      machine.onApplied(() => {
        this.#follower.follow();
        this.disk?.applied();
        this.#versions.publish();
        if (this.#role() === "leader") this.formationView.announce();
      }),
    );
    stack.defer(consensus.onChange((status) => this.#consensusChanged(status)));
    await consensus.start(machine);
    this.#clockSync.start();
    this.#paths.start();
    await this.disk?.start();
    const { electionTimeoutMs } = this.#started.strategy.consensus;
    await proposeGenesis({ ...this.#common, origin: this.origin, electionTimeoutMs, consensus });
    loop.start();
    stack.defer(() => loop.stop());
    const mover = this.#createLeaderMover();
    mover.start();
    stack.defer(() => mover.stop());
    this.sealer.start(
      () => this.activeDeclaration.current.strategy.attestation.sealIntervalMs,
      () => consensus.status().role === "leader",
    );
    // Peers that wait for the renewal of a lease get this reason, and retry on the next leader.
    stack.defer(() => this.#abort.abort(refusedForNow("RAFT_NOT_LEADER", "this node is shutting down")));
    void this.#skipper?.run();
    await this.localFace.start();
    stack.defer(() => this.localFace.shutdown());
    await this.remoteFace?.start();
    const withdraw = this.layers.serveFace?.({ transport, face: this.localFace, limits: this.#limits() });
    if (withdraw !== undefined) stack.defer(withdraw);
    this.duties?.start();
    stack.defer(() => this.duties?.stop());
    const { stateCheck } = this.layers;
    const check = stateCheck && new StateCheck({ ...this.#common, ...stateCheck, consensus, membership });
    stack.defer(() => check?.stop());
    this.#stalls = new StallDetector({
      ...this.#common,
      consensus,
      hasOtherLeader: () => ![undefined, transport.localId].includes(this.#leader()),
      onChange: () => this.#replicaChanged(),
    });
    this.#stalls.start();
    stack.defer(() => this.#stalls?.stop());
    this.healthWatch.start();
    stack.defer(() => this.healthWatch.stop());
  }

  #createSkipper(): RevisionSkipper | undefined {
    const { rollback } = this.layers;
    if (rollback === undefined) return undefined;
    return new RevisionSkipper({
      ...this.#common,
      rollback,
      timeKnown: () => this.#clockSync.known(this.#abort.signal),
      consensus: this.consensus,
      formation: () => this.formationView.formation(),
      signal: this.#abort.signal,
    });
  }

  #limits(): NonNullable<ServeFaceParts["limits"]> {
    return {
      catalogFor: (peer) => this.rights.catalogFor(peer, this.catalog),
      isRestricted: (peer) => this.rights.isRestricted(peer),
      isCurrent: () => this.#usesReplica(),
    };
  }

  #replicaChanged(): void {
    this.duties?.poke();
    for (const listener of this.#replicaListeners) listener();
  }

  #shareCatalog(stack: AsyncDisposableStack): Catalog {
    const shared = this.layers.sharedCatalog?.({
      transport: this.transport,
      local: this.catalog,
      catalogFor: this.#limits().catalogFor,
      writesLocally: () => !this.#isRestricted(),
      replicas: () => this.#replicas(),
      holdsReplica: () => this.#usesReplica(),
      onReplicaChange: (listener) => {
        this.#replicaListeners.add(listener);
        return () => this.#replicaListeners.delete(listener);
      },
    });
    if (shared !== undefined) stack.defer(() => shared[Symbol.dispose]());
    return shared ?? this.catalog;
  }

  /** Undefined if the layers have no duties. */
  #createDuties(): Duties | undefined {
    const { duties, attestor, metrics } = this.layers;
    if (duties === undefined) return undefined;
    return new Duties({
      ...this.#common,
      duties: [apiDuty(() => this.localFace), storeDuty(this.consensus), ...duties],
      node: attestor.identity.id,
      catalog: this.catalog,
      membership: this.membership,
      formation: () => this.formationView.formation(),
      holdsReplica: () => this.#usesReplica(),
      knowsTime: () => this.#clockSync.isKnown(),
      chain: this.archiver,
      metrics,
      leaseTtlMs: this.#dutyLeaseMs(),
      revocableLeaseTtlMs: Math.max(minRevocableLeaseMs, this.#dutyLeaseMs()),
    });
  }

  #dutyLeaseMs(): number {
    return Math.max(minDutyLeaseMs, dutyLeaseElections * this.#started.strategy.consensus.electionTimeoutMs);
  }

  #createHealthWatch(): HealthWatch {
    const { consensus, membership, machine, formationView, duties } = this;
    // Health reports a cluster that is forming or has no quorum as such.
    const areDutiesDue = (): boolean =>
      this.holdsReplica()
        ? machine.formation.state?.formed === true && consensus.status().quorum
        : [...formationView.formation().nodes.values()].some(({ role }) => role === "master");
    const { clock } = this.#common;
    return new HealthWatch({
      ...this.#common,
      clock: { schedule: (periodMs, sample) => clock.schedule(alignedDelayMs(periodMs, clock), sample) },
      consensus,
      membership,
      formation: () => formationView.formation(),
      expectedDuties: () => (duties !== undefined && areDutiesDue() ? duties.names() : []),
      takeoverMs: takeoverLeases * this.#dutyLeaseMs(),
      forkedLog: this.layers.forkedLog,
      failingTasks: this.layers.failingTasks,
    });
  }

  /** A node's role limit never changes, so an old view of the formation is enough. */
  #isLimited(peer: NodeId): boolean {
    return this.formationView.formation().nodes.get(peer)?.limitedTo !== undefined;
  }

  /** True on a restricted node that holds a replica. Others do not know their rights. */
  #isRestricted(): boolean {
    const self = this.transport.localId;
    return this.#isLimited(self) && this.rights.isRestricted(self);
  }

  /** The leader does not look into commands, so a restricted node may only hand on an operator's signature. */
  #mayPropose(peer: NodeId, kind: CommandKind): boolean {
    if (this.rights.isRestricted(peer)) return kind === "cosignature";
    return openCommands.has(kind) || !this.#isLimited(peer);
  }

  /** True if this node has a running replica. */
  holdsReplica(): boolean {
    const role = this.#role();
    return role !== "stopped" && hasPlace({ id: this.transport.localId, role }, this.formationView.formation());
  }

  /** True while this node's replica applies no entries, as with a full or hung disk. The node then acts like one without a replica. */
  isStalled(): boolean {
    return this.#stalls?.isStalled === true;
  }

  #usesReplica(): boolean {
    return this.holdsReplica() && !this.isStalled();
  }

  #role(): ConsensusStatus["role"] {
    return this.consensus.role?.() ?? this.consensus.status().role;
  }

  /** The local face if this node has a working replica, else the remote one. */
  face(): Face {
    return this.#usesReplica() || this.remoteFace === undefined ? this.localFace : this.remoteFace;
  }

  /** The leader and term according to gossip, which may lag. Never this node. */
  likelyLeadership(): { readonly leader: NodeId; readonly term: number } | undefined {
    return gossipedLeadership(this.formationView.formation(), this.membership.view());
  }

  likelyLeader(): NodeId | undefined {
    return this.likelyLeadership()?.leader;
  }

  /** Asks the leader to remove this node. Rejects with `CLUSTER_LEAVE_REFUSED` if no other node can take its seat. */
  depart(options: { readonly signal: AbortSignal }): Promise<void> {
    return this.departures.request(options);
  }

  #createCatalog(layer: CatalogLayer, stack: AsyncDisposableStack): Catalog {
    const { consensus, transport, disk } = this;
    const readBarrier: typeof consensus.readBarrier = (options) =>
      reportingLag(consensus.readBarrier(options), consensus, this.layers.clock);
    const catalog = layer.create({
      store: this.store,
      propose: (command, options) => {
        if (this.#isRestricted()) return Promise.reject(new NodeRestrictedError("change resources"));
        const sealed = sealEnvelope(catalogKindOf(options), command);
        const proposal = this.#skipper?.holdsBack
          ? this.#skipper.beforeWrite(options).then(() => consensus.propose(sealed, options))
          : consensus.propose(sealed, options);
        return proposal.then(({ result }) => result);
      },
      mayBatch: () => true,
      mayFingerprint: () => true,
      mayHint: () => !this.#isLimited(transport.localId),
      mayUseSpaces: () => true,
      mayUseSpaceTrees: () => true,
      mayTimeRestores: () => true,
      ...(disk && { diskRoom: () => disk.room() }),
      logStatus: () => ({ ...consensus.status(), clusterId: this.formationView.clusterId }),
      leadership: new LogLeadership({ consensus, readBarrier, transport, leader: () => this.#leader() }),
      readBarrier: (options) =>
        readBarrier(options).then(() => (this.#skipper?.holdsBack ? this.#skipper.beforeRead(options) : undefined)),
      ageMs: () => this.#ageMs(),
    });
    stack.defer(() => catalog[Symbol.dispose]());
    stack.defer(
      transport.handle(protocols.lease, {
        onRequest: async (payload, { peer }) => {
          if (this.rights.isRestricted(peer)) throw new NodeRestrictedError("renew the leases of others");
          return catalog.answerLease(payload, { signal: this.#abort.signal, timeoutMs: leaseAnswerMs });
        },
      }),
    );
    return catalog;
  }

  /** Milliseconds since this replica lost its quorum; 0 while it has one. */
  #ageMs(): number {
    const status = this.consensus.status();
    return status.quorum ? 0 : status.quorumSinceMs;
  }

  #replicas(): readonly NodeId[] {
    const replicas = replicasByPreference(this.formationView.formation(), this.membership.view());
    return replicas.filter((id) => !this.names.isRemoved(id));
  }

  #consensusChanged(status: ConsensusStatus): void {
    if (status.withheld === "duplicate") this.#follower.standDown();
    publishLeadership(this.membership, status);
    this.#clockSync.poke();
    for (const listener of this.#replicaListeners) listener();
  }
}
