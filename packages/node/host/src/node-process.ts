import { existsSync } from "node:fs";
import { loadOrCreateIdentity } from "@revoada/attest-blake3";
import { loadIdentity } from "@revoada/attest-blake3/internal";
import type { AuditLog } from "@revoada/audit";
import { controlRegistry, controlServer, type ControlServerOptions } from "@revoada/control";
import {
  type ClusterOverview,
  type FabricError,
  isFabricError,
  type JoinToken,
  type MethodAudit,
  type NodeId,
  type ServiceKey,
} from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { ClusterDeclaration, ClusterMember, ClusterOperations } from "@revoada/formation";
import { validate } from "@revoada/service-kit";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import {
  committedVersionOf,
  deferOrRun,
  disposeAll,
  ignore,
  Mutex,
  ownVersion,
  sleep,
  sleepAligned,
  useOrDispose,
} from "@revoada/utils";
import type { AuditNode, AuditReport, AuditSearch } from "./audit/report.ts";
import { serveAudit } from "./audit/serve.ts";
import { issueKubeconfig } from "./control/access-control.ts";
import { registerControl } from "./control/control.ts";
import { kubeconfigOrder, type UserOrder } from "./control/methods.ts";
import type { DataDirectory } from "./data-directory/data-directory.ts";
import type { NodeFile } from "./data-directory/node-file.ts";
import { tokenDefaults } from "./defaults.ts";
import { NodeFailedError } from "./errors.ts";
import type { NodeEnvironment } from "./layers.ts";
import { type AdminEndpoint, collectGauges, healthFacts } from "./monitoring/admin-endpoint.ts";
import type { MetricsRegistry } from "./monitoring/metrics.ts";
import { problemGauges } from "./monitoring/problems.ts";
import { measureProcess } from "./monitoring/process-metrics.ts";
import { type CoreStatus, describeStatus, restartingKey } from "./monitoring/status.ts";
import { collectReleases } from "./monitoring/upgrade.ts";
import { NameKeeper, removedWhileDead } from "./node-name.ts";
import type { NodeServices } from "./node-services.ts";
import { archiveOf, type CoreOptions, topologiesOf } from "./options.ts";
import { advertisedAddresses } from "./peers/addresses.ts";
import type { DiscoverySource } from "./peers/sources.ts";
import { admitBootstrapNodes, meetCluster, startDiscovery, writeFirstToken } from "./start/founder.ts";
import type { PreparedNode } from "./start/prepared-node.ts";
import { Rejoiner } from "./start/rejoining.ts";
import type { TaskRunner } from "./thread/task-runner.ts";
import { version } from "./version.ts";

/** Why a node stopped. */
export type NodeEnd =
  | { readonly reason: "stopped" }
  | { readonly reason: "left" }
  /** The key was rotated: restart with the same directory. */
  | { readonly reason: "rotated" }
  | { readonly reason: "failed"; readonly error: unknown };

/** A running node, without the members that stand for its services. */
export interface CoreNode {
  readonly name: string;
  /** The cluster as this node sees it: resources, health, and the orders of operators. */
  readonly cluster: ClusterOperations;
  /** Incidents, health, backups, addresses and volumes. Needs no quorum. */
  readonly overview: ClusterOverview;
  status(): CoreStatus;
  /** What one of the node's services offers under a key. Ask when you use it: a restart replaces it. Throws `SERVICE_MISSING`. */
  service<Api>(key: ServiceKey<Api>): Api;
  /** Transfers leadership and stops. The node stays a member, and its programs keep running. Idempotent. */
  stop(): Promise<void>;
  /** Stops the programs too, and hands nothing over: for a cluster that is thrown away. */
  discard(): Promise<void>;
  /** Leaves the cluster, deletes its copies of the encryption keys and the log, and stops. If the cluster refuses, rejects and keeps running. */
  leave(options: { readonly timeoutMs: number }): Promise<void>;
  /**
   * Commits the next key and stops for a restart. Resolves with the new id. If the cluster refuses, rejects and keeps
   * running.
   */
  rotateKey(options: { readonly timeoutMs: number }): Promise<NodeId>;
  /** A kubeconfig for all live API servers, by default an administrator's for a year. Rejects with `FACE_NO_KUBERNETES`. */
  kubeconfig(order?: Partial<UserOrder>): Promise<string>;
  /** A token for the option `join` of other nodes. By default it admits 64 nodes within an hour. */
  joinToken(options?: Partial<Parameters<ClusterOperations["createToken"]>[0]>): Promise<string>;
  /** Merges the newest matching records of the members' audit logs, and names the members that gave none. Needs no quorum. */
  searchAudit(search?: AuditSearch): Promise<AuditReport>;
  /** Replaces the discovery sources. If one cannot start, keeps the previous ones and rejects. */
  rediscover(sources: readonly DiscoverySource[]): Promise<void>;
  /** Resolves with the reason once the node has stopped. */
  readonly ended: Promise<NodeEnd>;
}

