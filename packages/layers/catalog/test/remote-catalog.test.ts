import { clusterCatalog, localCatalog, remoteCatalog, serveCatalog, type CatalogFront } from "@revoada/catalog";
import {
  FabricError,
  type Catalog,
  type NodeId,
  type Revision,
  type Transport,
  type WatchBatch,
} from "@revoada/fabric";
import { catalogContract, keySpaceContract, virtualTime, type CatalogFixture } from "@revoada/fabric/contract/catalog";
import { keySpace } from "@revoada/fabric/key-space";
import { memoryNetwork, virtualClock, type MemoryNetwork, type VirtualClock } from "@revoada/fabric/memory";
import { describe, expect, test } from "vitest";
import { all, everything, put, remove, show, text } from "./support.ts";

const [one, two, edge] = ["1".repeat(64), "2".repeat(64), "e".repeat(64)] as [NodeId, NodeId, NodeId];

interface Peers extends AsyncDisposable {
  readonly clock: VirtualClock;
  readonly network: MemoryNetwork;
  readonly local: CatalogFront;
  readonly remote: Catalog & { close(): void };
  readonly edgeTransport: Transport;
  readonly transports: readonly [Transport, Transport];
}

/** Two nodes that serve one catalog, and a third one that asks them. */
async function peers(served: { readonly one?: (catalog: Catalog) => Catalog } = {}): Promise<Peers> {
  const clock = virtualClock();
  const local = localCatalog({ clock });
  const network = memoryNetwork({ clock });
  const [first, second, near] = [one, two, edge].map((id) => network.transport(id)) as [
    Transport,
    Transport,
    Transport,
  ];
  await clock.run(Promise.all([first.start(), second.start(), near.start()]));
  serveCatalog({ transport: first, catalog: served.one?.(local) ?? local, clock });
  serveCatalog({ transport: second, catalog: local, clock });
  const remote = remoteCatalog({ transport: near, replicas: () => [edge, one, two], clock });
  return {
    ...{ clock, network, local, remote, edgeTransport: near, transports: [first, second] },
    async [Symbol.asyncDispose]() {
      remote.close();
      await clock.run(Promise.all([first, second, near].map((transport) => transport.shutdown())));
      local.close();
    },
  };
}

const write = (catalog: Catalog, ...operations: ReturnType<typeof put>[]) =>
  catalog.txn({ compare: [], then: operations, else: [] });

describe("the contract of a catalog, at a node without a replica", () => {
  const create = async (): Promise<CatalogFixture> => {
    const { clock, remote, ...rest } = await peers();
    return { time: virtualTime(clock), catalog: remote, [Symbol.asyncDispose]: () => rest[Symbol.asyncDispose]() };
  };
  for (const { name, run } of catalogContract(create)) test(name, run);
});

describe("a key space at a node without a replica", () => {
  const create = async () => {
    const { clock, remote, ...rest } = await peers();
    return { ...rest, clock, remote, time: virtualTime(clock), space: keySpace(remote, "test", clock) };
  };
  for (const { name, run } of keySpaceContract(create)) test(name, run);

  test("thousands of watches leave room for the node's own calls, and go on at another replica", async () => {
    await using cluster = await create();
    const { clock, space, remote, network } = cluster;
    const request = { key: text("a"), fromRevision: 2, signal: new AbortController().signal };
    const firsts = Array.from({ length: 5_000 }, () => space.watch(request)[Symbol.asyncIterator]().next());
    await clock.advanceAsync(100);
    await clock.run(write(remote, put("own", "1")));
    network.down(one);
    const then = [{ type: "put", key: text("a"), value: text("1") } as const];
    await clock.run(keySpace(cluster.local, "test", clock).txn({ compare: [], then, else: [] }));
    expect(new Set((await clock.run(Promise.all(firsts))).map(({ value }) => value.type))).toEqual(new Set(["events"]));
  });
});

test("reads and writes go to the next replica where the first cannot be reached", async () => {
  await using cluster = await peers();
  const { clock, remote, network } = cluster;
  network.down(one);
  const { revision } = await clock.run(write(remote, put("a", "1")));
  expect(await clock.run(remote.get(text("a")))).toMatchObject({ modRevision: revision });
});

test.each([true, false])("with brief %s, the replaced value is sent back only if it was asked for", async (brief) => {
  await using cluster = await peers();
  const { clock, remote } = cluster;
  await clock.run(write(remote, put("a", "1")));
  const { results } = await clock.run(remote.txn({ compare: [], then: [put("a", "2")], else: [] }, { brief }));
  expect(results.map((result) => result.type === "put" && result.previous === undefined)).toEqual([brief]);
});

