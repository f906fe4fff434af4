import { existsSync } from "node:fs";
import { loadIdentity, loadOrCreateIdentity } from "@revoada/attest-blake3";
import { type Cluster, fileArchive, type ChainLimits, type ClusterDeclaration } from "@revoada/cluster";
import {
  isFabricError,
  shortId,
  type Catalog,
  type Clock,
  type FabricError,
  type LimitedRole,
  type Logger,
  type NodeId,
  type Random,
} from "@revoada/fabric";
import { nodeDisk } from "@revoada/fabric/node";
import { sleep } from "@revoada/workload";
import type { NodeConfig } from "../../../apps/node/src/config/config.ts";
import type { LogLevel } from "../../../apps/node/src/config/settings.ts";
import type { DataDirectory } from "./data-directory/data-directory.ts";
import type { NodeFile } from "./data-directory/node-file.ts";
import { NameChangedError, NodeFailedError, NotReloadableError } from "./errors.ts";
import { stopProcesses } from "./workloads/process-runtime.ts";
import { version } from "../../../apps/node/src/version.ts";
import { advertisedAddresses } from "./peers/addresses.ts";
import { startControl } from "./control/control-socket.ts";
import type { MetricsRegistry } from "./monitoring/metrics.ts";
import { NameKeeper } from "./node-name.ts";
import type { ReleaseStack } from "../../fabric/src/util/release-stack.ts";
import type { NodeServices } from "./services.ts";
import type { PreparedNode } from "./start/prepare.ts";
import { compareSettings, findingSettings, logReload, type ReloadReport } from "../../../apps/node/src/daemon/reload.ts";
import { knownTopologies } from "../../../apps/node/src/daemon/topologies.ts";
import { measureProcess } from "./monitoring/process-metrics.ts";
import { describeStatus, restartingKey, type NodeStatus } from "./monitoring/status.ts";
import { type AdminEndpoint, collectGauges, healthFacts } from "./monitoring/admin-endpoint.ts";
import { admitBootstrapNodes, meetCluster, startDiscovery, writeFirstToken } from "./start/founder.ts";

/** Why a node stopped. */
export type NodeEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "left" }
  /** The key was rotated: restart with the same directory. */
  | { readonly reason: "rotated" }
  | { readonly reason: "failed"; readonly error: unknown };

/** A running node. */
export interface RunningNode {
  status(): NodeStatus;
  /** Transfers leadership and stops. The node stays a member. Idempotent. */
  stop(): Promise<void>;
  /** Leaves the cluster and stops. If the cluster refuses, rejects and keeps running. */
  leave(options: { readonly timeoutMs: number }): Promise<void>;
  /**
   * Commits the next key and stops for a restart. Resolves with the new id. If the cluster refuses, rejects and keeps
   * running.
   */
  rotateKey(options: { readonly timeoutMs: number }): Promise<NodeId>;
  /** Applies the reloadable settings. If any setting is invalid, rejects and changes nothing. */
  reload(): Promise<ReloadReport>;
  /** Resolves with the reason once the node has stopped. */
  readonly ended: Promise<NodeEnd>;
}

export interface StartOptions {
  readonly config: NodeConfig;
  readonly logger: Logger;
  /** Abandons a start that is under way. */
  readonly signal: AbortSignal;
  /** Rereads the settings. Absent if they cannot be reloaded. */
  readonly reread?: () => Promise<NodeConfig>;
  /** Changes the log level. */
  readonly setLogLevel?: (level: LogLevel) => void;
}

/** The timeout for leadership transfer on shutdown. */
const maxHandOverMs = 5_000;
/** The timeout for resuming an interrupted key rotation. */
const resumeTimeoutMs = 60_000;
/** How long a start waits for the log to apply a rotation that was made while the node was stopped. */
const ownPlaceWaitMs = 10_000;
const removalCheckMs = 500;
const displacedGraceMs = 10_000;
/** The most chain data that a node without a replica stores during a key rotation. */
const maxChainBytes = 12 * 1024 * 1024;

/** A directory archive with its retention. */
export function archiveOf(directory: string, { chainKeepBlocks }: NodeConfig): ChainLimits {
  const keep = chainKeepBlocks === undefined ? {} : { keepBlocks: chainKeepBlocks };
  return { sink: fileArchive(nodeDisk(directory), directory), ...keep };
}

