import { setImmediate } from "node:timers/promises";
import {
  type ClusterNode,
  type ClusterNodes,
  type DutyCatalog,
  type DutyContext,
  FabricError,
  type FencingToken,
  type Formation,
  type Generation,
  type Lease,
  type Logger,
  type LogIndex,
  type NodeId,
  type NodeRecord,
  type ObjectCatalog,
  type ObjectValue,
  type PrivateCatalog,
  type Random,
  type ResourceRef,
  type Revision,
  type SessionStrategy,
  silentLogger,
  silentMetrics,
  type StoreId,
  type Term,
} from "@revoada/fabric";
import { compareTokens } from "@revoada/fabric/internal";
import { jsonObjectCodec, memoryCatalog, seededRandom, virtualClock, type VirtualClock } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog, updateObject } from "@revoada/fabric/objects";
import { workloadDuty } from "@revoada/workload";
import { claimKey, sessionKey } from "@revoada/workload/conventions";
import { type KubernetesObject, objectOf, type Pod, type PodSpec } from "@revoada/workload/objects";
import { registeredNode } from "../src/contract/registered-node.ts";
import { encodeSession, workloadKeys } from "../src/contract/session.ts";
import type { WriteReviewer } from "../src/faces/write-reviewer.ts";
import { refOf, refText, valueOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import { timestamp } from "../src/helpers/time.ts";
import type { Deployment, StatefulSet } from "../src/types/apps.ts";
import type { Node } from "../src/types/core.ts";
import type { Condition } from "../src/types/meta.ts";

export interface TestNode {
  readonly name: string;
  readonly zone?: string;
  readonly role?: "master" | "worker";
  readonly cpu?: number;
  readonly isVoter?: boolean;
  /** Of a virtual machine. */
  readonly architecture?: string;
}

/** Nodes whose liveness the test decides. */
export class TestNodes implements ClusterNodes {
  readonly #nodes = new Map<
    string,
    { readonly node: TestNode; readonly id: NodeId; isAlive: boolean; isCordoned: boolean; facts?: object }
  >();
  readonly #listeners = new Set<() => void>();

  constructor(nodes: readonly TestNode[]) {
    for (const [index, node] of nodes.entries())
      this.#nodes.set(node.name, {
        node,
        id: (index + 1).toString(16).padStart(64, "0") as NodeId,
        isAlive: true,
        isCordoned: false,
      });
  }

  idOf(name: string): NodeId {
    return (this.#nodes.get(name) as { readonly id: NodeId }).id;
  }

  isAlive(name: string): boolean {
    return this.#nodes.get(name)?.isAlive === true;
  }

  set(
    name: string,
    change: { readonly isAlive?: boolean; readonly isCordoned?: boolean; readonly facts?: object },
  ): void {
    Object.assign(this.#nodes.get(name) as object, change);
    this.#notify();
  }

  remove(name: string): void {
    this.#nodes.delete(name);
    this.#notify();
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }

  formation(): Formation {
    const nodes = [...this.#nodes.values()].map(({ node, id, isCordoned }): [NodeId, NodeRecord] => [
      id,
      {
        state: "active",
        role: node.role ?? "worker",
        replica: node.isVoter === true ? "voter" : "none",
        storeId: "0".repeat(32) as StoreId,
        generation: 1,
        incarnation: 0,
        zone: node.zone ?? "a",
        version: "1.0.0",
        flags: isCordoned ? ["cordoned"] : [],
        lastShiftMs: 0,
      },
    ]);
    return { generation: 0 as Generation, nodes: new Map(nodes), tombstones: new Set() };
  }

  membership(): ReturnType<ClusterNodes["membership"]> {
    return { self: "0".repeat(64) as NodeId, members: new Map() };
  }

  leader(): undefined {
    return undefined;
  }

  list(): readonly ClusterNode[] {
    return [...this.#nodes.values()].map(({ node, id, isAlive, facts = {} }) => ({
      id,
      name: node.name,
      addresses: [],
      isAlive,
      facts: new Map([["zone", node.zone ?? "a"], ...Object.entries(facts)]),
    }));
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async order(): Promise<void> {
    throw new FabricError("FACE_UNAVAILABLE", "this test takes no orders");
  }
}

