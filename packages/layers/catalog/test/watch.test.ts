import { localCatalog, memoryStore, catalog as makeCatalog, catalogMachine, type CatalogFront } from "@revoada/catalog";
import type { ApplyContext, CatalogOperation, Revision, WatchBatch } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { privateCatalog } from "@revoada/fabric/objects";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { encodeCommand } from "../src/core/command.ts";
import { everything, put, remove, show, text } from "./support.ts";

const write = (catalog: CatalogFront, ...then: CatalogOperation[]): Promise<unknown> =>
  catalog.txn({ compare: [], then, else: [] });

function watch(
  catalog: CatalogFront,
  options: { from?: number; start?: string; end?: string; signal?: AbortSignal } = {},
) {
  const range =
    options.start === undefined
      ? everything
      : { start: text(options.start), ...(options.end === undefined ? {} : { end: text(options.end) }) };
  const from = options.from === undefined ? {} : { fromRevision: options.from as Revision };
  const signal = options.signal ?? new AbortController().signal;
  return catalog.watch({ ...range, ...from, signal })[Symbol.asyncIterator]();
}

async function nextOf(iterator: AsyncIterator<WatchBatch>): Promise<WatchBatch> {
  const { done, value } = await iterator.next();
  if (done === true) throw new Error("the watch ended");
  return value;
}

/** `put a=1@3`, `delete a@4`. */
function tell(batch: WatchBatch): string {
  if (batch.type === "progress") return `progress ${batch.revision}`;
  if (batch.type === "reset")
    return `reset ${batch.reason} ${batch.revision} ${batch.entries.map(({ key, value }) => `${show(key)}=${show(value)}`).join(",")}`;
  const events = batch.events.map((event) =>
    event.type === "put" ? `${show(event.entry.key)}=${show(event.entry.value)}` : `-${show(event.key)}`,
  );
  return `${batch.revision} ${events.join(",")}`;
}

test.each(["whole", "private"])(
  "a watch of a %s catalog skips keys that do not match, in history and live",
  async (part) => {
    const clock = virtualClock();
    using whole = localCatalog({ clock });
    const catalog = part === "whole" ? whole : privateCatalog(whole, "lamps");
    const writeAll = async () => {
      for (const then of [[put("a", "1")], [put("a", "2"), put("b", "2")], [remove("a")], [remove("b")]]) {
        await catalog.txn({ compare: [], then, else: [] });
        await clock.advanceAsync(0);
      }
    };
    await writeAll();
    const seen: string[] = [];
    const request = { ...everything, fromRevision: 1 as Revision, signal: new AbortController().signal };
    void (async () => {
      for await (const batch of catalog.watch({ ...request, matchesKey: (key) => show(key) === "b" }))
        seen.push(tell(batch));
    })();
    await writeAll();
    expect(seen).toEqual(["2 b=2", "4 -b", "6 b=2", "8 -b"]);
  },
);

