import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, StoreTransaction } from "@revoada/fabric";
import { seededRandom, virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { ChangeFilter } from "../src/core/change-filter.ts";
import { encodeCanonical } from "../src/core/cbor.ts";
import { type CatalogCommand, decodeCommand, encodeCommand } from "../src/core/command.ts";
import { HintReader } from "../src/core/put-hints.ts";
import { decodeOutcome } from "../src/core/result.ts";
import { put, text } from "./support.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

class Replica {
  readonly machine = catalogMachine();
  readonly store = memoryStore();
  /** Reads of the key index by the machine. */
  lookups = 0;
  #index = 0;

  apply(command: Uint8Array, trustsHints = true): Uint8Array {
    const context = { index: ++this.#index, term: 1, timeMs: 0, writable: true, trustsHints } as ApplyContext;
    const result = this.store.transact((transaction) =>
      this.machine.apply(this.#counting(transaction), command, context),
    );
    this.machine.committed();
    return result;
  }

  dump(): string[] {
    const { store } = this;
    return store
      .trees()
      .flatMap((tree) => [...store.range(tree)].map(({ key, value }) => `${tree} ${hex(key)} ${hex(value)}`));
  }

  #counting(transaction: StoreTransaction): StoreTransaction {
    const get = transaction.get.bind(transaction);
    transaction.peek = (tree, key) => {
      if (tree.endsWith("/current")) this.lookups += 1;
      return get(tree, key);
    };
    return transaction;
  }
}

/** Every command goes to a replica that uses hints, and to one that never gets any. */
function cluster(mayHint = true) {
  const hinted = new Replica();
  const plain = new Replica();
  const commit = (bytes: Uint8Array, isHinted = true) => {
    const command = decodeCommand(bytes) as CatalogCommand;
    const result = hinted.apply(bytes, isHinted);
    expect(hex(result)).toBe(hex(plain.apply(encodeCommand({ ...command, hints: undefined } as never))));
    return result;
  };
  const front = catalog({
    machine: hinted.machine,
    store: hinted.store,
    clock: virtualClock(),
    readBarrier: async () => {},
    mayBatch: () => true,
    mayHint: () => mayHint,
    propose: async (bytes, { isHinted = false }) => commit(bytes, isHinted),
  });
  const run = (command: CatalogCommand) => decodeOutcome(commit(encodeCommand(command)));
  /** A batch that updates these keys as they are now. */
  const prepare = async (...names: string[]): Promise<CatalogCommand> => {
    const puts = [];
    for (const key of names.map((name) => text(name)))
      puts.push({ key, value: text("new"), modRevision: (await front.get(key))?.modRevision ?? 0 });
    const reader = new HintReader(hinted.store);
    for (const one of puts) reader.add(one);
    return { type: "puts", puts, hints: reader.hints() };
  };
  const write = (...then: Parameters<typeof front.txn>[0]["then"]) =>
    run({ type: "txn", transaction: { compare: [], then, else: [] } });
  return { hinted, plain, front, run, prepare, write };
}

test.each([
  { mayHint: true, lookups: 0 },
  { mayHint: false, lookups: 1 },
])("with mayHint $mayHint, a replica reads $lookups records for an update", async ({ mayHint, lookups }) => {
  const { hinted, plain, front, write } = cluster(mayHint);
  write(put("other", "1"), put("a", "1"));
  hinted.lookups = 0;
  const compare = [{ key: text("a"), target: "modRevision", is: "=", value: 1 }] as const;
  const { succeeded } = await front.txn({ compare, then: [put("a", "2")], else: [] }, { brief: true });
  expect({ succeeded, lookups: hinted.lookups }).toEqual({ succeeded: true, lookups });
  expect(hinted.dump()).toEqual(plain.dump());
});

test("the puts after an aborted one keep their own hints", async () => {
  const { hinted, plain, front, write } = cluster();
  for (const name of ["a", "a", "a", "b", "c", "c"]) write(put(name, "old"));
  hinted.lookups = 0;
  const update = (name: string, value: number, signal = new AbortController().signal) =>
    front.txn(
      { compare: [{ key: text(name), target: "modRevision", is: "=", value }], then: [put(name, "new")], else: [] },
      { brief: true, signal },
    );
  const results = await Promise.allSettled([update("a", 3), update("b", 4, AbortSignal.abort()), update("c", 6)]);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
  expect(hinted.lookups).toBe(0);
  expect(hinted.dump()).toEqual(plain.dump());
});

test("of two hinted puts of one key, only the first succeeds", async () => {
  const { run, prepare, write } = cluster();
  write(put("a", "1"));
  expect(run(await prepare("a", "a"))).toMatchObject({ succeeded: [true, false] });
});

test("a hinted batch is refused unless its context trusts hints", async () => {
  const { hinted, plain, prepare, write } = cluster();
  write(put("a", "1"));
  const outcome = decodeOutcome(hinted.apply(encodeCommand(await prepare("a")), false));
  expect(outcome).toMatchObject({ refusal: { code: "CATALOG_INVALID_COMMAND" } });
  expect(hinted.dump()).toEqual(plain.dump());
});

test.each([1, 2, 3, 4])(
  "delayed hints never change the outcome among other commands and restarts, seed %i",
  async (seed) => {
    const { hinted, plain, front, run, prepare, write } = cluster();
    const random = seededRandom(seed);
    const below = (limit: number) => Math.floor(limit * random.float());
    const name = () => `key ${below(12)}`;
    const delayed: CatalogCommand[] = [];
    const others: (() => unknown)[] = [
      () => write(put(name(), "txn"), put("second", "txn")),
      () => write(put("first", "txn"), put(name(), "txn")),
      () => write({ type: "delete", key: text(name()) }),
      () => write({ type: "delete", key: text("key 1"), end: text("key 3") }),
      () => run({ type: "compact", revision: front.revision(), sweep: 100 }),
      () => front.restore(front.snapshot()),
      () => hinted.machine.restored(hinted.store),
      () => {
        const granted = run({ type: "grant", ttlMs: 60_000 });
        if (granted?.type !== "granted") throw new Error("no lease was granted");
        write({ type: "put", key: text(name()), value: text("leased"), lease: granted.lease.id });
        delayed.push({ type: "revoke", lease: granted.lease.id });
      },
    ];
    for (let step = 0; step < 300; step++) {
      delayed.push(await prepare(name(), name()));
      await others[below(3 * others.length)]?.();
      while (delayed.length > below(5)) run(delayed.splice(below(delayed.length), 1)[0] as CatalogCommand);
      expect(hinted.dump()).toEqual(plain.dump());
    }
    expect(plain.lookups - hinted.lookups).toBeGreaterThan(100);
  },
);

test("the filter proves nothing about revisions that it has not seen", () => {
  const filter = new ChangeFilter();
  const isUnchanged = (since: number, newest: number) => filter.isUnchanged(text("a"), since, newest);
  filter.add(text("b"), 10);
  expect([isUnchanged(9, 10), isUnchanged(8, 10), isUnchanged(9, 11), isUnchanged(11, 10)]).toEqual([
    true,
    false,
    false,
    false,
  ]);
  filter.add(text("b"), 12);
  expect([isUnchanged(10, 12), isUnchanged(11, 12)]).toEqual([false, true]);
});

test("the stored form: the revision and three counters per put follow the puts", () => {
  const puts = [{ key: text("a"), modRevision: 5, value: text("b") }];
  expect(hex(encodeCommand({ type: "puts", puts, hints: { revision: 7, fields: [2, 3, 1] } }))).toBe(
    "8501098341610541620783020301",
  );
});

test.each([[[7]], [[7, [2, 3]]], [[7, [2, 3, -1]]], [["7", [2, 3, 1]]], [[7, [2, 3, 1], 0]]])(
  "the hints %j are malformed",
  (hints) => {
    expect(decodeCommand(encodeCanonical([1, 9, [text("a"), 5, text("b")], ...hints]))).toBeUndefined();
  },
);
