import { hkdfSync } from "node:crypto";
import { join } from "node:path";
import { Encryption, followsKeysFact, nodePolicy, type ClusterKeys, type PolicySources } from "@revoada/access";
import type { AuditLog } from "@revoada/audit";
import {
  type Catalog,
  type ClusterNodes,
  type ClusterOverview,
  type Control,
  type Duty,
  FabricError,
  type FacePlugin,
  type NodePolicy,
  sessionTimings,
  type StopReason,
} from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { askWitness } from "@revoada/fabric/runtime";
import { ReleaseStack } from "@revoada/fabric/util";
import type { ClusterMember } from "@revoada/formation";
import { defaultFormats, storedObjectCodec } from "@revoada/format";
import { WitnessedNodes } from "@revoada/workload";
import { PodUses } from "@revoada/workload/internal";
import type { AddressReport } from "../../pod-host/src/addresses/report.ts";
import { keepingMachines, serveSnapshotNotes } from "./services/snapshots/restore.ts";
import { defaultPodRange } from "./defaults.ts";
import { RunningNodes } from "./faces/cluster-nodes.ts";
import { FaceHost, type FaceReport } from "./faces/face-host.ts";
import { workloads } from "../../pod-host/src/factories.ts";
import type { Observer } from "./services/incidents/observer.ts";
import { recordIncidents } from "./services/incidents/service.ts";
import type { NodeEnvironment } from "./layers.ts";
import { formationObjects } from "./monitoring/formation-objects.ts";
import type { MetricsRegistry } from "./monitoring/metrics.ts";
import type { NodeOptions } from "./options.ts";
import { forwardedOverview } from "./thread/forwarded-overview.ts";
import { advertisedAddresses } from "./peers/addresses.ts";
import type {
  NetworkPolicyReport,
  NodeService,
  Provided,
  RuntimeReport,
  ServiceContext,
  ServiceProblem,
} from "./service.ts";
import { ServiceSet } from "./service-set.ts";
import type { PreparedNode } from "./start/prepared-node.ts";
import type { TaskRunner } from "./thread/task-runner.ts";
import { version } from "./version.ts";

export interface ServiceOptions extends NodeEnvironment {
  readonly cluster: ClusterMember;
  readonly node: PreparedNode;
  readonly options: NodeOptions;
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
  readonly cluster: ClusterMember;
  readonly access: ClusterKeys;
  readonly nodes: ClusterNodes;
  readonly faces: FaceHost | undefined;
  readonly context: ServiceContext;
  readonly observer: Observer;
}

