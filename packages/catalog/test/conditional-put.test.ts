import { catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogTransaction, LeaseId, ResultDetail } from "@revoada/fabric";
import fc from "fast-check";
import { expect, test } from "vitest";
import { checkTransaction } from "../src/core/check-transaction.ts";
import { type CatalogCommand, decodeCommand, encodeCommand } from "../src/core/command.ts";
import {
  type ConditionalPut,
  conditionalPutOf,
  decodeConditionalPut,
  encodeConditionalPut,
} from "../src/core/conditional-put.ts";
import { decodeOutcome } from "../src/core/result.ts";
import { restoreCommands } from "../src/restore.ts";
import { put, text } from "./support.ts";

const transactionOf = ({ key, value, modRevision }: ConditionalPut): CatalogTransaction => ({
  compare: [{ key, target: "modRevision", is: "=", value: modRevision }],
  then: [{ type: "put", key, value }],
  else: [],
});
const commandOf = (transaction: CatalogTransaction): CatalogCommand => ({ type: "txn", transaction });
const filled = (length: number) => new Uint8Array(length).fill(7);
const sample = { key: text("a"), value: text("new"), modRevision: 1 };
const plain = transactionOf(sample);

test("a conditional put has the bytes of the general codec at every width of a CBOR head", () => {
  const edges = [23, 24, 255, 256];
  const puts = [
    ...[1, ...edges, 1_000].map((length) => ({ ...sample, key: filled(length) })),
    ...[0, ...edges, 65_535, 65_536].map((length) => ({ ...sample, value: filled(length) })),
    ...[0, ...edges, 65_535, 65_536, 2 ** 32 - 1].map((modRevision) => ({ ...sample, modRevision })),
  ];
  for (const one of puts) {
    const bytes = encodeCommand(commandOf(transactionOf(one)));
    expect(conditionalPutOf(transactionOf(one))).toEqual(one);
    expect(encodeConditionalPut(one)).toEqual(bytes);
    expect(decodeConditionalPut(bytes)).toEqual(one);
  }
});

test.each(
  Object.entries({
    "another key": { ...plain, then: [put("b", "new")] },
    "a second put": { ...plain, then: [...plain.then, put("b", "new")] },
    "a failure branch": { ...plain, else: plain.then },
    "a lease": { ...plain, then: [{ ...plain.then[0], lease: 1 }] },
    "a fence": { ...plain, fence: { duty: "api", token: { term: 1, index: 1 } } },
    "another relation": { ...plain, compare: [{ ...plain.compare[0], is: ">" }] },
    "another target": { ...plain, compare: [{ ...plain.compare[0], target: "version" }] },
    "an empty key": transactionOf({ ...sample, key: filled(0) }),
    "an overlong key": transactionOf({ ...sample, key: filled(1_001) }),
    "an oversized value": transactionOf({ ...sample, value: filled(1_048_577) }),
    "a revision of 33 bits": transactionOf({ ...sample, modRevision: 2 ** 32 }),
    "a negative revision": transactionOf({ ...sample, modRevision: -1 }),
  }) as [string, CatalogTransaction][],
)("a transaction with %s is left to the general codec", (_, transaction) => {
  expect(conditionalPutOf(transaction)).toBeUndefined();
  expect(decodeConditionalPut(encodeCommand(commandOf(transaction)))).toBeUndefined();
});

test("altered bytes are accepted only if the general codec reads the same valid transaction", () => {
  const bytes = encodeConditionalPut({ ...sample, modRevision: 300 });
  const altered = [...bytes.keys()].flatMap((at) => [
    bytes.slice(0, at),
    Uint8Array.of(...bytes, at),
    ...Array.from({ length: 256 }, (_, byte) => bytes.with(at, byte)),
  ]);
  const accepted = altered.filter((one) => decodeConditionalPut(one) !== undefined);
  expect(accepted.length).toBeGreaterThan(1_000);
  for (const one of accepted) {
    const transaction = transactionOf(decodeConditionalPut(one) as ConditionalPut);
    expect(decodeCommand(one)).toEqual(commandOf(transaction));
    expect(checkTransaction(transaction)).toBeUndefined();
  }
});

/** The detail `full` always takes the general path. */
function applied(detail: ResultDetail, commands: readonly CatalogCommand[], writable: boolean) {
  const store = memoryStore();
  const batch = commands.map((command, at) => ({
    command: encodeCommand(command),
    context: { index: at + 1, term: 1, timeMs: 0, writable } as ApplyContext,
  }));
  const results = store.transact((transaction) => catalogMachine().applyAll?.(transaction, batch, detail)) ?? [];
  const outcomes = results.map((result) => result && decodeOutcome(result));
  return {
    outcomes: JSON.stringify(outcomes, (name, value: unknown) => (name === "previous" ? undefined : value)),
    content: store.trees().map((tree) => [tree, ...store.range(tree)]),
  };
}

test.each<[string, CatalogCommand[]]>([
  ["missing", []],
  ["restored", [...restoreCommands([{ key: sample.key, value: text("old") }])]],
  [
    "leased",
    [
      { type: "grant", ttlMs: 1_000 },
      commandOf({
        compare: [],
        then: [{ type: "put", key: sample.key, value: text("old"), lease: 1 as LeaseId }],
        else: [],
      }),
    ],
  ],
])("conditional puts of a %s key have the state and results of the general path", (_, setup) => {
  fc.assert(
    fc.property(fc.array(fc.nat(3)), fc.boolean(), (revisions, writable) => {
      const commands = [
        ...setup,
        ...revisions.map((modRevision) => commandOf(transactionOf({ ...sample, modRevision }))),
      ];
      expect(applied("brief", commands, writable)).toEqual(applied("full", commands, writable));
    }),
  );
});
