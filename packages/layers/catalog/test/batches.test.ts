import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogEntry, CatalogOperation, LeaseId, ResultDetail, WatchBatch } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type CatalogCommand, encodeCommand } from "../src/core/command.ts";
import { decodeOutcome } from "../src/core/result.ts";
import { everything, get, put, remove, show, text } from "./support.ts";

const txn = (...then: CatalogOperation[]): CatalogCommand => ({
  type: "txn",
  transaction: { compare: [], then, else: [] },
});

const unused = () => Promise.reject(new Error("these tests apply commands directly"));

function replica() {
  const machine = catalogMachine();
  const store = memoryStore();
  const front = catalog({ machine, store, clock: virtualClock(), propose: unused, readBarrier: unused });
  let index = 0;
  return {
    apply(detail: ResultDetail, ...commands: CatalogCommand[]) {
      const batch = commands.map((command) => ({
        command: encodeCommand(command),
        context: { index: ++index, term: 1, timeMs: 0, writable: true } as ApplyContext,
      }));
      const results = store.transact((transaction) => machine.applyAll?.(transaction, batch, detail)) ?? [];
      machine.committed();
      return results.map((result) => result && decodeOutcome(result));
    },
    content: () => store.trees().map((tree) => [tree, ...store.range(tree)]),
    watch: (hint = {}) =>
      front.watch({ ...everything, ...hint, signal: new AbortController().signal })[Symbol.asyncIterator](),
  };
}

/** `a: 1 → 2` for each event. */
function changesOf(step: IteratorResult<WatchBatch>): string[] {
  if (step.done === true || step.value.type !== "events") return [];
  return step.value.events.map((event) => {
    const before = event.previous === undefined ? "-" : show(event.previous.value);
    return event.type === "put"
      ? `${show(event.entry.key)}: ${before} → ${show(event.entry.value)}`
      : `${show(event.key)}: ${before} → -`;
  });
}

const keys = fc.constantFrom("a", "b", "c");
const anyCommand = fc.oneof<fc.Arbitrary<CatalogCommand>[]>(
  fc.tuple(keys, fc.string()).map(([key, value]) => txn(put(key, value), get("a", "z"))),
  keys.map((key) => txn(remove(key))),
  keys.map((key) => txn({ type: "put", key: text(key), value: text("leased"), lease: 1 as LeaseId })),
  fc.tuple(keys, fc.nat(2)).map(([key, value]) => ({
    type: "txn",
    transaction: {
      compare: [{ key: text(key), target: "version", is: "=", value }],
      then: [put("a", "x")],
      else: [put("b", "y")],
    },
  })),
  fc.array(fc.tuple(keys, fc.nat(6)), { maxLength: 3 }).map((puts) => ({
    type: "puts",
    puts: puts.map(([key, modRevision]) => ({ key: text(key), modRevision, value: text("z") })),
  })),
  fc.nat(8).map((revision) => ({ type: "compact", revision, sweep: 2 })),
  fc.constantFrom({ type: "grant", ttlMs: 1_000 }, { type: "revoke", lease: 1 as LeaseId }),
);

test("a batch leaves the same state as single commands, whatever detail of the results is needed", async () => {
  await fc.assert(
    fc.property(fc.array(anyCommand, { minLength: 15, maxLength: 30 }), (commands) => {
      const single = replica();
      const full = replica();
      const brief = replica();
      const none = replica();
      expect(full.apply("full", ...commands)).toEqual(commands.flatMap((command) => single.apply("full", command)));
      brief.apply("brief", ...commands);
      none.apply("none", ...commands);
      for (const other of [full, brief, none]) expect(other.content()).toEqual(single.content());
    }),
    { numRuns: 30 },
  );
});

test("a brief result leaves out the replaced value", () => {
  const [, second] = replica().apply("brief", txn(put("a", "1")), txn(put("a", "2")));
  expect(second).toEqual({ type: "txn", result: { succeeded: true, revision: 2, results: [{ type: "put" }] } });
});

test("watchers get previous values although no result was built", async () => {
  const follower = replica();
  const watch = follower.watch();
  follower.apply("none", txn(put("b", "0"), put("a", "1")), txn(put("a", "2")), txn(remove("a")));
  const steps = await Promise.all([watch.next(), watch.next(), watch.next()]);
  expect(steps.flatMap(changesOf)).toEqual(["b: - → 0", "a: - → 1", "a: 1 → 2", "a: 2 → -"]);
});

test("a previous value that the same batch compacted is left out", async () => {
  const follower = replica();
  follower.apply("none", txn(put("a", "1")));
  const watch = follower.watch();
  follower.apply("none", txn(put("a", "2")), { type: "compact", revision: 2, sweep: 10 });
  expect(changesOf(await watch.next())).toEqual(["a: - → 2"]);
});

test("ignored puts are skipped only while the consumer waits with nothing undelivered", async () => {
  const follower = replica();
  const watch = follower.watch({ ignores: ({ key }: CatalogEntry) => show(key) === "a" });
  const first = watch.next();
  follower.apply("none", txn(put("a", "1")));
  follower.apply("none", txn(put("a", "2")), txn(put("b", "1")), txn(put("a", "3")));
  expect([await first, await watch.next()].flatMap(changesOf)).toEqual(["b: - → 1", "a: 2 → 3"]);
  follower.apply("none", txn(put("a", "4")));
  expect(changesOf(await watch.next())).toEqual(["a: 3 → 4"]);
  const last = watch.next();
  follower.apply("none", txn(remove("a")));
  expect(changesOf(await last)).toEqual(["a: 4 → -"]);
});
