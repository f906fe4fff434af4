import {
  FabricError,
  InvalidValueError,
  prescribedKubernetes,
  type FabricFace,
  type FabricStrategy,
  type TopologyStrategy,
} from "@revoada/fabric";
import {
  ClusterDeclaration,
  ClusterIncompleteError,
  ClusterMember,
  ClusterOperations,
  type ClusterLayers,
  type RunningCluster,
} from "@revoada/formation";
import type { Node } from "./create-node.ts";
import { LocalNodes, type LocalOptions, type StartOptions } from "./local-nodes.ts";

/**
 * Runs a declaration: on real nodes in this process, or as one member over the layers that it is given.
 *
 * Start and shutdown may alternate any number of times. A start that fails gives back what it had taken.
 *
 * @example
 * ```ts
 * await using cluster = await Cluster.builder().strategy(prescribedHomelab()).faceKubernetesPrescribed().topology(quorum3m()).start();
 * await cluster.apply({ format: "yaml", body });
 * ```
 */
export class Cluster extends ClusterOperations implements AsyncDisposable {
  readonly #runner: ClusterMember | LocalNodes;

  constructor(declaration: ClusterDeclaration, layers?: ClusterLayers, local: LocalOptions = {}) {
    super();
    if (layers !== undefined && Object.keys(local).length > 0)
      throw new InvalidValueError("cluster", Object.keys(local), "either layers or options for nodes in this process");
    this.#runner = layers === undefined ? new LocalNodes(declaration, local) : new ClusterMember(declaration, layers);
    if (layers === undefined) this.#useFirstNode();
  }

  /** Passes the operations to the handle of the first node, which audits them. A subclass keeps its overrides. */
  #useFirstNode(): void {
    const shared = ClusterOperations.prototype;
    for (const name of Object.getOwnPropertyNames(shared)) {
      const method = Reflect.get(shared, name) as (...input: unknown[]) => unknown;
      if (Reflect.get(this, name) !== method) continue;
      const value: typeof method = (...input) => {
        const handle = this.nodes[0]?.cluster;
        return handle ? (Reflect.get(handle, name) as typeof method).apply(handle, input) : method.apply(this, input);
      };
      Object.defineProperty(this, name, { value, writable: true, configurable: true });
    }
  }

  static builder(): ClusterBuilder {
    return new ClusterBuilder((...parts) => new Cluster(...parts));
  }

  /** Constructs and starts in one step. */
  static async startWith(declaration: ClusterDeclaration, layers?: ClusterLayers): Promise<Cluster> {
    const cluster = new Cluster(declaration, layers);
    await cluster.start();
    return cluster;
  }

  get declaration(): ClusterDeclaration {
    return this.#runner.declaration;
  }

  /** The running nodes in this process; the first one answers the cluster's verbs. Empty for a cluster over given layers. */
  get nodes(): readonly Node[] {
    return this.#runner instanceof LocalNodes ? this.#runner.live() : [];
  }

  isRunning(): boolean {
    return this.#runner.isRunning();
  }

  /**
   * Starts the nodes and waits until they are ready, or starts the given layers and then the face. Rejects with `CLUSTER_ALREADY_STARTED`,
   * `NODE_PACKAGE_MISSING`, `FACE_UNKNOWN_PROTOCOL`, `NODE_NOT_READY`, or the error of a layer.
   */
  start(options?: StartOptions): Promise<void> {
    return this.#runner instanceof LocalNodes ? this.#runner.start(options) : this.#runner.start();
  }

  /** Stops everything. Nodes in this process lose their programs and their data. Rejects with `CLUSTER_NOT_STARTED`. */
  shutdown(): Promise<void> {
    return this.#runner.shutdown();
  }

  /** Safe at any time: waits for a pending start or shutdown, and leaves nothing running. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.#runner[Symbol.asyncDispose]();
  }

  /** A kubeconfig as YAML, by default an administrator's. Rejects with `FACE_NO_KUBERNETES`. */
  async kubeconfig(...order: Parameters<Node["kubeconfig"]>): Promise<string> {
    if (this.#runner instanceof LocalNodes) return this.#runner.first().kubeconfig(...order);
    throw new FabricError("FACE_NO_KUBERNETES", "a cluster over given layers serves no Kubernetes API");
  }

  /** @deprecated Use `origin()`, `gossip()`, `names()`, `rights()`, `replica()` or `sealedChain()`. */
  running(): RunningCluster {
    return this.#runner.running();
  }
}

// The method syntax admits the functions of earlier releases, which require layers.
type MakeCluster = {
  make(declaration: ClusterDeclaration, layers?: ClusterLayers, local?: LocalOptions): Cluster;
}["make"];

/** Puts a cluster together step by step. Nothing is taken or started before {@link start}. */
export class ClusterBuilder {
  readonly #make: MakeCluster;
  #strategy: FabricStrategy | undefined;
  #face: FabricFace | undefined;
  #topology: TopologyStrategy | undefined;
  #layers: ClusterLayers | undefined;
  #local: LocalOptions = {};

  /** Use `Cluster.builder()`. */
  constructor(make: MakeCluster) {
    this.#make = make;
  }

  strategy(strategy: FabricStrategy): this {
    this.#strategy = strategy;
    return this;
  }

  face(face: FabricFace): this {
    this.#face = face;
    return this;
  }

  /** The raw log's own face. */
  facePureRaft(name: string): this {
    return this.face({ name, kind: { protocol: "pure-raft" } });
  }

  /** The Kubernetes API. The declaration's version, 1.34, is only a label: see `prescribedKubernetes`. */
  faceKubernetesPrescribed(): this {
    return this.face(prescribedKubernetes("1.34"));
  }

  /** Nomad's HTTP API. */
  faceNomad(): this {
    return this.face({ name: "nomad", kind: { protocol: "nomad", version: "1.6" } });
  }

  /** systemd's D-Bus API. */
  faceSystemd(): this {
    return this.face({ name: "systemd", kind: { protocol: "systemd", userUnits: false } });
  }

  /** supervisord's XML-RPC API. */
  faceSupervisor(): this {
    return this.face({ name: "supervisor", kind: { protocol: "bare-metal-supervisor" } });
  }

  topology(topology: TopologyStrategy): this {
    this.#topology = topology;
    return this;
  }

  /** Starts this many nodes instead of the topology's minimum. */
  nodes(count: number): this {
    this.#local = { ...this.#local, count };
    return this;
  }

  /** Gives each node these options of `createNode`, such as `services`, `duties` or `logger`. */
  nodeOptions(each: NonNullable<LocalOptions["each"]>): this {
    this.#local = { ...this.#local, each };
    return this;
  }

  /** Runs one member over these layers instead of nodes in this process. */
  layers(layers: ClusterLayers): this {
    this.#layers = layers;
    return this;
  }

  /** The declaration alone. Throws `CLUSTER_INCOMPLETE`, naming the first of strategy, face, topology that is missing. */
  declaration(): ClusterDeclaration {
    if (this.#strategy === undefined) throw new ClusterIncompleteError("strategy");
    if (this.#face === undefined) throw new ClusterIncompleteError("face");
    if (this.#topology === undefined) throw new ClusterIncompleteError("topology");
    return ClusterDeclaration.create(this.#strategy, this.#face, this.#topology);
  }

  /** A stopped cluster. Throws what {@link declaration} throws. */
  build(): Cluster {
    return this.#make(this.declaration(), this.#layers, this.#local);
  }

  /** A running cluster. */
  async start(options?: StartOptions): Promise<Cluster> {
    const cluster = this.build();
    await cluster.start(options);
    return cluster;
  }
}