describe("a watch within parts of its range", () => {
  async function follow(hints: object = {}) {
    const clock = virtualClock();
    const catalog = localCatalog({ clock });
    onTestFinished(() => catalog.close());
    const within = ["bc", "xy"].map(([start, end]) => ({ start: text(start!), end: text(end!) }));
    const told: string[] = [];
    const { signal } = new AbortController();
    // Asked first about each commit: its answer must not be taken for that of other parts.
    const other = catalog.watch({ ...everything, within: [{ start: text("q"), end: text("r") }], signal });
    void other[Symbol.asyncIterator]().next();
    void (async () => {
      for await (const batch of catalog.watch({ ...everything, within, signal, ...hints })) told.push(tell(batch));
    })();
    const after = async (delayMs: number, ...operations: CatalogOperation[]) => {
      if (operations.length > 0) await write(catalog, ...operations);
      await clock.advanceAsync(delayMs);
      return told.splice(0);
    };
    await after(0);
    return after;
  }

  test("yields the puts and deletions of those parts only", async () => {
    const after = await follow();
    expect(await after(0, put("a", "1"), put("b", "1"), put("c", "1"), put("x", "1"))).toEqual(["1 b=1,x=1"]);
    expect(await after(0, remove("a"), remove("x"))).toEqual(["2 -x"]);
  });

  test("reports the changes that matchesEvent rejects as progress, every progressMs", async () => {
    const matchesEvent = ({ type }: { type: string }) => type === "delete";
    const after = await follow({ within: undefined, matchesEvent, progressMs: 2_000 });
    expect(await after(0, put("a", "1"))).toEqual(["progress 1"]);
    expect(await after(0, remove("a"), put("b", "1"))).toEqual(["2 -a"]);
    expect(await after(1_999, put("b", "2"))).toEqual([]);
    expect(await after(1)).toEqual(["progress 3"]);
  });

  test("reports the first other change at once, and later ones every 50 ms", async () => {
    const after = await follow();
    expect(await after(0, put("a", "1"))).toEqual(["progress 1"]);
    expect(await after(10, put("a", "2"), put("z", "2"))).toEqual([]);
    expect(await after(39, put("m", "3"))).toEqual([]);
    expect(await after(1)).toEqual(["progress 3"]);
    expect(await after(1_000)).toEqual([]);
  });
});

