import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogOperation, MachineStore, Revision } from "@revoada/fabric";
import { seededRandom, virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { UnindexedRevisions } from "../src/core/unindexed-revisions.ts";
import { put, text } from "./support.ts";

const known = (revisions: UnindexedRevisions, base = 0) =>
  [...Array(60).keys()].filter((at) => revisions.has(base + at));

test.each([0, 2 ** 32 - 30])("a full ring keeps only the newest revisions, from %d on", (base) => {
  const revisions = new UnindexedRevisions(16);
  for (let at = 1; at <= 41; at++) revisions.add(base + at, at % 5 === 1);
  expect(known(revisions, base)).toEqual([26, 31, 36, 41]);
});

test.each([
  { next: "the same one", revision: 3, expected: [1, 2, 3] },
  { next: "one after a gap", revision: 5, expected: [5] },
  { next: "an earlier one", revision: 2, expected: [2] },
])("after revision 3, $next leaves $expected", ({ revision, expected }) => {
  const revisions = new UnindexedRevisions(16);
  for (const one of [1, 2, 3, revision]) revisions.add(one, true);
  expect(known(revisions)).toEqual(expected);
});

const keysOf = (store: MachineStore) =>
  store
    .trees()
    .flatMap((tree) => [...store.range(tree)].map(({ key }) => `${tree} ${Buffer.from(key).toString("hex")}`));

test("a replica that restarts before every compaction stores the same as one that never does", async () => {
  const random = seededRandom(1);
  const below = (bound: number) => Math.floor(random.float() * bound);
  const machine = catalogMachine();
  const store = memoryStore();
  const otherStore = memoryStore();
  let other = catalogMachine();
  const context = { index: 1, term: 1, timeMs: 0, writable: true } as ApplyContext;
  const propose = async (command: Uint8Array) => {
    otherStore.transact((transaction) => other.apply(transaction, command, context));
    const result = store.transact((transaction) => machine.apply(transaction, command, context));
    machine.committed();
    return result;
  };
  const front = catalog({
    machine,
    store,
    clock: virtualClock(),
    propose,
    mayBatch: () => true,
    readBarrier: async () => {},
  });
  for (let round = 0; round < 20; round++) {
    for (let turn = 0; turn < 250; turn++) {
      // Hot keys have nearby predecessors, and the others scattered ones.
      const name = `${below(turn % 2 === 0 ? 5 : 400)}`;
      const key = text(name);
      const value = (await front.get(key))?.modRevision ?? 0;
      const operation: CatalogOperation = below(50) === 0 ? { type: "delete", key } : put(name, "value");
      await front.txn(
        { compare: [{ key, target: "modRevision", is: "=", value }], then: [operation], else: [] },
        { brief: below(8) > 0 },
      );
    }
    other = catalogMachine();
    await front.compact((front.revision() - below(100)) as Revision);
    expect(keysOf(store)).toEqual(keysOf(otherStore));
  }
});
