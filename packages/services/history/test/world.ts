/** One node in memory, on a virtual clock. The service and the controllers are real; the test plays the agent and the pool. */
import { codec } from "@revoada/backup/internal";
import {
  type CatalogEvent,
  type LeaseId,
  type ObjectCatalog,
  type PrivateCatalog,
  type ResourceRef,
  type Revision,
  silentLogger,
  silentMetrics,
  type WatchBatch,
} from "@revoada/fabric";
import { memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog, privateCatalog, updateObject } from "@revoada/fabric/objects";
import { historiesKey } from "@revoada/standby/internal";
import { validate } from "@revoada/service-kit";
import { mapAsync, messageOf } from "@revoada/utils";
import { foundWorkloads, workloadDuty } from "@revoada/workload";
import { sessionKey } from "@revoada/workload/conventions";
import { uuidOf } from "@revoada/workload/internal/controller";
import {
  type AppHistory,
  encodeSession,
  historyGroup,
  type HistoryRequest,
  projectHoldRef,
  refOf,
  registeredNode,
  timestamp,
  valueOf,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf } from "@revoada/workload/objects";
import { expect, onTestFinished } from "vitest";
import { runController } from "../src/controller.ts";
import type { HistoryHost } from "../src/host.ts";
import { FakeAgent } from "./fake-agent.ts";
import { FakePool } from "./fake-pool.ts";
import { namespace } from "./project.ts";

const nodeId = "1".repeat(64);
const never = new Promise<never>(() => undefined);

/** The scheduler ignores a hold without a lease. */
function leased(event: CatalogEvent): CatalogEvent {
  const isHold = event.type === "put" && Buffer.from(event.entry.key).includes("VolumeHold");
  return isHold ? { ...event, entry: { ...event.entry, lease: 1 as LeaseId } } : event;
}

export class World {
  readonly clock = virtualClock({ wallMs: Date.UTC(2027, 0, 1) });
  readonly memory = memoryCatalog();
  readonly random = seededRandom(1);
  readonly errors: string[] = [];
  readonly member = { id: nodeId, name: "attic", addresses: [], isAlive: true, facts: new Map() };
  readonly faces: object[] = [];
  /** A catalog in memory has no leases. These are the timers that end them, and the lease of the project's hold. */
  readonly #expiries = new Map<number, () => void>();
  #holdLease: number | undefined;
  readonly #end = new AbortController();
  readonly objects: ObjectCatalog = objectCatalog(this.memory, codec);
  readonly agent = new FakeAgent(this, this.#end.signal);
  readonly pool = new FakePool(this);
  #leader = new AbortController();
  #lastLease = 0;
  /** The leader's writes so far. */
  writes = 0;
  /** The leader dies just after it has sent the write with this number. */
  diesAt = Infinity;
  /** Called when the leader has sent a transaction, before the catalog gets it. */
  beforeWrite: ((transaction: Parameters<PrivateCatalog["txn"]>[0]) => Promise<void>) | undefined;

  readonly #nodes = {
    list: () => [this.member],
    formation: () => {
      const record = { state: "active", role: "master", replica: "voter", flags: [], zone: "a", lastShiftMs: 0 };
      return { generation: 0, nodes: new Map([[nodeId, record]]), tombstones: new Set() };
    },
    membership: () => ({ self: nodeId, members: new Map() }),
    leader: () => nodeId,
    onChange: () => () => undefined,
  } as unknown as HistoryHost["nodes"];

