import {
  FabricError,
  InvalidValueError,
  prescribedKubernetes,
  type Catalog,
  type FabricFace,
  type FabricStrategy,
  type Face,
  type TopologyStrategy,
} from "@revoada/fabric";
import {
  ClusterDeclaration,
  type ClusterLayers,
  ClusterMember,
  ClusterOperations,
  type RunningCluster,
} from "@revoada/formation";
import { ClusterIncompleteError } from "@revoada/formation/internal";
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

  /**
   * All internals of the first member, on which the inherited operations build.
   *
   * @internal
   */
  running(): RunningCluster {
    return this.#runner.running();
  }

  /** The handle of the first node. The operations below go through it, because it writes them to the audit log. */
  get #audited(): ClusterOperations | undefined {
    return this.nodes[0]?.cluster;
  }

  override face(): Face {
    return this.#audited?.face() ?? super.face();
  }

  override catalog(): Catalog {
    return this.#audited?.catalog() ?? super.catalog();
  }

  override apply(...input: Parameters<ClusterOperations["apply"]>): ReturnType<ClusterOperations["apply"]> {
    return this.#audited?.apply(...input) ?? super.apply(...input);
  }

  override get(...input: Parameters<ClusterOperations["get"]>): ReturnType<ClusterOperations["get"]> {
    return this.#audited?.get(...input) ?? super.get(...input);
  }

  override list(...input: Parameters<ClusterOperations["list"]>): ReturnType<ClusterOperations["list"]> {
    return this.#audited?.list(...input) ?? super.list(...input);
  }

  override delete(...input: Parameters<ClusterOperations["delete"]>): ReturnType<ClusterOperations["delete"]> {
    return this.#audited?.delete(...input) ?? super.delete(...input);
  }

  override watch(...input: Parameters<ClusterOperations["watch"]>): ReturnType<ClusterOperations["watch"]> {
    return this.#audited?.watch(...input) ?? super.watch(...input);
  }

  override snapshot(...input: Parameters<ClusterOperations["snapshot"]>): ReturnType<ClusterOperations["snapshot"]> {
    return this.#audited?.snapshot(...input) ?? super.snapshot(...input);
  }

  override restore(...input: Parameters<ClusterOperations["restore"]>): ReturnType<ClusterOperations["restore"]> {
    return this.#audited?.restore(...input) ?? super.restore(...input);
  }

  override createToken(
    ...input: Parameters<ClusterOperations["createToken"]>
  ): ReturnType<ClusterOperations["createToken"]> {
    return this.#audited?.createToken(...input) ?? super.createToken(...input);
  }

  override tokens(...input: Parameters<ClusterOperations["tokens"]>): ReturnType<ClusterOperations["tokens"]> {
    return this.#audited?.tokens(...input) ?? super.tokens(...input);
  }

  override revokeToken(
    ...input: Parameters<ClusterOperations["revokeToken"]>
  ): ReturnType<ClusterOperations["revokeToken"]> {
    return this.#audited?.revokeToken(...input) ?? super.revokeToken(...input);
  }

  override remove(...input: Parameters<ClusterOperations["remove"]>): ReturnType<ClusterOperations["remove"]> {
    return this.#audited?.remove(...input) ?? super.remove(...input);
  }

  override nameSuccessor(
    ...input: Parameters<ClusterOperations["nameSuccessor"]>
  ): ReturnType<ClusterOperations["nameSuccessor"]> {
    return this.#audited?.nameSuccessor(...input) ?? super.nameSuccessor(...input);
  }

  override leave(...input: Parameters<ClusterOperations["leave"]>): ReturnType<ClusterOperations["leave"]> {
    return this.#audited?.leave(...input) ?? super.leave(...input);
  }

  override handOver(...input: Parameters<ClusterOperations["handOver"]>): ReturnType<ClusterOperations["handOver"]> {
    return this.#audited?.handOver(...input) ?? super.handOver(...input);
  }

  override shift(...input: Parameters<ClusterOperations["shift"]>): ReturnType<ClusterOperations["shift"]> {
    return this.#audited?.shift(...input) ?? super.shift(...input);
  }

  override switchTo(...input: Parameters<ClusterOperations["switchTo"]>): ReturnType<ClusterOperations["switchTo"]> {
    return this.#audited?.switchTo(...input) ?? super.switchTo(...input);
  }

  override approve(...input: Parameters<ClusterOperations["approve"]>): ReturnType<ClusterOperations["approve"]> {
    return this.#audited?.approve(...input) ?? super.approve(...input);
  }

  override orderKey(...input: Parameters<ClusterOperations["orderKey"]>): ReturnType<ClusterOperations["orderKey"]> {
    return this.#audited?.orderKey(...input) ?? super.orderKey(...input);
  }

  override cosign(...input: Parameters<ClusterOperations["cosign"]>): ReturnType<ClusterOperations["cosign"]> {
    return this.#audited?.cosign(...input) ?? super.cosign(...input);
  }

  override archive(...input: Parameters<ClusterOperations["archive"]>): ReturnType<ClusterOperations["archive"]> {
    return this.#audited?.archive(...input) ?? super.archive(...input);
  }
}

type MakeCluster = (declaration: ClusterDeclaration, layers?: ClusterLayers, local?: LocalOptions) => Cluster;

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