/** The timeout for leadership transfer on shutdown. */
const maxHandOverMs = 5_000;
/** The timeout for resuming an interrupted key rotation. */
const resumeTimeoutMs = 60_000;
/** How long a start waits for the log to apply a rotation that was made while the node was stopped. */
const ownPlaceWaitMs = 10_000;
const removalCheckMs = 500;
const saveRetryMs = 1_000;
/** The most chain data that a node without a replica stores during a key rotation. */
const maxChainBytes = 12 * 1024 * 1024;

/** The root cause of a replica failure. */
export function rootOf(error: unknown): unknown {
  if (!isFabricError(error, "RAFT_STOPPED", "RAFT_MACHINE_FAILED") || !isFabricError(error.cause)) return error;
  return rootOf(error.cause);
}

export interface NodeParts extends NodeEnvironment {
  readonly config: CoreOptions;
  readonly data: DataDirectory;
  readonly node: PreparedNode;
  readonly token: JoinToken | undefined;
  readonly metrics: MetricsRegistry;
  readonly cluster: ClusterMember;
  readonly admin: AdminEndpoint;
  readonly services: NodeServices;
  readonly tasks: TaskRunner;
  /** Abandons the start. */
  readonly signal: AbortSignal;
  readonly audit?:
    | {
        readonly log: AuditLog;
        /** Makes what records the calls of the control socket, by the rule of each method. */
        controlObserver(auditOf: (method: string) => MethodAudit | undefined): ControlServerOptions["onCall"];
      }
    | undefined;
}

/** The life cycle of a started node: key rotation, leave and stop. */
export class NodeProcess implements CoreNode {
  readonly name: string;
  readonly cluster: ClusterOperations;
  readonly ended: Promise<NodeEnd>;
  readonly #parts: NodeParts;
  readonly #taken: AsyncDisposableStack;
  readonly #abort = new AbortController();
  readonly #started = Promise.withResolvers<void>();
  readonly #startedMs: number;
  readonly #end: (end: NodeEnd) => void;
  readonly #rejoiner: Rejoiner;
  #file: NodeFile;
  /** Serializes writes of the node file. */
  readonly #saveMutex = new Mutex();
  #stopping: Promise<void> | undefined;

  constructor(parts: NodeParts, taken: AsyncDisposableStack) {
    this.#parts = parts;
    this.#taken = taken;
    this.#file = parts.node.file;
    this.#rejoiner = new Rejoiner({ ...parts, signal: this.#abort.signal, save: (change) => this.#save(change) });
    this.name = parts.node.name.value;
    this.cluster = parts.cluster;
    this.#startedMs = parts.clock.monotonicMs();
    const { promise, resolve } = Promise.withResolvers<NodeEnd>();
    this.ended = promise;
    this.#end = resolve;
  }