/** A catalog with some of its methods replaced. */
function overriding(catalog: Catalog, methods: Partial<Catalog>): Catalog {
  return new Proxy(catalog, {
    get(target, name) {
      const value: unknown = Reflect.get(methods, name) ?? Reflect.get(target, name, target);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

test("a stale read at a revision of a lost replica waits for a lagging one", async () => {
  const lagging = (catalog: Catalog) =>
    overriding(catalog, {
      async range(request, options) {
        if (options?.consistency !== "stale") return catalog.range(request, options);
        throw new FabricError("CATALOG_FUTURE_REVISION", "not applied yet", { retryable: true });
      },
    });
  await using cluster = await peers({ one: lagging });
  const { clock, remote, network } = cluster;
  const { revision } = await clock.run(write(remote, put("a", "1")));
  network.down(two);
  const read = (at: number) =>
    clock.run(remote.range({ ...everything, revision: at as Revision }, { consistency: "stale" }));
  expect(await read(revision)).toMatchObject({ revision, count: 1 });
  await expect(read(revision + 1)).rejects.toMatchObject({ code: "CATALOG_FUTURE_REVISION" });
});

test("a write whose answer is lost is RAFT_OUTCOME_UNKNOWN and is sent once", async () => {
  let calls = 0;
  const loseAnswer = async (): Promise<never> => {
    calls += 1;
    cluster.network.down(one);
    return new Promise(() => undefined);
  };
  await using cluster = await peers({ one: (catalog) => overriding(catalog, { txn: loseAnswer }) });
  const { clock, remote, local } = cluster;
  await expect(clock.run(write(remote, put("a", "1")))).rejects.toMatchObject({ code: "RAFT_OUTCOME_UNKNOWN" });
  expect([calls, await all(local)]).toEqual([1, []]);
});

test("a write that a replica refuses without a quorum goes to the next one", async () => {
  const refuse = async (): Promise<never> => {
    throw new FabricError("RAFT_NO_QUORUM", "no leader", { retryable: true });
  };
  await using cluster = await peers({ one: (catalog) => overriding(catalog, { txn: refuse }) });
  const { clock, remote, local } = cluster;
  await clock.run(write(remote, put("a", "1")));
  expect(await all(local)).toEqual([["a", "1"]]);
});

test.each([
  { resetEntries: true, count: 1 },
  { resetEntries: false, count: 0 },
])("with resetEntries $resetEntries, a reset has $count entries", async ({ resetEntries, count }) => {
  await using cluster = await peers();
  const { clock, remote, local } = cluster;
  for (const value of ["1", "2", "3"]) await write(local, put("a", value));
  await local.compact(local.revision());
  const stop = new AbortController();
  const watch = remote.watch({ ...everything, fromRevision: 1 as Revision, resetEntries, signal: stop.signal });
  const { value } = await clock.run(watch[Symbol.asyncIterator]().next());
  stop.abort();
  expect(value).toMatchObject({ type: "reset", reason: "compacted", entries: { length: count } });
});

test("a replica sends only the changes within the given parts, and progress for the others", async () => {
  await using cluster = await peers();
  const { clock, remote, local } = cluster;
  for (const key of ["a", "b", "c"]) await write(local, put(key, "1"));
  const stop = new AbortController();
  const within = [{ start: text("b"), end: text("c") }];
  const batches = remote.watch({ ...everything, fromRevision: 1 as Revision, within, signal: stop.signal });
  const watch = batches[Symbol.asyncIterator]();
  expect((await clock.run(watch.next())).value).toMatchObject({ type: "events", revision: 2 });
  expect((await clock.run(watch.next())).value).toEqual({ type: "progress", revision: 3 });
  expect(clock.monotonicMs()).toBeLessThan(1_000);
  stop.abort();
});

test("refusals keep their code", async () => {
  await using cluster = await peers();
  const beyond = cluster.remote.range({ ...everything, revision: 99 as Revision });
  await expect(cluster.clock.run(beyond)).rejects.toMatchObject({ code: "CATALOG_FUTURE_REVISION", retryable: true });
});

test("without a replica that can be reached, calls are CATALOG_NO_REPLICA", async () => {
  await using cluster = await peers();
  cluster.network.down(one);
  cluster.network.down(two);
  await expect(cluster.clock.run(cluster.remote.get(text("a")))).rejects.toMatchObject({ code: "CATALOG_NO_REPLICA" });
});

test("a non-member is refused", async () => {
  await using cluster = await peers();
  const { clock, remote, transports, local } = cluster;
  for (const transport of transports) transport.setAdmission((peer) => peer !== edge);
  await expect(clock.run(write(remote, put("a", "1")))).rejects.toBeInstanceOf(FabricError);
  expect(await all(local)).toEqual([]);
});

test("a range that is larger than a message comes whole", async () => {
  await using cluster = await peers();
  const { clock, remote, local } = cluster;
  for (let index = 0; index < 20; index++) await write(local, put(`k${10 + index}`, "x".repeat(900_000)));
  const found = await clock.run(remote.range(everything));
  expect([found.entries.length, found.more, found.count]).toEqual([20, false, 20]);
  const cut = await clock.run(remote.range({ ...everything, maxBytes: 2_000_000 }));
  expect([cut.entries.length, cut.more]).toEqual([2, true]);
});

/** Collects the revisions of a watch until it is aborted. */
function follow(catalog: Catalog, signal: AbortSignal): { readonly told: number[]; readonly ended: Promise<void> } {
  const told: number[] = [];
  const batches = catalog.watch({ ...everything, signal });
  const ended = (async () => {
    for await (const batch of batches) if (batch.type === "events") told.push(batch.revision);
  })();
  return { told, ended };
}

test("a watch resumes at another replica without gaps or duplicates", async () => {
  await using cluster = await peers();
  const { clock, remote, local, network } = cluster;
  await clock.run(remote.get(text("a")));
  const controller = new AbortController();
  const { told, ended } = follow(remote, controller.signal);
  const revisions: number[] = [];
  for (let round = 0; round < 6; round++) {
    const lost = round % 2 === 0 ? one : two;
    network.partition([edge], [lost]);
    for (let index = 0; index < 3; index++)
      revisions.push((await write(local, put("a", `${round} ${index}`))).revision);
    await clock.advanceAsync(8_000);
    network.heal();
    revisions.push((await write(local, remove("a"))).revision);
    await clock.advanceAsync(8_000);
  }
  expect(told).toEqual(revisions);
  controller.abort();
  await clock.run(ended);
});

test("a node uses its own replica while it has one, and a watch follows the change of its role", async () => {
  await using cluster = await peers();
  const { clock, local, edgeTransport } = cluster;
  const own = localCatalog({ clock });
  const listeners = new Set<() => void>();
  let holdsReplica = false;
  const become = (replica: boolean): void => {
    holdsReplica = replica;
    for (const listener of listeners) listener();
  };
  using shared = clusterCatalog({
    ...{ transport: edgeTransport, local: own, replicas: () => [one, two], holdsReplica: () => holdsReplica, clock },
    onReplicaChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });
  const controller = new AbortController();
  const { told, ended } = follow(shared, controller.signal);
  // Both catalogs take the same writes, as replicas do.
  const replicate = async (value: string) => {
    await write(own, put("a", value));
    return (await write(local, put("a", value))).revision;
  };
  const revisions = [await clock.run(write(shared, put("b", "0"))).then(({ revision }) => revision)];
  await write(own, put("b", "0"));
  await clock.advanceAsync(100);
  for (const [round, replica] of [true, false, true].entries()) {
    revisions.push(await replicate(`${round} before`));
    become(replica);
    revisions.push(await replicate(`${round} after`));
    await clock.advanceAsync(2_000);
    const entry = await clock.run(shared.get(text("a"), { consistency: "stale" }));
    expect(show(entry?.value ?? text("nothing"))).toBe(`${round} after`);
  }
  expect(told).toEqual(revisions);
  controller.abort();
  await clock.run(ended);
  own.close();
});

test("a list that began before the node had a replica goes on once that has caught up", async () => {
  await using cluster = await peers();
  const { clock, local, edgeTransport } = cluster;
  using behind = localCatalog({ clock });
  const own = overriding(behind, {
    range: (request, options) => (options?.consistency === "stale" ? behind : local).range(request, options),
  });
  let holdsReplica = false;
  using shared = clusterCatalog({
    transport: edgeTransport,
    local: own,
    replicas: () => [one, two],
    holdsReplica: () => holdsReplica,
    onReplicaChange: () => () => {},
    clock,
  });
  await write(local, put("a", "1"), put("b", "2"));
  const { revision } = await clock.run(shared.range({ ...everything, limit: 1 }));
  holdsReplica = true;
  const read = (at: number) =>
    clock.run(shared.range({ ...everything, revision: at as Revision }, { consistency: "stale" }));
  expect(await read(revision)).toMatchObject({ revision, count: 2 });
  // Nobody was told this revision, so the read does not wait for a quorum.
  await write(local, put("c", "3"));
  await expect(read(revision + 1)).rejects.toMatchObject({ code: "CATALOG_FUTURE_REVISION" });
});

test("a node that has lost its replica sends watchers on to another one", async () => {
  await using cluster = await peers();
  const { clock, local, network } = cluster;
  const listeners = new Set<() => void>();
  let holdsReplica = true;
  const third = network.transport("3".repeat(64) as NodeId);
  await clock.run(third.start());
  const stale = localCatalog({ clock });
  serveCatalog({
    ...{ transport: third, catalog: stale, holdsReplica: () => holdsReplica, clock },
    onReplicaChange: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  });
  using remote = remoteCatalog({ transport: cluster.edgeTransport, replicas: () => [third.localId, one], clock });
  const batches: WatchBatch[] = [];
  const controller = new AbortController();
  const ended = (async () => {
    for await (const batch of remote.watch({ ...everything, signal: controller.signal })) batches.push(batch);
  })();
  await clock.advanceAsync(100);
  holdsReplica = false;
  for (const listener of listeners) listener();
  await write(local, put("a", "1"));
  await clock.advanceAsync(2_000);
  expect(batches).toMatchObject([{ type: "events", revision: 1 }]);
  expect(await clock.run(remote.get(text("a")))).toMatchObject({ modRevision: 1 });
  controller.abort();
  await clock.run(ended);
  stale.close();
  await clock.run(third.shutdown());
});

test.for([{}, { previous: false }])("a watch with %j is sent previous values unless it declines them", async (hint) => {
  await using cluster = await peers();
  const { clock, remote, local } = cluster;
  await write(local, put("a", "1"));
  const { revision } = await write(local, put("a", "2"));
  const watching = remote.watch({
    start: text("a"),
    fromRevision: revision,
    signal: new AbortController().signal,
    ...hint,
  });
  const { value } = await clock.run(watching[Symbol.asyncIterator]().next());
  expect(value.events[0].previous?.version).toBe("previous" in hint ? undefined : 1);
});

test("a large change is sent to many watches over several turns of the event loop", async () => {
  await using cluster = await peers();
  const { clock, local, network } = cluster;
  const transport = network.transport("3".repeat(64) as NodeId);
  await clock.run(transport.start());
  const turns: (() => void)[] = [];
  let nowMs = 0;
  const serverClock = {
    wallMs: () => clock.wallMs(),
    schedule: clock.schedule.bind(clock),
    monotonicMs: () => nowMs++,
    nextTurn: (run: () => void) => void turns.push(run),
  };
  serveCatalog({ transport, catalog: local, clock: serverClock });
  using remote = remoteCatalog({ transport: cluster.edgeTransport, replicas: () => [transport.localId], clock });
  let delivered = 0;
  for (let count = 0; count < 6; count++) {
    const watching = remote.watch({ ...everything, fromRevision: 1 as Revision, signal: new AbortController().signal });
    void watching[Symbol.asyncIterator]()
      .next()
      .then(() => delivered++);
  }
  await clock.advanceAsync(100);
  await write(local, put("a", "x".repeat(600_000)));
  for (const expected of [2, 4, 6]) {
    await clock.advanceAsync(100);
    expect(delivered).toBe(expected);
    turns.shift()?.();
  }
  await clock.run(transport.shutdown());
});

test("renewals and their reads wait neither for the bulk connection nor behind queued requests", async () => {
  await using cluster = await peers();
  const { clock, remote, network } = cluster;
  const space = keySpace(remote, "test", clock);
  const { id } = await clock.run(remote.leases.grant({ ttlMs: 5_000 }));
  await clock.run(space.grant({ id: 1n, ttlMs: 5_000 }));
  network.shape(({ channel }) => ({ delayMs: channel === "bulk" ? 1_000 : 0 }));
  const reads = Promise.all(Array.from({ length: 300 }, () => space.range({ key: text("a") })));
  const urgent = Promise.all([
    remote.leases.keepAlive(id),
    remote.get(text("a"), { consistency: "stale", isUrgent: true }),
    space.keepAlive(1n),
    space.status(),
    space.leaseKeys(1n),
  ]);
  await expect(clock.run(urgent, { withinMs: 100 })).resolves.toHaveLength(5);
  await clock.run(reads);
});
