import { hkdfSync } from "node:crypto";
import { join } from "node:path";
import { type ClusterKeys, Encryption } from "@revoada/access";
import { decryptWithKeyFile } from "@revoada/access/internal";
import type { AuditLog } from "@revoada/audit";
import {
  type Catalog,
  type ClusterNodes,
  type ClusterOverview,
  type Control,
  FabricError,
  type FacePlugin,
  type NodeId,
  type NodePolicy,
  overviewKey,
  type ServiceKey,
} from "@revoada/fabric";
import { defaultPodRange, podAccessKey, sessionTimings } from "@revoada/fabric/internal";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { ClusterMember } from "@revoada/formation";
import { deferOrRun, disposeAll, useOrDispose } from "@revoada/utils";
import { ServiceMissingError } from "./errors.ts";
import { RunningNodes } from "./faces/cluster-nodes.ts";
import { FaceHost, type FaceReport } from "./faces/face-host.ts";
import type { NodeFeatures, NodeRights } from "./host-parts.ts";
import type { NodeEnvironment } from "./layers.ts";
import type { MetricsRegistry } from "./monitoring/metrics.ts";
import type { CoreOptions } from "./options.ts";
import { advertisedAddresses } from "./peers/addresses.ts";
import { announcePublicAddress } from "./peers/public-address.ts";
import { ServiceSet } from "./service-set.ts";
import { type CoreContext, faceCatalogKey, hasRuntimeKey, hasVolumesKey, type NodeService } from "./service.ts";
import type { PreparedNode } from "./start/prepared-node.ts";
import type { TaskRunner } from "./thread/task-runner.ts";
import { version } from "./version.ts";

export interface ServiceOptions extends NodeEnvironment {
  readonly cluster: ClusterMember;
  readonly node: PreparedNode;
  readonly options: CoreOptions;
  readonly control: Control;
  readonly metrics: MetricsRegistry;
  readonly tasks: TaskRunner;
  readonly audit?: { readonly log: AuditLog } | undefined;
  /** Abandons the start. */
  readonly signal: AbortSignal;
  /** Wraps the catalogs of services, so that no pod runs under a name that is not this node's. */
  readonly guard: (catalog: Catalog) => Catalog;
}

interface StartedServices {
  readonly access: ClusterKeys;
  readonly nodes: ClusterNodes;
  readonly faces: FaceHost | undefined;
  readonly context: CoreContext;
}

/** What a node runs on top of its cluster: certificates and tokens, the services that it was given, and faces. */
export class NodeServices implements AsyncDisposable {
  readonly encryption: Encryption = new Encryption();
  readonly set: ServiceSet<CoreContext> = new ServiceSet();
  readonly #features: NodeFeatures;
  readonly #plugins: readonly FacePlugin[];
  readonly #formats = defaultFormats();
  #parts: StartedServices | undefined;
  readonly #release = new AsyncDisposableStack();

  private constructor(features: NodeFeatures, plugins: readonly FacePlugin[]) {
    this.#features = features;
    this.#plugins = plugins;
  }

  static async create(
    features: NodeFeatures,
    services: readonly NodeService[],
    faces: readonly FacePlugin[],
  ): Promise<NodeServices> {
    const created = new NodeServices(features, faces);
    await created.set.add(services);
    await features.complete(created.set, faces);
    return created;
  }

  /** The catalog of the native face, through which snapshots are restored. */
  faceCatalog(catalog: Catalog): Catalog {
    return this.set.find(faceCatalogKey)?.(catalog) ?? catalog;
  }