/** The behaviour of the fake agents. */
export interface TestAgentOptions {
  /** The delay from binding to readiness. Default: 50 ms. */
  readonly startMs?: (pod: Pod) => number;
  /** How long after its deletion began a pod is gone. */
  readonly stopMs?: number;
  /** Leaves releasing claims to the test. */
  readonly keepsClaims?: boolean;
}

const tokenAt = (index: number): FencingToken => ({ term: 1 as Term, index: index as LogIndex });

/** The controllers over a catalog in memory, with a virtual clock. */
export class TestCluster implements AsyncDisposable {
  readonly clock: VirtualClock = virtualClock();
  readonly memory = memoryCatalog();
  readonly random: Random = seededRandom(1);
  readonly objects: ObjectCatalog = objectCatalog(this.memory, jsonObjectCodec());
  readonly keys: PrivateCatalog = privateCatalog(this.memory, workloadKeys);
  readonly nodes: TestNodes;
  /** What the controllers see instead of `nodes`. */
  members: ClusterNodes | undefined;
  sessions: SessionStrategy | undefined;
  reviewer: WriteReviewer | undefined;
  eventKeepMs: number | undefined;
  readonly errors: string[] = [];
  readonly counted = new Set<string>();
  readonly listedLeases: Lease[] = [];
  /** How often an old holder was refused. */
  fencedWrites = 0;
  maxTransactionBytes = 4_194_304;
  #holder = tokenAt(0);
  readonly #started: AsyncDisposable[] = [];

  readonly #options: { readonly certificateAuthority?: string };

  constructor(nodes: readonly TestNode[], options: { readonly certificateAuthority?: string } = {}) {
    this.nodes = new TestNodes(nodes);
    this.#options = options;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.#started.splice(0)) await one[Symbol.asyncDispose]();
  }