describe("a watch", () => {
  test("yields later changes in operation order, one batch per revision", async () => {
    using catalog = localCatalog();
    await write(catalog, put("a", "0"));
    const watching = watch(catalog);
    await write(catalog, put("b", "1"), put("a", "1"), remove("c"));
    await write(catalog, remove("a"), put("d", "2"));
    expect(tell(await nextOf(watching))).toBe("2 b=1,a=1");
    expect(tell(await nextOf(watching))).toBe("3 -a,d=2");
    const waiting = nextOf(watching);
    await write(catalog, put("e", "3"));
    expect(tell(await waiting)).toBe("4 e=3");
  });

  test("starts at the call, not at the first read", async () => {
    using catalog = localCatalog();
    const changes = catalog.watch({ ...everything, signal: new AbortController().signal });
    await write(catalog, put("a", "1"));
    const watching = changes[Symbol.asyncIterator]();
    expect(tell(await nextOf(watching))).toBe("1 a=1");
  });

  test("replays history from a revision, then continues live", async () => {
    using catalog = localCatalog();
    for (const value of ["1", "2", "3"]) await write(catalog, put("a", value));
    const watching = watch(catalog, { from: 2 });
    expect(tell(await nextOf(watching))).toBe("2 a=2");
    expect(tell(await nextOf(watching))).toBe("3 a=3");
    const waiting = nextOf(watching);
    await write(catalog, remove("a"));
    expect(tell(await waiting)).toBe("4 -a");
  });

  test("waits for a future revision", async () => {
    using catalog = localCatalog();
    const watching = watch(catalog, { from: 3 });
    const waiting = nextOf(watching);
    for (const value of ["1", "2", "3"]) await write(catalog, put("a", value));
    expect(tell(await waiting)).toBe("3 a=3");
  });

  test("yields only events in its range", async () => {
    using catalog = localCatalog();
    const range = watch(catalog, { start: "b", end: "d" });
    const single = watch(catalog, { start: "b" });
    await write(catalog, put("a", "1"), put("d", "1"));
    await write(catalog, put("a", "2"), put("b", "2"), put("c", "2"));
    expect(tell(await nextOf(range))).toBe("2 b=2,c=2");
    expect(tell(await nextOf(single))).toBe("2 b=2");
  });

  test("carries previous values for changed keys, and none for new keys", async () => {
    using catalog = localCatalog();
    for (const round of [0, 1]) {
      // The first round is replayed from history, the second one is live.
      const live = round === 1 ? watch(catalog) : undefined;
      const from = catalog.revision() + 1;
      await write(catalog, put("a", "1"));
      await write(catalog, put("a", "2"));
      await write(catalog, remove("a"));
      const watching = live ?? watch(catalog, { from });
      expect(await nextOf(watching)).toMatchObject({ events: [{ type: "put", entry: { version: 1 } }] });
      expect(await nextOf(watching)).toMatchObject({
        events: [{ previous: { value: text("1"), version: 1, modRevision: from } }],
      });
      expect(await nextOf(watching)).toMatchObject({
        events: [{ type: "delete", previous: { value: text("2"), version: 2 } }],
      });
    }
  });

  test("below the compaction floor begins with a reset that carries the state", async () => {
    using catalog = localCatalog();
    for (const value of ["1", "2", "3"]) await write(catalog, put("a", value));
    await write(catalog, put("b", "4"));
    await catalog.compact(3 as Revision);
    const watching = watch(catalog, { from: 2 });
    expect(tell(await nextOf(watching))).toBe("reset compacted 4 a=3,b=4");
    await write(catalog, put("a", "5"));
    expect(tell(await nextOf(watching))).toBe("5 a=5");
    const exact = watch(catalog, { from: 3 });
    expect(tell(await nextOf(exact))).toBe("3 a=3");
  });

  test("from the compaction floor yields that whole revision, including deletions", async () => {
    using catalog = localCatalog();
    await write(catalog, put("a", "1"), put("b", "1"));
    await write(catalog, remove("a"), put("b", "2"));
    await write(catalog, put("a", "3"));
    await catalog.compact(2 as Revision);
    const watching = watch(catalog, { from: 2 });
    expect(tell(await nextOf(watching))).toBe("2 -a,b=2");
    expect(tell(await nextOf(watching))).toBe("3 a=3");
    await catalog.compact(3 as Revision);
    expect(tell(await nextOf(watch(catalog, { from: 2 })))).toBe("reset compacted 3 a=3,b=2");
  });

  test("that replays history is not subject to the lag limit", async () => {
    using catalog = localCatalog({ watch: { recentRevisions: 2, lagRevisions: 3 } });
    for (let value = 1; value <= 10; value++) await write(catalog, put("a", String(value)));
    const watching = watch(catalog, { from: 1 });
    for (let value = 1; value <= 10; value++) expect(tell(await nextOf(watching))).toBe(`${value} a=${value}`);
    for (let value = 11; value <= 14; value++) await write(catalog, put("a", String(value)));
    expect(tell(await nextOf(watching))).toBe("reset overflow 14 a=14");
  });

  test("separates revisions that were committed together", async () => {
    const machine = catalogMachine();
    const store = memoryStore();
    using catalog = makeCatalog({
      machine,
      store,
      clock: virtualClock(),
      readBarrier: async () => {},
      propose: () => Promise.reject(new Error("nothing is proposed here")),
    });
    const watching = watch(catalog);
    const waiting = nextOf(watching);
    store.transact((transaction) => {
      for (const operation of [put("a", "1"), put("a", "2"), remove("a")]) {
        const command = encodeCommand({ type: "txn", transaction: { compare: [], then: [operation], else: [] } });
        machine.apply(transaction, command, { writable: true } as ApplyContext);
      }
    });
    expect(catalog.revision()).toBe(0);
    machine.committed();
    expect(tell(await waiting)).toBe("1 a=1");
    expect(tell(await nextOf(watching))).toBe("2 a=2");
    expect(tell(await nextOf(watching))).toBe("3 -a");
  });

  test("that lags is reset once unseen revisions are compacted", async () => {
    using catalog = localCatalog({ watch: { recentRevisions: 1 } });
    const watching = watch(catalog);
    for (const value of ["1", "2", "3", "4"]) await write(catalog, put("a", value));
    await catalog.compact(3 as Revision);
    expect(tell(await nextOf(watching))).toBe("reset compacted 4 a=4");
  });

  test("that lags reads on from history as long as the lag is bounded, and is reset beyond", async () => {
    using catalog = localCatalog({ watch: { recentRevisions: 2, lagRevisions: 4 } });
    const watching = watch(catalog);
    await write(catalog, put("a", "1"));
    expect(tell(await nextOf(watching))).toBe("1 a=1");
    for (const value of ["2", "3", "4", "5"]) await write(catalog, put("a", value));
    expect(tell(await nextOf(watching))).toBe("2 a=2");
    for (const value of ["6", "7"]) await write(catalog, put("a", value));
    expect(tell(await nextOf(watching))).toBe("reset overflow 7 a=7");
    await write(catalog, put("a", "8"));
    expect(tell(await nextOf(watching))).toBe("8 a=8");
  });

  test.each([
    { bytes: 10, cursors: 1 },
    { bytes: 40_000, cursors: 20 },
  ])("that replays 20 values of $bytes bytes opens $cursors cursors", async ({ bytes, cursors }) => {
    const store = memoryStore();
    using catalog = localCatalog({ store });
    for (let key = 0; key < 20; key++) await write(catalog, put(String(key), "x".repeat(bytes)));
    const range = vi.spyOn(store, "range");
    const watching = watch(catalog, { from: 1 });
    for (let revision = 1; revision <= 20; revision++) expect(await nextOf(watching)).toMatchObject({ revision });
    expect(range).toHaveBeenCalledTimes(cursors);
  });

  test("reports progress every few seconds, only if the revision advanced without events", async () => {
    const clock = virtualClock();
    using catalog = localCatalog({ clock, watch: { progressIntervalMs: 1_000 } });
    const watching = watch(catalog, { start: "b" });
    const waiting = nextOf(watching);
    await clock.advanceAsync(5_000);
    await write(catalog, put("a", "1"));
    await write(catalog, put("a", "2"));
    await clock.advanceAsync(1_000);
    expect(tell(await waiting)).toBe("progress 2");
    const next = nextOf(watching);
    await clock.advanceAsync(3_000);
    await write(catalog, put("b", "3"));
    expect(tell(await next)).toBe("3 b=3");
  });

  test("ends with its signal, with return and with the catalog, also while it waits, and is counted until then", async () => {
    using catalog = localCatalog();
    const controller = new AbortController();
    const aborted = watch(catalog, { signal: controller.signal });
    const returned = watch(catalog);
    const closed = watch(catalog);
    expect(catalog.counts().watchers).toBe(3);
    const pending = [aborted.next(), returned.next(), closed.next()];
    controller.abort();
    await returned.return?.();
    expect(catalog.counts().watchers).toBe(1);
    catalog.close();
    expect(await Promise.all(pending)).toEqual([1, 2, 3].map(() => ({ done: true, value: undefined })));
    expect(catalog.counts().watchers).toBe(0);
    expect(await watch(catalog, { signal: AbortSignal.abort() }).next()).toEqual({ done: true, value: undefined });
    expect(catalog.counts().watchers).toBe(0);
  });

  test("with concurrent next calls delivers each batch once", async () => {
    using catalog = localCatalog();
    const watching = watch(catalog);
    const batches = Promise.all([nextOf(watching), nextOf(watching), nextOf(watching)]);
    for (const value of ["1", "2", "3"]) await write(catalog, put("a", value));
    expect((await batches).map(tell)).toEqual(["1 a=1", "2 a=2", "3 a=3"]);
  });

  test("of a huge history yields to other work", async () => {
    using catalog = localCatalog();
    for (let index = 0; index < 10; index++) {
      await write(catalog, ...Array.from({ length: 1_000 }, (_, one) => put(`x${index}/${one}`, "1")));
    }
    await write(catalog, put("a", "1"));
    const watching = watch(catalog, { from: 1, start: "a" });
    let turns = 0;
    const turn = (): void => {
      turns++;
      handle = setImmediate(turn);
    };
    let handle = setImmediate(turn);
    expect(tell(await nextOf(watching))).toBe("11 a=1");
    clearImmediate(handle);
    expect(turns).toBeGreaterThan(0);
  });

  test("is reset where the store was replaced by one that is older", async () => {
    const machine = catalogMachine();
    const store = memoryStore();
    const context = { writable: true } as ApplyContext;
    using catalog = makeCatalog({
      machine,
      store,
      clock: virtualClock(),
      readBarrier: async () => {},
      propose: async (command) => {
        const result = store.transact((transaction) => machine.apply(transaction, command, context));
        machine.committed();
        return result;
      },
    });
    await write(catalog, put("a", "1"));
    const view = store.view();
    await write(catalog, put("a", "2"));
    await write(catalog, put("a", "3"));
    const watching = watch(catalog);
    const waiting = nextOf(watching);
    const replaying = watch(catalog, { from: 1 });
    expect(tell(await nextOf(replaying))).toBe("1 a=1");
    store.transact((transaction) => {
      for (const tree of machine.trees) {
        transaction.clear(tree);
        for (const { key, value } of view.range(tree)) transaction.put(tree, key, value);
      }
    });
    machine.restored(store);
    expect(tell(await waiting)).toBe("reset restored 1 a=1");
    await write(catalog, put("a", "2'"));
    expect(tell(await nextOf(watching))).toBe("2 a=2'");
    expect(tell(await nextOf(replaying))).toBe("2 a=2'");
  });

  test("delivers every event once and in order under any interleaving of writes, compactions and reads", async () => {
    const key = fc.constantFrom("a", "b", "c", "d", "e");
    const step = fc.oneof(
      {
        weight: 6,
        arbitrary: fc.record({
          type: fc.constant("write" as const),
          keys: fc.uniqueArray(key, { minLength: 1, maxLength: 3 }),
        }),
      },
      { weight: 2, arbitrary: fc.record({ type: fc.constant("remove" as const), start: key, end: key }) },
      {
        weight: 4,
        arbitrary: fc.record({
          type: fc.constant("read" as const),
          watcher: fc.nat(3),
          count: fc.integer({ min: 1, max: 4 }),
        }),
      },
      { weight: 1, arbitrary: fc.record({ type: fc.constant("compact" as const), back: fc.nat(3) }) },
      {
        weight: 1,
        arbitrary: fc.record({ type: fc.constant("watch" as const), back: fc.nat(6), start: key, end: key }),
      },
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), async (steps) => {
        using catalog = localCatalog({ clock: virtualClock(), watch: { recentRevisions: 3, lagRevisions: 8 } });
        const checks = [new WatchCheck(catalog, 1, everything)];
        let count = 0;
        for (const one of steps) {
          if (one.type === "write") await write(catalog, ...one.keys.map((name) => put(name, String(count++))));
          else if (one.type === "remove") await write(catalog, remove(one.start, one.end));
          else if (one.type === "compact")
            await catalog.compact(Math.max(0, catalog.revision() - one.back) as Revision);
          else if (one.type === "watch") {
            const from = Math.max(1, catalog.revision() - one.back);
            checks.push(new WatchCheck(catalog, from, { start: text(one.start), end: text(one.end) }));
          } else await checks[one.watcher % checks.length]?.read(one.count);
        }
        for (const check of checks) await check.finish();
      }),
      { numRuns: 150 },
    );
  });
});

