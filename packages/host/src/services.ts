import { join } from "node:path";
import type { Cluster } from "@revoada/cluster";
import {
  FabricError,
  objectCatalog,
  sessionTimings,
  type AgentAccess,
  type Catalog,
  type Clock,
  type ClusterNodes,
  type Duty,
  type Logger,
  type Metrics,
  type NodePolicy,
  type Random,
  type SessionStrategy,
} from "@revoada/fabric";
import { askWitness } from "@revoada/fabric/runtime";
import { defaultFormats } from "@revoada/format";
import { PodUses, WitnessedNodes } from "@revoada/workload";
import type { ClusterKeys } from "../../access/src/cluster-access.ts";
import { followsKeysFact } from "../../access/src/credentials.ts";
import { Encryption } from "../../access/src/encryption.ts";
import { nodePolicy, type PolicySources } from "../../access/src/node-policy.ts";
import { podTokenIssuer } from "../../access/src/pod-tokens.ts";
import type { NodeConfig } from "../../../apps/node/src/config/config.ts";
import { defaultPodRange } from "../../../apps/node/src/config/parsers.ts";
import { NodeContent } from "./content/node-content.ts";
import { RunningNodes } from "./faces/cluster-nodes.ts";
import { FaceHost, type FaceReport } from "./faces/face-host.ts";
import { storedObjectCodec } from "./faces/object-codec.ts";
import { version } from "../../../apps/node/src/version.ts";
import { formationObjects } from "./monitoring/formation-objects.ts";
import { controllersOf, markFounded } from "./workloads/controllers.ts";
import { PodRunner, type RuntimeReport } from "./workloads/pod-runner.ts";
import { advertisedAddresses } from "./peers/addresses.ts";
import type { PreparedNode } from "./start/prepare.ts";
import { ReleaseStack } from "../../fabric/src/util/release-stack.ts";

export interface ServiceOptions {
  readonly cluster: Cluster;
  readonly node: PreparedNode;
  readonly name: string;
  /** Wraps the catalogs of the agent, so that it runs no pod under a name that is not this node's. */
  readonly guard: (catalog: Catalog) => Catalog;
  readonly config: NodeConfig;
  /** The directory for the files of faces, pods and content. */
  readonly directory: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

interface StartedServices {
  readonly cluster: Cluster;
  readonly access: ClusterKeys;
  readonly nodes: ClusterNodes;
  readonly faces: FaceHost;
  readonly pods: PodRunner;
}

/** The services that a node runs on top of its cluster: faces, pods, content, certificates and tokens. */
export class NodeServices implements AsyncDisposable {
  readonly encryption: Encryption = new Encryption();
  readonly content: NodeContent = new NodeContent();
  readonly #started = Promise.withResolvers<StartedServices>();
  readonly #policySources = Promise.withResolvers<PolicySources>();
  readonly #formats = defaultFormats();
  #parts: StartedServices | undefined;
  #ending: Promise<void> | undefined;
  readonly #release = new ReleaseStack();