/** What a node runs on top of its cluster: certificates and tokens, the services that it was given, and faces. */
export class NodeServices implements AsyncDisposable {
  readonly encryption: Encryption = new Encryption();
  readonly overview: ClusterOverview = forwardedOverview(async (method, argument = "") => {
    const { openOverview } = await import("./services/overview/overview.ts");
    const { context, observer } = this.#require();
    this.#overview ??= openOverview(context, observer, () => [
      ...this.certificateProblems(),
      ...this.problems().map(({ message }) => message),
    ]);
    return this.#overview[method](argument);
  });
  #overview: ClusterOverview | undefined;
  readonly set: ServiceSet<ServiceContext> = new ServiceSet();
  readonly #plugins: readonly FacePlugin[];
  readonly #provided: Provided = {};
  readonly #started = Promise.withResolvers<StartedServices>();
  readonly #policySources = Promise.withResolvers<PolicySources>();
  readonly #formats = defaultFormats();
  #parts: StartedServices | undefined;
  #ending: Promise<void> | undefined;
  readonly #release = new ReleaseStack();

  private constructor(plugins: readonly FacePlugin[]) {
    this.#plugins = plugins;
  }

  /** Faces need the controllers and the agents' calls, so they bring `workloads()` with them. */
  static async create(given: readonly NodeService[], faces: readonly FacePlugin[]): Promise<NodeServices> {
    const services = new NodeServices(faces);
    await services.#add(given);
    if (faces.length > 0 && services.#provided.programs === undefined) await services.#add([workloads()]);
    return services;
  }

  #add(given: readonly NodeService[]): Promise<void> {
    const noted = given.map((service) => ({
      name: service.name,
      isOptional: service.isOptional ?? false,
      create: async () => {
        const instance = await service.create();
        Object.assign(this.#provided, instance?.provides);
        return instance;
      },
    }));
    return this.set.add(noted);
  }

  /** The master duties of these services. They wait until the services have started. */
  duties(): readonly Duty[] {
    const ofFaces = this.#plugins.length > 0 ? [formationObjects(this.#started.promise, this.#formats)] : [];
    return [...this.set.duties(), ...ofFaces];
  }

  /** The catalog of the native face, through which snapshots are restored. */
  faceCatalog(catalog: Catalog): Catalog {
    return keepingMachines(catalog, this.#started.promise);
  }

  /** What restricted nodes may do. Questions about their pods wait until the services have started. */
  nodePolicy(): NodePolicy {
    const podRange = this.#provided.programs?.podRange ?? defaultPodRange;
    return nodePolicy({ sources: this.#policySources.promise, codec: storedObjectCodec(this.#formats), podRange });
  }

  /** Starts the services in order, then the faces. A face that fails to start is retried in the background. */
  async start(parts: ServiceOptions): Promise<void> {
    const { cluster, node, control, guard, tasks, clock, random, logger, metrics } = parts;
    const { directory, advertise, adminListen } = parts.options;
    const { transport, formerIds } = node;
    const abort = new AbortController();
    this.#release.defer(() => abort.abort());
    const catalog = this.encryption.catalog(cluster.catalog());
    const nodes = this.#watchNodes(parts);
    const access = this.#startAccess(parts, nodes, abort.signal);
    const codec = storedObjectCodec(this.#formats);
    const self = { id: transport.localId, name: node.name.value };
    const addresses = advertisedAddresses(advertise, transport.listening());
    const shared = { nodes, access, tasks, clock, random, logger, metrics, signal: abort.signal };
    const context: ServiceContext = {
      ...{ ...shared, cluster, directory, transport, control },
      node: { ...self, formerIds, addresses, advertise, adminListen },
      signer: node.attestor,
      deriveKey: (purpose) =>
        new Uint8Array(hkdfSync("sha256", node.identity.seed, "revoada service key", purpose, 32)),
      keys: {
        exportKeys: () => this.encryption.exportKeys(),
        importKeys: async (keyFile) => void (await this.encryption.addKeys(keyFile)),
        restoreWithCredentials: (...input) => this.encryption.restoreWithCredentials(cluster.catalog(), ...input),
      },
      dht: node.discovery.content,
      faces: this.#plugins,
      catalog: guard(catalog),
      objects: objectCatalog(guard(this.encryption.agentCatalog(cluster.catalog())), codec),
      provided: this.#provided,
      service: (key) => this.set.find(key),
      renderMetrics: () => metrics.render(),
      auditor: (name) => parts.audit?.log.auditor(name),
    };
    await this.#release.use(this.set).start(context, parts.signal);
    const agents = this.#provided.programs?.agents;
    const faces =
      agents &&
      FaceHost.start(this.#plugins, {
        ...{ ...shared, catalog, agents },
        node: { ...self, zone: node.origin.zone, version, directory: join(directory, "faces") },
        overview: this.overview,
        leases: catalog.leases,
        askSpace: catalog.askSpace?.bind(catalog),
        auditLog: parts.audit?.log,
        strategy: () => cluster.declaration.strategy,
        onServing: (face, endpoint) => cluster.gossip().set(`face.${face}`, endpoint),
      });
    if (faces !== undefined) this.#release.use(faces);
    // While the faces load in their thread.
    if (this.#plugins.some(({ serve }) => serve !== undefined)) void access.preload();
    serveSnapshotNotes(context);
    this.#parts = { cluster, access, nodes, faces, context, observer: recordIncidents(context) };
    this.#started.resolve(this.#parts);
  }

  #startAccess(parts: ServiceOptions, nodes: ClusterNodes, signal: AbortSignal): ClusterKeys {
    const { cluster, node, options, clock, random, logger } = parts;
    const rights = cluster.rights();
    const codec = storedObjectCodec(this.#formats);
    const objects = objectCatalog(cluster.catalog(), codec);
    const uses = new PodUses({ objects, clock, logger, signal });
    this.#policySources.resolve({ uses, objects });
    const access = this.encryption.start({
      node: node.identity.identity.id,
      seed: node.identity.seed,
      clusterName: node.origin.genesis.clusterId.slice(0, 12),
      catalog: cluster.catalog(),
      keyFile: join(options.directory, "encryption.key"),
      isRestricted: (peer) => rights.isRestricted(peer),
      transport: node.transport,
      ...{ codec, nodes, uses, clock, random, logger },
    });
    this.#release.use(access);
    cluster.gossip().set(followsKeysFact, "1");
    return access;
  }

  #watchNodes({ cluster, clock }: ServiceOptions): ClusterNodes {
    const members = new RunningNodes(cluster, clock);
    this.#release.defer(() => members[Symbol.dispose]());
    const restartMs = (): number => sessionTimings(cluster.declaration.strategy.sessions).restartMs;
    const nodes = new WitnessedNodes({ nodes: members, ask: askWitness, restartMs, clock });
    this.#release.defer(() => nodes[Symbol.dispose]());
    return nodes;
  }

  reports(): readonly FaceReport[] {
    return this.#parts?.faces?.reports() ?? [];
  }

  /** The certificates of this node that are not valid, or soon will not be. */
  certificateProblems(): readonly string[] {
    return this.#parts?.access.certificateProblems() ?? [];
  }

  problems(): readonly ServiceProblem[] {
    return this.set.problems();
  }

  get faces(): FaceHost | undefined {
    return this.#require().faces;
  }

  /** The state of this node's pod runtimes. */
  runtimes(): readonly RuntimeReport[] {
    return this.#provided.programs?.reports() ?? [];
  }

  async addresses(): Promise<AddressReport> {
    return (await import("../../pod-host/src/addresses/orders.ts")).listAddresses(this.context);
  }

  async setAddresses(order: unknown): Promise<AddressReport> {
    return (await import("../../pod-host/src/addresses/orders.ts")).setAddresses(this.context, order);
  }

  networkPolicies(): NetworkPolicyReport | undefined {
    return this.#provided.programs?.networkPolicies?.();
  }

  /** Programs keep running across a restart, but are stopped if the node has left its cluster. */
  async beforeStop(reason: StopReason): Promise<void> {
    await this.set.beforeStop(reason);
    if (reason === "left" || this.#ending !== undefined) await this.endPrograms();
    else if (reason !== "failed") await this.#provided.programs?.prepareStop();
  }

  /** Stops all programs of this node for good. Their volumes stay. */
  async endPrograms(): Promise<void> {
    await this.set.afterLeave();
    await (this.#ending ??= this.#provided.programs?.end());
  }

  get backups(): Provided["backups"] {
    return this.#provided.backups;
  }

  get plugins(): readonly FacePlugin[] {
    return this.#plugins;
  }

  get context(): ServiceContext {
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
    await this.#release.release();
  }
}