/** Reads a watch incrementally and checks its events against the catalog. */
class WatchCheck {
  readonly #catalog: CatalogFront;
  readonly #range: { readonly start: Uint8Array; readonly end: Uint8Array };
  readonly #watching: AsyncIterator<WatchBatch>;
  readonly #state = new Map<string, string>();
  readonly #controller = new AbortController();
  #last: number;
  #pending: Promise<WatchBatch> | undefined;
  #known: boolean;

  constructor(catalog: CatalogFront, from: number, range: { readonly start: Uint8Array; readonly end: Uint8Array }) {
    this.#catalog = catalog;
    this.#range = range;
    this.#last = from - 1;
    this.#known = from === 1;
    const { signal } = this.#controller;
    const changes = catalog.watch({ ...range, fromRevision: from as Revision, signal });
    this.#watching = changes[Symbol.asyncIterator]();
  }

  async read(count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      this.#pending ??= nextOf(this.#watching);
      const batch = await Promise.race([
        this.#pending,
        new Promise<undefined>((resolve) => setImmediate(() => resolve(undefined))),
      ]);
      if (batch === undefined) return;
      this.#pending = undefined;
      this.#take(batch);
    }
  }

  async finish(): Promise<void> {
    await this.read(1_000);
    const { entries } = await this.#catalog.range(this.#range);
    if (this.#known)
      expect([...this.#state].toSorted(([left], [right]) => (left < right ? -1 : 1))).toEqual(
        entries.map(({ key, value }) => [show(key), show(value)]),
      );
    const waiting = this.#pending;
    this.#controller.abort();
    if (waiting !== undefined) await expect(waiting).rejects.toThrow("ended");
  }

  #take(batch: WatchBatch): void {
    expect(batch.revision).toBeGreaterThan(this.#last);
    this.#last = batch.revision;
    if (batch.type === "reset") {
      this.#state.clear();
      this.#known = true;
      for (const { key, value } of batch.entries) this.#state.set(show(key), show(value));
    }
    if (batch.type !== "events") return;
    expect(batch.events.length).toBeGreaterThan(0);
    for (const event of batch.events) {
      if (event.type === "put") {
        expect(event.entry.modRevision).toBe(batch.revision);
        this.#state.set(show(event.entry.key), show(event.entry.value));
      } else {
        expect(event.modRevision).toBe(batch.revision);
        if (this.#known) expect(this.#state.has(show(event.key))).toBe(true);
        this.#state.delete(show(event.key));
      }
    }
  }
}

test("a watch that needs no previous values gets none, and a later watch of the same revision gets them", async () => {
  using catalog = localCatalog({ clock: virtualClock() });
  await write(catalog, put("a", "old"));
  const { signal } = new AbortController();
  const brief = nextOf(catalog.watch({ ...everything, signal, previous: false })[Symbol.asyncIterator]());
  const compare = [{ key: text("a"), target: "modRevision", is: "=", value: 1 }] as const;
  await catalog.txn({ compare, then: [put("a", "new")], else: [] }, { brief: true });
  const previousOf = (batch: WatchBatch) => batch.type === "events" && batch.events[0]?.previous?.value;
  await brief;
  expect(previousOf(await nextOf(watch(catalog, { from: 2 })))).toEqual(text("old"));
  expect(previousOf(await brief)).toBeUndefined();
});

test("a watch that reads history skips the revisions that matchesEvent rejects", async () => {
  using catalog = localCatalog();
  for (const operation of [put("a", "1"), put("b", "1"), remove("a"), put("c", "1"), remove("b")])
    await write(catalog, operation);
  const request = { ...everything, fromRevision: 1 as Revision, signal: new AbortController().signal };
  const watching = catalog.watch({ ...request, matchesEvent: ({ type }) => type === "delete" })[Symbol.asyncIterator]();
  expect([tell(await nextOf(watching)), tell(await nextOf(watching))]).toEqual(["3 -a", "5 -b"]);
});

test.for([
  { watchers: 2, revisions: 5, isShared: false },
  { watchers: 40, revisions: 12, isShared: true },
  { watchers: 400, revisions: 65, isShared: false },
])(
  "$watchers watchers that lag by $revisions revisions share a cache for 4: $isShared",
  async ({ watchers, revisions, isShared }) => {
    using catalog = localCatalog({ watch: { recentRevisions: 4 } });
    const all = Array.from({ length: watchers }, () => watch(catalog));
    for (let count = 0; count < revisions; count++) await write(catalog, put("a", String(count)));
    const firsts = await Promise.all(all.slice(0, 2).map(nextOf));
    expect(firsts.map(tell)).toEqual(["1 a=0", "1 a=0"]);
    expect(new Set(firsts.map((batch) => batch.type === "events" && batch.events[0])).size === 1).toBe(isShared);
  },
);