  /** True, too, while the services cannot tell yet. */
  async hasVolumes(node: NodeId): Promise<boolean> {
    if (this.#parts === undefined) return true;
    return (await this.set.find(hasVolumesKey)?.(this.#parts.context, node)) ?? false;
  }

  async hasRuntime(name: string): Promise<boolean> {
    return (await this.set.find(hasRuntimeKey)?.(this.context, name)) ?? false;
  }

  get listableKinds(): NodeRights["listableKinds"] {
    return this.#features.rights.listableKinds;
  }

  /** What restricted nodes may do. Questions about their pods wait until the services have started. */
  nodePolicy(): NodePolicy {
    const podRange = this.set.find(podAccessKey)?.podRange ?? defaultPodRange;
    return this.#features.rights.policy({ codec: storedObjectCodec(this.#formats), podRange });
  }

  /** Starts the services in order, then the faces. A face that fails to start is retried in the background. */
  async start(parts: ServiceOptions): Promise<void> {
    const abort = new AbortController();
    deferOrRun(this.#release, () => abort.abort());
    const { cluster } = parts;
    announcePublicAddress(cluster.gossip(), parts.options.publicAddress);
    const catalog = this.encryption.catalog(cluster.catalog());
    const nodes = this.#watchNodes(parts);
    const access = this.#startAccess(parts, nodes, abort.signal);
    const context = this.#contextOf(parts, { catalog, nodes, access, signal: abort.signal });
    await useOrDispose(this.#release, this.set).start(context, parts.signal);
    const faces = this.#startFaces(parts, context, catalog, access);
    // While the faces load in their thread.
    if (this.#plugins.some(({ serve }) => serve !== undefined)) void access.preload();
    this.#parts = { access, nodes, faces, context };
  }

  #contextOf(parts: ServiceOptions, own: Pick<CoreContext, "catalog" | "nodes" | "access" | "signal">): CoreContext {
    const { cluster, node, control, guard, tasks, clock, random, logger, metrics } = parts;
    const { directory, advertise, publicAddress, adminListen } = parts.options;
    const { transport, formerIds } = node;
    const addresses = advertisedAddresses(advertise, transport.listening());
    return {
      ...own,
      node: {
        id: transport.localId,
        name: node.name.value,
        version,
        formerIds,
        addresses,
        advertise,
        publicAddress,
        adminListen,
      },
      directory,
      signer: node.attestor,
      deriveKey: (purpose) =>
        new Uint8Array(hkdfSync("sha256", node.identity.seed, "revoada service key", purpose, 32)),
      keys: {
        exportKeys: () => this.encryption.exportKeys(),
        importKeys: async (keyFile) => {
          await this.encryption.addKeys(keyFile);
        },
        restoreWithCredentials: (...input) => this.encryption.restoreWithCredentials(cluster.catalog(), ...input),
        decryptWith: decryptWithKeyFile,
      },
      cluster,
      transport,
      dht: node.discovery.content,
      catalog: guard(own.catalog),
      objects: objectCatalog(guard(this.encryption.agentCatalog(cluster.catalog())), storedObjectCodec(this.#formats)),
      faces: this.#plugins,
      service: (key) => this.set.find(key),
      reportedProblems: () => [...this.certificateProblems(), ...this.set.problems().map(({ message }) => message)],
      serviceProblems: () => this.set.problems(),
      faceReports: () => this.reports(),
      control,
      auditor: (name) => parts.audit?.log.auditor(name),
      tasks,
      clock,
      random,
      logger,
      metrics,
      renderMetrics: () => metrics.render(),
    };
  }

  /** Faces get the catalog without the guard, so that they answer while this node's name is in doubt. */
  #startFaces(
    parts: ServiceOptions,
    { node, nodes, directory, signal }: CoreContext,
    catalog: Catalog,
    access: ClusterKeys,
  ): FaceHost | undefined {
    const { cluster, tasks, clock, random, logger, metrics } = parts;
    const agents = this.set.find(podAccessKey)?.agents;
    if (agents === undefined) return undefined;
    const faces = FaceHost.start(this.#plugins, {
      node: {
        id: node.id,
        name: node.name,
        zone: parts.node.origin.zone,
        version,
        directory: join(directory, "faces"),
      },
      nodes,
      access,
      agents,
      catalog,
      overview: this.overview,
      leases: catalog.leases,
      askSpace: catalog.askSpace?.bind(catalog),
      auditLog: parts.audit?.log,
      strategy: () => cluster.declaration.strategy,
      onServing: (face, endpoint) => cluster.gossip().set(`face.${face}`, endpoint),
      tasks,
      clock,
      random,
      logger,
      metrics,
      signal,
    });
    return useOrDispose(this.#release, faces);
  }

  #startAccess(parts: ServiceOptions, nodes: ClusterNodes, signal: AbortSignal): ClusterKeys {
    const { cluster, node, options, clock, random, logger } = parts;
    const rights = cluster.rights();
    const names = cluster.names();
    const objects = objectCatalog(cluster.catalog(), storedObjectCodec(this.#formats));
    const access = this.encryption.start({
      node: node.identity.identity.id,
      seed: node.identity.seed,
      clusterName: node.origin.genesis.clusterId.slice(0, 12),
      catalog: cluster.catalog(),
      keyFile: join(options.directory, "encryption.key"),
      isRestricted: (peer) => rights.isRestricted(peer),
      isRemoved: (peer) => names.isRemoved(peer),
      transport: node.transport,
      nodes,
      pods: this.#features.rights.start({ objects, clock, logger, signal }),
      clock,
      random,
      logger,
    });
    useOrDispose(this.#release, access);
    return access;
  }

  #watchNodes({ cluster, clock }: ServiceOptions): ClusterNodes {
    const members = new RunningNodes(cluster, clock);
    deferOrRun(this.#release, () => members[Symbol.dispose]());
    const restartMs = (): number => sessionTimings(cluster.declaration.strategy.sessions).restartMs;
    const nodes = this.#features.watchNodes({ nodes: members, restartMs, clock });
    deferOrRun(this.#release, () => nodes[Symbol.dispose]());
    return nodes;
  }

  reports(): readonly FaceReport[] {
    return this.#parts?.faces?.reports() ?? [];
  }

  /** The certificates of this node that are not valid, or soon will not be. */
  certificateProblems(): readonly string[] {
    return this.#parts?.access.certificateProblems() ?? [];
  }

  get overview(): ClusterOverview {
    return this.service(overviewKey);
  }

  /** Throws `SERVICE_MISSING`. */
  service<Api>(key: ServiceKey<Api>): Api {
    const api = this.set.find(key);
    if (api === undefined) throw new ServiceMissingError(key.name);
    return api;
  }

  /** What the features add to `status`. */
  statusFields(): object {
    return this.#features.statusOf((key) => this.set.find(key));
  }

  get faces(): FaceHost | undefined {
    return this.#require().faces;
  }

  get plugins(): readonly FacePlugin[] {
    return this.#plugins;
  }

  get context(): CoreContext {
    return this.#require().context;
  }

  get access(): ClusterKeys {
    return this.#require().access;
  }

  get nodes(): ClusterNodes {
    return this.#require().nodes;
  }

  #require(): StartedServices {
    if (this.#parts === undefined)
      throw new FabricError("NODE_STARTING", "the node is still starting", { retryable: true });
    return this.#parts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.#release);
  }
}