  readonly #logger = {
    ...silentLogger,
    child: () => this.#logger,
    warn: (message: string, { error }: { error?: unknown } = {}) => {
      if (error) this.errors.push(`${message}: ${messageOf(error)}`);
    },
    error: (message: string, { error }: { error?: unknown } = {}) =>
      void this.errors.push(`${message}: ${messageOf(error)}`),
  } as HistoryHost["logger"];

  static async start(...objects: readonly KubernetesObject[]): Promise<World> {
    // Virtual time does not wait for the disk, from which the first check loads its library.
    await validate((v) => v.null(), null, "nothing");
    const world = new World();
    await world.#startControllers();
    await world.apply(
      {
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name: namespace },
        spec: { finalizers: ["kubernetes"] },
      } as KubernetesObject,
      ...objects,
    );
    world.elect();
    await world.settle();
    return world;
  }

  get hasLeader(): boolean {
    return !this.#leader.signal.aborted;
  }

  kill(): void {
    this.#leader.abort();
  }

  /** A dead leader's calls never return, so it cleans nothing up. */
  elect(): void {
    this.kill();
    this.#leader = new AbortController();
    const { signal } = this.#leader;
    const whileAlive = <Result>(call: () => Promise<Result>) => (signal.aborted ? never : call());
    const txn: PrivateCatalog["txn"] = (transaction) =>
      whileAlive(async () => {
        await this.beforeWrite?.(transaction);
        const result = await this.#txn(transaction);
        this.writes += 1;
        if (this.writes === this.diesAt) this.kill();
        return whileAlive(async () => result);
      });
    const leases = {
      grant: () => whileAlive(async () => ({ id: this.#renew((this.#lastLease += 1)) })),
      keepAlive: (id: number) => whileAlive(async () => this.#renew(id)),
      revoke: (id: number) => whileAlive(() => this.#revoke(id)),
    };
    const catalog = { ...this.#reads(), txn, leases } as unknown as HistoryHost["catalog"];
    const objects = objectCatalog(catalog, codec);
    const service = (key: unknown) => (key === historiesKey ? this.pool.histories(objects) : { agents: {} });
    const { clock, random, faces } = this;
    const host = { nodes: this.#nodes, logger: this.#logger, catalog, objects, service, faces, clock, random, signal };
    void runController(host as unknown as HistoryHost);
  }

  settle(forMs = 2_000): Promise<void> {
    return this.clock.advanceAsync(forMs);
  }

  /** As the API would: an object keeps its uid, its status and the addresses of a Service. */
  async apply(...objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) {
      await updateObject(this.objects, refOf(object), (stored) => {
        const before = stored && objectOf(stored);
        const identity = {
          uid: before?.metadata.uid ?? uuidOf(this.random.bytes(16)),
          creationTimestamp: before?.metadata.creationTimestamp ?? timestamp(this.clock.wallMs()),
          generation: (before?.metadata.generation ?? 0) + 1,
        };
        return valueOf({ ...before, ...object, metadata: { ...identity, ...object.metadata } });
      });
    }
  }

  async remove(...objects: readonly KubernetesObject[]): Promise<void> {
    await this.objects.write({ writes: objects.map((one) => ({ type: "delete", ref: refOf(one) })) });
    await this.settle();
  }

  async list<Type extends KubernetesObject>(kind: string): Promise<readonly Type[]> {
    const { items } = await this.objects.list({ namespace });
    return items.filter(({ ref }) => ref.kind === kind).map((one) => objectOf<Type>(one));
  }

  async get<Type extends KubernetesObject>(kind: string, name: string): Promise<Type | undefined> {
    return (await this.list<Type>(kind)).find(({ metadata }) => metadata.name === name);
  }

  async names(kind: string): Promise<readonly string[]> {
    return (await this.list(kind)).map(({ metadata }) => metadata.name).toSorted();
  }

  async history(): Promise<AppHistory["status"]> {
    return (await this.get<AppHistory>("AppHistory", namespace))?.status;
  }

  /** The service's private keys. */
  async keys(): Promise<readonly string[]> {
    const { entries } = await privateCatalog(this.memory, "history").range({
      start: Buffer.from(""),
      end: Buffer.from("~"),
    });
    return entries.map(({ key }) => Buffer.from(key).toString());
  }

  async submit(spec: object, more: object = {}): Promise<ResourceRef> {
    const metadata = { name: `request-${this.random.uint32()}`, namespace };
    const request = { apiVersion: `${historyGroup}/v1`, kind: "HistoryRequest", metadata, spec, ...more };
    await this.apply(request);
    return refOf(request);
  }

  /** Elects another leader whenever one has died. */
  async outcome({ name }: ResourceRef): Promise<HistoryRequest["status"]> {
    for (let step = 0; step < 2_000; step += 1) {
      const status = (await this.get<HistoryRequest>("HistoryRequest", name))?.status;
      if (status !== undefined && status.phase !== "Running") return this.settle().then(() => status);
      await this.settle(100);
      if (!this.hasLeader) this.elect();
    }
    throw new Error("the request does not end");
  }

  async take(): Promise<number> {
    await this.settle();
    const status = await this.outcome(await this.submit({ action: "take", reason: "update" }));
    expect(status).toMatchObject({ phase: "Succeeded" });
    return status?.point as number;
  }

  async rollBack(to: number | undefined, more: object = {}): Promise<HistoryRequest["status"]> {
    await this.settle();
    return this.outcome(await this.submit({ action: "rollback", to, ...more }));
  }

  #reads(): Omit<PrivateCatalog, "txn"> {
    const { memory } = this;
    return {
      revision: () => memory.revision(),
      get: (key) => memory.get(key),
      range: (request) => memory.range(request),
      watch: (request) =>
        mapAsync(memory.watch(request), (batch): WatchBatch => {
          if (batch.type !== "events") return batch;
          const events = batch.events.map(leased);
          // A catalog in memory takes no hints.
          const isIgnored = events.every((event) => event.type === "put" && request.ignores?.(event.entry) === true);
          return isIgnored ? { type: "progress", revision: batch.revision } : { ...batch, events };
        }),
    };
  }

  #txn(transaction: Parameters<PrivateCatalog["txn"]>[0]): ReturnType<PrivateCatalog["txn"]> {
    const puts = transaction.then.filter((one) => one.type === "put");
    expect(puts.reduce((sum, { value }) => sum + value.length, 0)).toBeLessThan(4 * 2 ** 20);
    for (const { lease } of puts) this.#holdLease = lease ?? this.#holdLease;
    return this.memory.txn(transaction);
  }

  #renew(id: number): number {
    this.#expiries.get(id)?.();
    this.#expiries.set(
      id,
      this.clock.schedule(10_000, () => void this.#revoke(id)),
    );
    return id;
  }

  async #revoke(id: number): Promise<void> {
    if (this.#holdLease === id)
      await this.objects.write({ writes: [{ type: "delete", ref: projectHoldRef(namespace) }] });
  }

  async #startControllers(): Promise<void> {
    const { memory, clock, random } = this;
    const keys = privateCatalog(memory, workloadKeys);
    await foundWorkloads(keys);
    const capacity = { cpu: "64", memory: "64Gi", pods: "200" };
    const node = registeredNode(undefined, {
      id: nodeId as never,
      name: "attic",
      capacity,
      runtimes: ["cri"],
      addresses: [],
    });
    await this.apply({
      ...node,
      metadata: { ...node.metadata, annotations: { ...node.metadata.annotations, "revoada.dev/pulled-images": "{}" } },
    });
    const session = { type: "put", key: sessionKey("attic"), value: encodeSession({ node: nodeId as never }) } as const;
    await keys.txn({ compare: [], then: [session], else: [] });
    const catalog = { ...this.#reads(), txn: memory.txn.bind(memory), compactedRevision: () => 0 as Revision };
    const duty = workloadDuty({ codec, random, nodes: () => this.#nodes, placement: () => ({ policy: "spread" }) });
    const context = {
      catalog,
      clock,
      logger: this.#logger,
      metrics: silentMetrics,
      signal: this.#end.signal,
      isHeld: () => true,
    };
    const running = await duty.start(context);
    onTestFinished(async () => {
      this.kill();
      this.#end.abort();
      await running[Symbol.asyncDispose]();
      expect(this.errors).toEqual([]);
    });
  }
}