  async start(): Promise<void> {
    const { node, cluster, config, services, clock, metrics, logger, admin } = this.#parts;
    if (config.adminListen !== undefined)
      deferOrRun(this.#taken, measureProcess(metrics, { version, startedMs: clock.wallMs() }, clock));
    const founding = { ...this.#parts, signal: this.#abort.signal };
    await startDiscovery(founding);
    await cluster.start();
    useOrDispose(this.#taken, cluster);
    meetCluster(founding);
    deferOrRun(this.#taken, () => node.peers.save());
    // A write of the node file must end before the directory's lock is released.
    deferOrRun(this.#taken, () => this.#saveMutex.run(() => Promise.resolve()));
    deferOrRun(this.#taken, () => this.#abort.abort());
    void node.peers.follow(cluster.gossip(), () => cluster.formation(), this.#abort.signal);
    const [listen] = node.transport.listening();
    const moved = listen !== undefined && listen !== this.#file.listen ? { listen } : undefined;
    if (node.isUnsaved === true) void this.#saveOnceItFits(moved ?? {});
    else if (moved !== undefined) await this.#save(moved);
    const { consensus } = cluster.replica();
    deferOrRun(
      this.#taken,
      consensus.onChange((status) => this.#watchReplica(status.role)),
    );
    this.#watchReplica(consensus.status().role);
    metrics.collect((page) => collectGauges(cluster, page));
    metrics.collect(() => collectReleases(cluster, metrics));
    metrics.collect(problemGauges(() => services.set.problems()));
    admin.health = () => healthFacts(cluster, services.certificateProblems(), services.set.problems());
    const keeper = this.#keepName();
    if (node.origin.founding) await writeFirstToken(founding);
    if (node.expectation?.isFounder === true) void admitBootstrapNodes(founding, node.expectation);
    await this.#awaitOwnPlace();
    const control = controlRegistry();
    // The node's own methods come first, so that a service which takes one of their names is the one that fails.
    const commands = this.#registerControl(control);
    await useOrDispose(this.#taken, services).start({
      ...this.#parts,
      options: config,
      control,
      guard: (catalog) => keeper.guard(catalog),
      signal: AbortSignal.any([this.#parts.signal, this.#abort.signal]),
    });
    serveAudit(this.#auditNode(), commands);
    useOrDispose(this.#taken, await this.#openControl(control, commands));
    this.#started.resolve();
    void this.#watchExclusion();
    void this.#recordClusterVersion();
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

  /** The cluster has replaced the pods of a removed or forgotten node, and may give its name to another machine. */
  async #watchExclusion(): Promise<void> {
    const { cluster, services, token, clock } = this.#parts;
    if (token !== undefined) void this.#rejoiner.offer(token);
    while (this.#stopping === undefined && cluster.isRunning()) {
      if (token !== undefined && cluster.exclusion() === "forgotten") await this.#rejoiner.offer(token);
      if (this.#abort.signal.aborted) return;
      const exclusion = cluster.exclusion();
      if (exclusion === "removed-in-seat")
        return this.fail(removedWhileDead(this.name, this.#parts.data.paths.directory));
      if (exclusion !== undefined) return services.set.afterLeave();
      await sleepAligned(removalCheckMs, { clock, signal: this.#abort.signal });
    }
  }

  /** Waits until the cluster has committed this build's version, and saves it. An older build would otherwise start from this directory, and vote. */
  async #recordClusterVersion(): Promise<void> {
    const { cluster, clock } = this.#parts;
    const { signal } = this.#abort;
    while (this.#stopping === undefined && cluster.isRunning() && this.#file.clusterVersion !== ownVersion) {
      const members = [...cluster.gossip().view().members.values()];
      if (committedVersionOf(members.map(({ keys }) => keys)) === ownVersion)
        return this.#saveOnceItFits({ clusterVersion: ownVersion });
      await sleepAligned(removalCheckMs, { clock, signal });
    }
  }

  /** Saves a new active declaration for the next start. */
  declared(declaration: ClusterDeclaration): void {
    this.#save({ declaration: declaration.encode() }).catch((error: unknown) =>
      this.#parts.logger.warn("failed to save the active declaration; the next start reads it from the log", {
        error,
      }),
    );
  }

  async #saveOnceItFits(change: Partial<NodeFile>): Promise<void> {
    const { signal } = this.#abort;
    while (!signal.aborted) {
      try {
        return await this.#save(change);
      } catch {
        await sleep(saveRetryMs, { clock: this.#parts.clock, signal });
      }
    }
  }

  #save(change: Partial<NodeFile>): Promise<void> {
    this.#file = { ...this.#file, ...change };
    const file = this.#file;
    return this.#saveMutex.run(() => this.#parts.data.writeNode(file));
  }

  rediscover(sources: readonly DiscoverySource[]): Promise<void> {
    return this.#parts.node.discovery.reconfigure(sources);
  }

  async kubeconfig(order?: unknown): Promise<string> {
    return issueKubeconfig(
      this.#parts.services,
      this.#file.cluster,
      await validate(kubeconfigOrder, order ?? {}, "kubeconfig"),
    );
  }

  service<Api>(key: ServiceKey<Api>): Api {
    return this.#parts.services.service(key);
  }

  get overview(): ClusterOverview {
    return this.#parts.services.overview;
  }

  async searchAudit(search: AuditSearch = {}): Promise<AuditReport> {
    return (await import("./audit/search.ts")).searchCluster(this.#auditNode(), search);
  }

  #auditNode(): AuditNode {
    return { ...this.#parts.services.context, log: this.#parts.audit?.log };
  }

  async joinToken(options?: Parameters<CoreNode["joinToken"]>[0]): Promise<string> {
    const { cluster, node } = this.#parts;
    if (options?.limitedTo !== undefined && options.fullRights !== true)
      await cluster.rights().enforce(options.signal ?? this.#abort.signal);
    return node.attestor.encodeToken(await cluster.createToken({ ...tokenDefaults, ...options }));
  }

  status(): CoreStatus {
    const { cluster, config, data, node, clock, admin, services } = this.#parts;
    const status = describeStatus(cluster, {
      version,
      dataDir: data.paths.directory,
      admin: admin.address,
      listen: node.transport.listening(),
      advertise: advertisedAddresses(config.advertise, node.transport.listening()),
      uptimeMs: clock.monotonicMs() - this.#startedMs,
      faces: services.reports(),
      services: services.set.statuses(),
      problems: services.set.problems(),
      audit: this.#parts.audit?.log.status(),
      restarts: this.#parts.tasks.restarts(),
    });
    return { ...status, ...services.statusFields() };
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop({ reason: "stopped" });
    return this.#stopping;
  }

  async discard(): Promise<void> {
    await (this.#stopping ??= this.#stop({ reason: "stopped" }, true));
    // The node may have been stopped before.
    await this.#parts.services.set.afterLeave();
  }

  /** Stops after an error that requires a restart. */
  fail(error: FabricError): void {
    this.#stopping ??= this.#stop({ reason: "failed", error });
  }

  async leave(options: { readonly timeoutMs: number }): Promise<void> {
    const { cluster, logger } = this.#parts;
    logger.info("leaving the cluster");
    // A member that takes this one's place needs the keys first.
    await this.#parts.services.access.keyring.reconcile().catch(ignore("keys that no member holds are kept"));
    await this.#parts.services.set.aroundLeave(() => cluster.leave(options));
    await this.#save({ left: true });
    await this.#eraseKeys();
    // Let the response go out before the socket closes.
    this.#parts.clock.schedule(100, () => {
      this.#stopping ??= this.#stop({ reason: "left" });
    });
  }

  /** The node has left whatever happens here, so a failure is only logged. */
  async #eraseKeys(): Promise<void> {
    const { services, data, logger } = this.#parts;
    const remedy = "revoada reset removes them";
    data.eraseKeysOnClose();
    try {
      const files = await services.access.keyring.erase();
      if (files.length > 0)
        logger.warn("keeping encryption keys that no member holds", { files: files.join(), remedy });
    } catch (error) {
      logger.warn("failed to remove the encryption keys", { error, remedy });
    }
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
    // The directory now belongs to the new key. A node without a log proves its admission with the chain.
    const chain = cluster.replica().holdsReplica()
      ? {}
      : { chain: cluster.sealedChain().prove({ height: 0 }, maxChainBytes) };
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
          error,
        });
    }
  }

  async #stop(end: NodeEnd, isDiscarded = false): Promise<void> {
    const { logger } = this.#parts;
    logger.info("stopping", { reason: end.reason });
    const isDisplaced = end.reason === "failed" && isFabricError(end.error, "CLUSTER_NAME_LOST");
    await this.#parts.services.set.beforeStop(isDisplaced || isDiscarded ? "left" : end.reason);
    if ((end.reason === "stopped" && !isDiscarded) || end.reason === "rotated") await this.#announceRestart();
    try {
      await disposeAll(this.#taken);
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
      cluster.gossip().set(restartingKey, "1");
      const heir = await cluster.handOver({ timeoutMs: Math.min(maxHandOverMs, 10 * electionTimeoutMs) });
      if (heir !== undefined) logger.info("transferred leadership", { to: shortId(heir) });
    } catch (error) {
      logger.warn("leadership transfer failed", { error });
    }
  }

  /** Stops the node if its replica fails, because state and log may have diverged. */
  #watchReplica(role: string): void {
    if (role !== "stopped" || this.#stopping !== undefined) return;
    this.#stopping = this.#whyStopped().then((error) => {
      this.#parts.logger.error("the replica stopped", {
        code: isFabricError(error) ? error.code : undefined,
        error,
      });
      return this.#stop({ reason: "failed", error });
    });
  }

  async #whyStopped(): Promise<unknown> {
    try {
      await this.#parts.cluster.replica().consensus.readBarrier({ timeoutMs: 1000 });
      return new NodeFailedError("NODE_REPLICA_STOPPED", "the replica stopped by itself");
    } catch (error) {
      return rootOf(error);
    }
  }

  #registerControl(control: ReturnType<typeof controlRegistry>): CommandRegistry {
    const { cluster, config, services, node, clock } = this.#parts;
    return registerControl(control, {
      cluster,
      services,
      attestor: node.attestor,
      status: () => this.status(),
      rejoin: (token) => this.#rejoiner.rejoin(token),
      leave: (options) => this.leave(options),
      rotateKey: (options) => this.rotateKey(options),
      findTopology: async (name, options) => (await topologiesOf(config))(name, options),
      wallMs: () => clock.wallMs(),
      archiveTo: (directory) => archiveOf(config, directory),
    });
  }

  /** Opens the control socket, which serves the face's verbs and the node's control methods. */
  async #openControl(control: ReturnType<typeof controlRegistry>, commands: CommandRegistry): Promise<AsyncDisposable> {
    const { cluster, data, logger, services, audit } = this.#parts;
    // Resolved per call: the face changes when the node gains or loses its replica.
    return controlServer({
      path: await data.chooseSocket(),
      face: () => cluster.face(),
      control,
      logger,
      onCall: audit?.controlObserver((method) => commands.auditOf(method) ?? services.set.auditOf(method)),
    });
  }
}