  /** Starts the duty on another master. The previous holder is fenced but not notified. */
  async takeDuty(): Promise<AsyncDisposable> {
    const token = tokenAt(this.#holder.index + 1);
    this.#holder = token;
    const logger: Logger = {
      ...silentLogger,
      child: () => logger,
      error: (message, fields) => void this.errors.push(`${message} ${JSON.stringify(fields)}`),
    };
    const context: DutyContext = {
      duty: "workloads",
      node: "0".repeat(64) as NodeId,
      token,
      catalog: this.#dutyCatalog(token),
      clock: this.clock,
      logger,
      metrics: { ...silentMetrics, count: (name) => void this.counted.add(name) },
      signal: new AbortController().signal,
      isHeld: () => compareTokens(token, this.#holder) === 0,
    };
    const { certificateAuthority } = this.#options;
    const duty = workloadDuty({
      codec: jsonObjectCodec(),
      nodes: () => this.members ?? this.nodes,
      sessions: () => this.sessions,
      random: this.random,
      reviewer: this.reviewer,
      eventKeepMs: this.eventKeepMs,
      placement: () => ({ policy: "spread" }),
      leases: { list: async () => this.listedLeases },
      ...(certificateAuthority === undefined ? {} : { certificateAuthority: async () => certificateAuthority }),
    });
    const running = await duty.start(context);
    this.#started.push(running);
    return running;
  }

  #dutyCatalog(token: FencingToken): DutyCatalog {
    const { memory } = this;
    return {
      revision: () => memory.revision(),
      compactedRevision: () => 0 as Revision,
      get: (...given) => memory.get(...given),
      range: (...given) => memory.range(...given),
      watch: (...given) => memory.watch(...given),
      counts: () => ({ keys: 0, watchers: 0, history: 0 }),
      compact: async () => undefined,
      txn: async (...given) => {
        if (compareTokens(token, this.#holder) !== 0) this.fencedWrites += 1;
        if (compareTokens(token, this.#holder) !== 0) throw new FabricError("CATALOG_FENCED", "another holds the duty");
        const [{ compare, then }] = given;
        const bytes = then.reduce((sum, one) => sum + (one.type === "put" ? one.value.length : 0), 0);
        if (Math.max(compare.length, then.length) > 1_024 || bytes > this.maxTransactionBytes) {
          // Lets a test fail instead of hang if the driver retries without a pause.
          await new Promise<void>((resolve) => this.clock.schedule(1, resolve));
          throw new FabricError("CATALOG_TOO_LARGE", "the transaction is too large");
        }
        return memory.txn(...given);
      },
    };
  }

  /** Registers every node as its agent does. */
  async register(runtimes: readonly string[] = ["process"]): Promise<void> {
    for (const { name } of this.nodes.list()) {
      const registration = {
        id: this.nodes.idOf(name),
        name,
        capacity: { cpu: "64", memory: "64Gi", pods: "2000" },
        runtimes,
        addresses: [{ type: "InternalIP", address: "10.0.0.1" }],
      };
      await updateObject(this.objects, { kind: "Node", name }, (current) =>
        valueOf(registeredNode(current === undefined ? undefined : objectOf<Node>(current), registration)),
      );
    }
  }

  async apply(object: KubernetesObject): Promise<Revision> {
    const { revision } = await this.objects.write({
      writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }],
    });
    return revision;
  }

  async change<Type extends KubernetesObject>(
    ref: ResourceRef,
    how: (object: Type) => Type | undefined,
  ): Promise<void> {
    await updateObject(this.objects, ref, (current): ObjectValue | "delete" | "keep" => {
      if (current === undefined) return "keep";
      const object = objectOf<Type>(current);
      const next = how(object);
      if (next === object) return "keep";
      return next === undefined ? "delete" : valueOf(next);
    });
  }

  async get<Type extends KubernetesObject>(ref: ResourceRef): Promise<Type | undefined> {
    const found = await this.objects.get(ref);
    return found === undefined ? undefined : objectOf<Type>(found);
  }

  async list<Type extends KubernetesObject>(kind: string): Promise<readonly Type[]> {
    const { items } = await this.objects.list({});
    return items.filter(({ ref }) => ref.kind === kind).map((item) => objectOf<Type>(item));
  }

  /** Calls `look` with all objects after each revision that the catalog ever had. */
  async replay(look: (objects: ReadonlyMap<string, KubernetesObject>) => void): Promise<void> {
    const end = await this.apply({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "end-of-replay" } });
    const stopping = new AbortController();
    const objects = new Map<string, KubernetesObject>();
    const watch = this.objects.watch({}, { fromRevision: 1 as Revision, signal: stopping.signal });
    for await (const batch of watch) {
      if (batch.type !== "changes") continue;
      for (const change of batch.changes) {
        if (change.type === "put") objects.set(refText(change.object.ref), objectOf(change.object));
        else objects.delete(refText(change.ref));
      }
      look(objects);
      if (batch.revision >= end) stopping.abort();
    }
  }

  /** Advances the clock until what is asked about holds, and returns how many milliseconds that took. */
  async until(holds: () => Promise<boolean>, { withinMs = 60_000, stepMs = 10 } = {}): Promise<number> {
    const startMs = this.clock.monotonicMs();
    while (!(await holds())) {
      if (this.clock.monotonicMs() - startMs > withinMs) throw new Error(`not within ${withinMs} virtual milliseconds`);
      await this.clock.advanceAsync(stepMs);
      // Agents make real directories for volumes. On a busy machine, a virtual minute would pass before the first is made.
      while (process.getActiveResourcesInfo().some((name) => name.startsWith("FSReq"))) await setImmediate();
    }
    return this.clock.monotonicMs() - startMs;
  }

  /** Gives a node its session, as its agent does. `backByMs`: it restarts as planned. */
  async openSession(node: string, backByMs?: number): Promise<void> {
    const value = encodeSession({ node: this.nodes.idOf(node), ...(backByMs === undefined ? {} : { backByMs }) });
    await this.keys.txn({ compare: [], then: [{ type: "put", key: sessionKey(node), value }], else: [] });
  }

  /** Simulates the expiry of a node's session. */
  async endSession(node: string): Promise<void> {
    await this.keys.txn({ compare: [], then: [{ type: "delete", key: sessionKey(node) }], else: [] });
  }

  /** Releases a claim, as an agent does after the pod has stopped. */
  async endClaim(uid: string): Promise<void> {
    await this.keys.txn({ compare: [], then: [{ type: "delete", key: claimKey(uid) }], else: [] });
  }

  /** Starts agents for all nodes. */
  runAgents(options: TestAgentOptions = {}): void {
    const stopping = new AbortController();
    this.#started.push({ [Symbol.asyncDispose]: async () => stopping.abort() });
    void this.#follow(stopping.signal, options);
  }

  async #follow(signal: AbortSignal, options: TestAgentOptions): Promise<void> {
    const { startMs = () => 50, stopMs = 50 } = options;
    const seen = new Set<string>();
    for await (const batch of this.objects.watch({ kind: "Pod" }, { fromRevision: 1 as Revision, signal })) {
      if (batch.type !== "changes") continue;
      for (const change of batch.changes) {
        if (change.type !== "put") continue;
        const pod = objectOf<Pod>(change.object);
        const { nodeName } = pod.spec;
        const { uid = "", deletionTimestamp } = pod.metadata;
        if (nodeName === undefined) continue;
        const key = `${uid} ${deletionTimestamp === undefined ? "start" : "stop"}`;
        if (seen.has(key)) continue;
        seen.add(key);
        const isStart = deletionTimestamp === undefined;
        this.clock.schedule(isStart ? startMs(pod) : stopMs, () => {
          if (!this.nodes.isAlive(nodeName)) return;
          void this.change<Pod>(refOf(pod), (now) => {
            if (now.metadata.uid !== uid) return now;
            return isStart ? this.#ready(now, uid) : undefined;
          });
          if (!isStart && options.keepsClaims !== true) void this.endClaim(uid);
        });
      }
    }
  }

  #ready(pod: Pod, uid: string): Pod {
    if (pod.metadata.uid !== uid || !isPodActive(pod)) return pod;
    const lastTransitionTime = timestamp(this.clock.wallMs());
    const ready: Condition = { type: "Ready", status: "True", lastTransitionTime };
    const others = (pod.status?.conditions ?? []).filter(({ type }) => type !== "Ready");
    return { ...pod, status: { ...pod.status, phase: "Running", podIP: "10.0.0.1", conditions: [...others, ready] } };
  }
}