/** The root cause of a replica failure. */
export function rootOf(error: unknown): unknown {
  if (!isFabricError(error, "RAFT_STOPPED", "RAFT_MACHINE_FAILED") || !isFabricError(error.cause)) return error;
  return rootOf(error.cause);
}

interface NodeParts extends Omit<StartOptions, "signal"> {
  readonly data: DataDirectory;
  readonly node: PreparedNode;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: MetricsRegistry;
  readonly cluster: Cluster;
  readonly admin: AdminEndpoint;
  readonly services: NodeServices;
}

/** The life cycle of a started node: reload, key rotation, leave and stop. */
export class NodeProcess implements RunningNode {
  readonly ended: Promise<NodeEnd>;
  readonly #parts: NodeParts;
  readonly #taken: ReleaseStack;
  readonly #abort = new AbortController();
  readonly #started = Promise.withResolvers<void>();
  readonly #startedMs: number;
  readonly #end: (end: NodeEnd) => void;
  #file: NodeFile;
  #config: NodeConfig;
  /** Serializes writes of the node file. */
  #saving: Promise<void> = Promise.resolve();
  #reloading: Promise<unknown> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(parts: NodeParts, taken: ReleaseStack) {
    this.#parts = parts;
    this.#taken = taken;
    this.#file = parts.node.file;
    this.#config = parts.config;
    this.#startedMs = parts.clock.monotonicMs();
    const { promise, resolve } = Promise.withResolvers<NodeEnd>();
    this.ended = promise;
    this.#end = resolve;
  }

  async start(): Promise<void> {
    const { node, cluster, clock, metrics, logger, admin } = this.#parts;
    this.#taken.defer(measureProcess(metrics, { version, startedMs: clock.wallMs() }));
    const founding = { ...this.#parts, signal: this.#abort.signal };
    await startDiscovery(founding);
    await cluster.start();
    this.#taken.use(cluster);
    meetCluster(founding);
    this.#taken.defer(() => node.peers.save());
    this.#taken.defer(() => this.#abort.abort());
    void node.peers.follow(cluster.running().membership, this.#abort.signal);
    const [listen] = node.transport.listening();
    if (listen !== undefined && listen !== this.#file.listen) await this.#save({ listen });
    const { consensus } = cluster.running();
    this.#taken.defer(consensus.onChange((status) => this.#watchReplica(status.role)));
    this.#watchReplica(consensus.status().role);
    metrics.collect((page) => collectGauges(cluster, page));
    admin.health = () => healthFacts(cluster, this.#parts.services.certificateProblems());
    const keeper = this.#keepName();
    if (node.origin.founding) await writeFirstToken(founding);
    if (node.expectation?.isFounder === true) void admitBootstrapNodes(founding, node.expectation);
    await this.#awaitOwnPlace();
    this.#startServices(keeper);
    void this.#endProgramsOnRemoval();
    this.#taken.use(await this.#openControl());
    this.#started.resolve();
    void this.#resumeRotation();
    const { id, cluster: clusterId } = this.status();
    logger.info("the node is up", {
      node: shortId(id),
      name: node.name.value,
      cluster: shortId(clusterId),
      listen,
      admin: admin.address,
      declaration: cluster.id(),
    });
  }

  get config(): NodeConfig {
    return this.#config;
  }

  #keepName(): NameKeeper {
    const { node } = this.#parts;
    const onRefused = (why: FabricError): void => void this.#started.promise.then(() => this.fail(why));
    const own = { id: node.identity.identity.id, name: node.name };
    return new NameKeeper({ ...this.#parts, ...own, signal: this.#abort.signal, onRefused });
  }

  /** Faces look this node up for the addresses in their certificates and endpoints. */
  async #awaitOwnPlace(): Promise<void> {
    const { cluster, node, clock } = this.#parts;
    const isPending = (): boolean => {
      const { nodes } = cluster.formation();
      return !nodes.has(node.identity.identity.id) && node.formerIds.some((id) => nodes.has(id));
    };
    const untilMs = clock.monotonicMs() + ownPlaceWaitMs;
    while (this.#stopping === undefined && isPending() && clock.monotonicMs() < untilMs)
      await sleep(20, { clock, signal: this.#abort.signal });
  }

  #startServices(keeper: NameKeeper): void {
    const { services, config, data, node, ...parts } = this.#parts;
    const guard = (catalog: Catalog): Catalog => keeper.guard(catalog);
    services.start({ ...parts, config, node, name: node.name.value, guard, directory: data.paths.directory });
    this.#taken.use(services);
  }

  /** The cluster has replaced the pods of a removed node, and may give its name to another machine. */
  async #endProgramsOnRemoval(): Promise<void> {
    const { cluster, services, clock } = this.#parts;
    while (this.#stopping === undefined && cluster.isRunning()) {
      if (cluster.running().removal.isRemoved()) return services.endPrograms();
      await sleep(removalCheckMs, { clock, signal: this.#abort.signal });
    }
  }

  /** Saves a new active declaration for the next start. */
  declared(declaration: ClusterDeclaration): void {
    this.#save({ declaration: declaration.encode() }).catch((error: unknown) =>
      this.#parts.logger.warn("failed to save the active declaration; the next start reads it from the log", {
        error: String(error),
      }),
    );
  }

  #save(change: Partial<NodeFile>): Promise<void> {
    this.#file = { ...this.#file, ...change };
    const file = this.#file;
    const saved = this.#saving.then(() => this.#parts.data.writeNode(file));
    this.#saving = saved.catch(() => undefined);
    return saved;
  }

  /** Applies the reloadable settings. If any setting is invalid, rejects and changes nothing. */
  reload(): Promise<ReloadReport> {
    const turn = this.#reloading.then(() => this.#reload());
    this.#reloading = turn.catch(() => undefined);
    return turn;
  }

  async #reload(): Promise<ReloadReport> {
    const { reread, cluster, node, setLogLevel, logger } = this.#parts;
    if (reread === undefined) throw new NotReloadableError();
    const next = await reread();
    if (next.name !== undefined && next.name !== node.name.value)
      throw new NameChangedError(node.name.value, next.name);
    const { taken, report } = await compareSettings(this.#config, next, cluster.declaration);
    const looks = report.changed.some(({ name }) => findingSettings.includes(name));
    if (looks) await node.finding.reconfigure(taken);
    this.#config = taken;
    if (report.changed.some(({ name }) => name === "logLevel")) setLogLevel?.(taken.logLevel);
    await cluster.running().activeDeclaration.again();
    logReload(logger, report);
    return report;
  }

  status(): NodeStatus {
    const { cluster, config, data, node, clock, admin, services } = this.#parts;
    return describeStatus(cluster, {
      version,
      dataDir: data.paths.directory,
      admin: admin.address,
      advertise: advertisedAddresses(config.advertise, node.transport.listening()),
      uptimeMs: clock.monotonicMs() - this.#startedMs,
      faces: services.reports(),
      runtimes: services.runtimes(),
    });
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop({ reason: "stopped" });
    return this.#stopping;
  }

  /** Stops after an error that requires a restart. */
  fail(error: FabricError): void {
    this.#stopping ??= this.#stop({ reason: "failed", error });
  }

  async leave(options: { readonly timeoutMs: number }): Promise<void> {
    const { cluster, logger } = this.#parts;
    logger.info("leaving the cluster");
    await cluster.leave(options);
    await this.#save({ left: true });
    // Let the response go out before the socket closes.
    this.#parts.clock.schedule(100, () => {
      this.#stopping ??= this.#stop({ reason: "left" });
    });
  }

  async rotateKey(options: { readonly timeoutMs: number }): Promise<NodeId> {
    const { cluster, data, node, logger, clock } = this.#parts;
    const { identity } = await loadOrCreateIdentity(data.paths.nextKey);
    logger.info("rotating the key", { next: shortId(identity.id) });
    try {
      await cluster.nameSuccessor(identity.id, options);
    } catch (error) {
      // Discard the key after a definite refusal. If the outcome is unknown, the next start resumes with it.
      const isOver = isFabricError(error) && !error.retryable && !cluster.formation().nodes.has(identity.id);
      if (isOver) await data.dropNextKey();
      throw error;
    }
    const running = cluster.running();
    // The directory now belongs to the new key. A node without a log proves its admission with the chain.
    const chain = running.holdsReplica() ? {} : { chain: running.formationView.prove({ height: 0 }, maxChainBytes) };
    await data.writeName(node.name.value);
    await data.addFormerId(node.identity.identity.id);
    await this.#save({ node: identity.id, ...chain });
    // Let the response go out before the socket closes.
    clock.schedule(100, () => {
      this.#stopping ??= this.#stop({ reason: "rotated" });
    });
    return identity.id;
  }

  /** Completes a rotation interrupted by a crash, or discards one that the cluster abandoned. */
  async #resumeRotation(): Promise<void> {
    const { cluster, data, logger } = this.#parts;
    if (!existsSync(data.paths.nextKey)) return;
    try {
      const { identity } = await loadIdentity(data.paths.nextKey);
      if (cluster.formation().tombstones.has(identity.id)) await data.dropNextKey();
      else await this.rotateKey({ timeoutMs: resumeTimeoutMs });
    } catch (error) {
      if (!this.#abort.signal.aborted)
        logger.warn("key rotation is incomplete; run revoada key rotate to resume it", {
          error: String(error),
        });
    }
  }

  async #stop(end: NodeEnd): Promise<void> {
    const { logger } = this.#parts;
    logger.info("stopping", { reason: end.reason });
    const isDisplaced = end.reason === "failed" && isFabricError(end.error, "CLUSTER_NAME_LOST");
    await this.#parts.services.beforeStop(isDisplaced ? "left" : end.reason);
    // So soon after the start, the agent may not have found the programs of the previous daemon.
    if (isDisplaced)
      await stopProcesses(this.#parts.data.paths.directory, displacedGraceMs).catch((error: unknown) =>
        logger.error("failed to stop the programs of this node", { error }),
      );
    if (end.reason === "stopped" || end.reason === "rotated") await this.#announceRestart();
    try {
      await this.#taken.release();
      logger.info("stopped");
      this.#end(end);
    } catch (error) {
      this.#end(end.reason === "failed" ? end : { reason: "failed", error });
    }
  }

  /** Announces the restart in gossip and transfers leadership, each with a timeout. */
  async #announceRestart(): Promise<void> {
    const { cluster, logger } = this.#parts;
    const { electionTimeoutMs } = cluster.declaration.strategy.consensus;
    try {
      cluster.running().membership.set(restartingKey, "1");
      const heir = await cluster.handOver({ timeoutMs: Math.min(maxHandOverMs, 10 * electionTimeoutMs) });
      if (heir !== undefined) logger.info("transferred leadership", { to: shortId(heir) });
    } catch (error) {
      logger.warn("leadership transfer failed", { error: String(error) });
    }
  }

  /** Stops the node if its replica fails, because state and log may have diverged. */
  #watchReplica(role: string): void {
    if (role !== "stopped" || this.#stopping !== undefined) return;
    this.#stopping = this.#whyStopped().then((error) => {
      this.#parts.logger.error("the replica stopped", {
        code: isFabricError(error) ? error.code : undefined,
        error: String(error),
      });
      return this.#stop({ reason: "failed", error });
    });
  }

  async #whyStopped(): Promise<unknown> {
    try {
      await this.#parts.cluster.running().consensus.readBarrier({ timeoutMs: 1000 });
      return new NodeFailedError("NODE_REPLICA_STOPPED", "the replica stopped by itself");
    } catch (error) {
      return rootOf(error);
    }
  }

  async #createToken(options: {
    readonly ttlMs: number;
    readonly uses: number;
    readonly label?: string;
    readonly limitedTo?: LimitedRole;
    readonly fullRights?: boolean;
    readonly signal: AbortSignal;
  }): Promise<string> {
    const { cluster, node } = this.#parts;
    return node.attestor.encodeToken(await cluster.createToken(options));
  }

  async #openControl(): Promise<AsyncDisposable> {
    const { cluster, data, node, logger } = this.#parts;
    return startControl({
      path: await data.chooseSocket(),
      logger,
      host: {
        cluster,
        attestor: node.attestor,
        services: this.#parts.services,
        status: () => this.status(),
        leave: (options) => this.leave(options),
        rotateKey: (options) => this.rotateKey(options),
        findTopology: async (name, options) =>
          (await knownTopologies(this.#config.topology, this.#config.topologyPackages))(name, options),
        reload: () => this.reload(),
        createToken: (options) => this.#createToken(options),
        wallMs: () => this.#parts.clock.wallMs(),
        archiveTo: (directory) => {
          const to = directory ?? this.#parts.config.chainArchiveDir;
          return to === undefined ? undefined : archiveOf(to, this.#parts.config);
        },
      },
    });
  }
}
