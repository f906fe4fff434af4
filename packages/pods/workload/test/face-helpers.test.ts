import { type Clock, FabricError, type ObjectCatalog, silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, virtualClock, type VirtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { changedRef, Informer, WorkQueue } from "@revoada/workload/controller";
import { describe, expect, onTestFinished, test, vi } from "vitest";

function setUp() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const put = async (kind: string, name: string) =>
    (await objects.write({ writes: [{ type: "put", ref: { kind, name }, value: {} }] })).revision;
  return { objects, clock: virtualClock(), logger: silentLogger, signal: stop.signal, stop, put };
}

/** Work of 1 ms per call, and the most calls that ran in one turn of the event loop. */
function slowWork(virtual: VirtualClock) {
  const counts = { total: 0, inTurn: 0, most: 0 };
  const clock: Clock = {
    wallMs: () => virtual.wallMs(),
    monotonicMs: () => counts.total,
    schedule: (delayMs, run) => virtual.schedule(delayMs, run),
    nextTurn: (run) =>
      void virtual.schedule(1, () => {
        counts.inTurn = 0;
        run();
      }),
  };
  const work = (): void => {
    counts.total += 1;
    counts.most = Math.max(counts.most, ++counts.inTurn);
  };
  return { clock, work, counts };
}

describe("Informer", () => {
  test("prepares a long list over several turns, then delivers it whole", async () => {
    const context = setUp();
    const { clock, work, counts } = slowWork(context.clock);
    for (let index = 0; index < 100; index++) await context.put("Pod", `pod-${index}`);
    const deliveries: number[][] = [];
    new Informer({ ...context, clock }, [{ kind: "Pod" }], work).onChange(({ length }) =>
      deliveries.push([length, counts.total]),
    );
    await context.clock.advanceAsync(100);
    expect(deliveries).toEqual([[100, 100]]);
    expect(counts.most).toBeLessThan(20);
  });

  test("caches the selected objects up to the awaited revision", async () => {
    const context = setUp();
    await context.put("Pod", "listed");
    const informer = new Informer(context, [{ kind: "Pod" }, { kind: "Node" }]);
    await informer.synced();
    await context.put("Node", "watched");
    await informer.synced(await context.put("Secret", "unselected"));
    expect(informer.list().map(({ ref }) => ref.name)).toEqual(["listed", "watched"]);
  });

  test("an index has the cached objects, and follows changed keys and deletions before listeners run", async () => {
    const context = setUp();
    const ref = { kind: "Pod", name: "web" };
    const write = async (keys?: string[]) =>
      (
        await context.objects.write({
          writes: [keys ? { type: "put", ref, value: { keys } } : { type: "delete", ref }],
        })
      ).revision;
    const informer = new Informer(context, [{ kind: "Pod" }]);
    await informer.synced(await write(["a", "b"]));
    const find = informer.groupBy(({ value }) => value["keys"] as string[]);
    const counts = () => ["a", "b", "c"].map((key) => find(key).length).join();
    const seen = [counts()];
    informer.onChange(() => seen.push(counts()));
    await write(["b", "c"]);
    await informer.synced(await write());
    expect(seen).toEqual(["1,1,0", "0,1,1", "0,0,0"]);
  });

  test("reports only the differences after an expired watch", async () => {
    const context = setUp();
    await context.put("Pod", "kept");
    await context.put("Pod", "deleted");
    const objects: Pick<ObjectCatalog, "list" | "watch"> = {
      list: (...args) => context.objects.list(...args),
      watch() {
        throw new FabricError("CATALOG_COMPACTED", "expired");
      },
    };
    const informer = new Informer({ ...context, objects }, [{ kind: "Pod" }]);
    await informer.synced();
    const seen: string[] = [];
    informer.onChange((changes) => seen.push(...changes.map((change) => `${change.type} ${changedRef(change).name}`)));
    await context.objects.write({ writes: [{ type: "delete", ref: { kind: "Pod", name: "deleted" } }] });
    await context.put("Pod", "added");
    await context.clock.advanceAsync(1_000);
    expect(seen).toEqual(["delete deleted", "put added"]);
  });

  test("asks the catalog only for the selected kinds", async () => {
    const context = setUp();
    const watch = vi.spyOn(context.objects, "watch");
    await new Informer(context, [{ group: "", kind: "Pod" }]).synced(await context.put("Pod", "a"));
    await context.clock.advanceAsync(0);
    expect(watch.mock.calls[0]?.[1].within).toEqual([{ group: "", kind: "Pod" }]);
  });

  test("rejects waiters when it stops", async () => {
    const context = setUp();
    const waiting = new Informer(context, []).synced(99);
    context.stop.abort();
    await expect(waiting).rejects.toThrow("aborted");
  });
});

describe("WorkQueue", () => {
  test("yields to the event loop while keys finish without I/O", async () => {
    const context = setUp();
    const { clock, work, counts } = slowWork(context.clock);
    const queue = new WorkQueue({ ...context, clock }, async () => work());
    for (let index = 0; index < 500; index++) queue.add(`key-${index}`);
    await context.clock.advanceAsync(100);
    expect(counts.total).toBe(500);
    expect(counts.most).toBeLessThan(50);
  });

  test("runs a key once more if it is added while it runs", async () => {
    const context = setUp();
    const gate = Promise.withResolvers<void>();
    let calls = 0;
    const queue = new WorkQueue(context, () => {
      calls += 1;
      return gate.promise;
    });
    for (let count = 0; count < 3; count += 1) {
      queue.add("key");
      await context.clock.advanceAsync(1);
    }
    expect(calls).toBe(1);
    gate.resolve();
    await context.clock.advanceAsync(1);
    expect(calls).toBe(2);
  });

  test("backs off after failures, requeues after the returned delay, and stops with its signal", async () => {
    const context = setUp();
    const startMs = context.clock.monotonicMs();
    const times: number[] = [];
    new WorkQueue(context, async () => {
      if (times.push(context.clock.monotonicMs() - startMs) < 3) throw new Error("failed");
      return 1_000;
    }).add("key");
    await context.clock.advanceAsync(1_500);
    context.stop.abort();
    await context.clock.advanceAsync(5_000);
    expect(times).toEqual([0, 100, 300, 1_300]);
  });
});