/** A Deployment as a person writes it. */
export function deployment(
  name: string,
  replicas: number,
  spec: Partial<Deployment["spec"]> & { readonly pod?: Partial<PodSpec>; readonly command?: string } = {},
): Deployment {
  const { pod = {}, command = "serve", ...rest } = spec;
  const labels = { app: name };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "default" },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "main", command: [command] }], ...pod } },
      ...rest,
    },
  };
}

export function refOfDeployment(name: string): ResourceRef {
  return { group: "apps", kind: "Deployment", namespace: "default", name };
}

/** A StatefulSet as a person writes it. */
export function statefulSet(
  replicas: number,
  { command = "db", ...spec }: Partial<StatefulSet["spec"]> & { readonly command?: string } = {},
): StatefulSet {
  const labels = { app: "db" };
  return {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: "db", namespace: "default" },
    spec: {
      replicas,
      serviceName: "db",
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: "main", command: [command] }] } },
      ...spec,
    },
  };
}

/** Two nodes with agents, after the controllers have acted on `objects`. */
export async function startedCluster(...objects: readonly KubernetesObject[]): Promise<TestCluster> {
  const cluster = new TestCluster([{ name: "one" }, { name: "two" }]);
  await cluster.takeDuty();
  await cluster.clock.advanceAsync(50);
  await cluster.register();
  cluster.runAgents();
  for (const object of objects) await cluster.apply(object);
  await cluster.clock.advanceAsync(500);
  return cluster;
}