  /** The master duties of these services. They wait until the services have started. */
  duties(random: Random): readonly Duty[] {
    const parts = this.#started.promise;
    return [controllersOf(parts, this.#formats, random), formationObjects(parts, this.#formats)];
  }

  /** What restricted nodes may do. Questions about their pods wait until the services have started. */
  nodePolicy({ podRange = defaultPodRange }: NodeConfig): NodePolicy {
    return nodePolicy({ sources: this.#policySources.promise, codec: storedObjectCodec(this.#formats), podRange });
  }

  /** Starts the configured services. A face that fails to start is retried in the background. */
  start(options: ServiceOptions): void {
    const { cluster, node, name, config, directory, clock, random, logger, metrics } = options;
    const abort = new AbortController();
    this.#release.defer(() => abort.abort());
    const catalog: Catalog = this.encryption.catalog(cluster.catalog());
    const sessions = (): SessionStrategy | undefined => cluster.declaration.strategy.sessions;
    const nodes = this.#watchNodes(options);
    const { zone, founding } = node.origin;
    if (founding) void markFounded(cluster, { clock, logger, signal: abort.signal });
    const access = this.#startAccess(options, nodes, abort.signal);
    const formats = this.#formats;
    const objects = objectCatalog(catalog, storedObjectCodec(formats));
    const id = node.identity.identity.id;
    const network = { transport: node.transport, dht: node.finding.content };
    this.content.start({ ...options, ...network, nodes, access, directory: join(directory, "content") });
    this.#release.use(this.content);
    const addresses = advertisedAddresses(config.advertise, node.transport.listening());
    const self = { id, name, formerIds: node.formerIds, addresses };
    const pods = new PodRunner({
      node: self,
      tokens: { issueToken: podTokenIssuer(access, clock), onTokenChange: (listener) => access.onChange(listener) },
      registryUrl: () => this.content.registryUrl(),
      config,
      nodes,
      sessions,
      formation: () => cluster.formation(),
      isStalled: () => cluster.running().isStalled(),
      gossip: (key, value) => cluster.running().membership.set(key, value),
      transport: node.transport,
      directory,
      objects: objectCatalog(
        options.guard(this.encryption.agentCatalog(cluster.catalog())),
        storedObjectCodec(formats),
      ),
      ...{ catalog: options.guard(catalog), clock, random, logger },
    });
    this.#release.use(pods);
    const faces = FaceHost.start(config.faces ?? [], {
      node: { id, name, zone, version },
      catalog,
      objects,
      nodes,
      access,
      agents: pods.agents,
      formats,
      directory: join(directory, "faces"),
      onServing: (face, endpoint) => cluster.running().membership.set(`face.${face}`, endpoint),
      signal: abort.signal,
      clock,
      random,
      logger,
      metrics,
    });
    this.#release.use(faces);
    this.#parts = { cluster, access, nodes, faces, pods };
    this.#started.resolve(this.#parts);
  }

  #startAccess(options: ServiceOptions, nodes: ClusterNodes, signal: AbortSignal): ClusterKeys {
    const { cluster, node, directory, clock, random, logger } = options;
    const { rights } = cluster.running();
    const codec = storedObjectCodec(this.#formats);
    const objects = objectCatalog(cluster.catalog(), codec);
    const uses = new PodUses({ objects, clock, logger, signal });
    this.#policySources.resolve({ uses, objects });
    const access = this.encryption.start({
      node: node.identity.identity.id,
      seed: node.identity.seed,
      clusterName: node.origin.genesis.clusterId.slice(0, 12),
      catalog: cluster.catalog(),
      keyFile: join(directory, "encryption.key"),
      isRestricted: (peer) => rights.isRestricted(peer),
      transport: node.transport,
      ...{ codec, nodes, uses, clock, random, logger },
    });
    this.#release.use(access);
    cluster.running().membership.set(followsKeysFact, "1");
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
    return this.#parts?.faces.reports() ?? [];
  }

  /** The certificates of this node that are not valid, or soon will not be. */
  certificateProblems(): readonly string[] {
    return this.#parts?.access.certificateProblems() ?? [];
  }

  get faces(): FaceHost {
    return this.#require().faces;
  }

  /** Logs, commands and ports of pods, on whatever node they run. */
  get agents(): AgentAccess {
    return this.#require().pods.agents;
  }

  /** The state of this node's pod runtimes. */
  runtimes(): readonly RuntimeReport[] {
    return this.#parts?.pods.reports() ?? [];
  }

  /** Programs keep running across a restart, but are stopped if the node has left its cluster. */
  async beforeStop(reason: "stopped" | "left" | "rotated" | "failed"): Promise<void> {
    if (reason === "left" || this.#ending !== undefined) await this.endPrograms();
    else if (reason !== "failed") await this.#parts?.pods.prepareStop();
  }

  /** Stops all programs of this node for good. Their volumes stay. */
  async endPrograms(): Promise<void> {
    await (this.#ending ??= this.#parts?.pods.endPrograms());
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
