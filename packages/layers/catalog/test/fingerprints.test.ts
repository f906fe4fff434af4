import { catalog, catalogMachine, memoryStore } from "@revoada/catalog";
import type { ApplyContext, CatalogTransaction } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { decodeCommand, encodeCommand } from "../src/core/command.ts";
import { fingerprintOf } from "../src/core/fingerprint.ts";
import { decodeCurrent, encodeCurrent } from "../src/core/records.ts";
import { put, text } from "./support.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

const create = (value: string): CatalogTransaction => ({
  compare: [{ key: text("a"), target: "modRevision", is: "=", value: 0 }],
  then: [put("a", value)],
  else: [],
});

function replica(isEnabled: boolean) {
  const machine = catalogMachine();
  const store = memoryStore();
  const proposed: { version: number | undefined; isFingerprinted: boolean | undefined }[] = [];
  const front = catalog({
    machine,
    store,
    clock: virtualClock(),
    readBarrier: async () => {},
    mayBatch: () => true,
    mayFingerprint: () => isEnabled,
    async propose(command, { isFingerprinted }) {
      const context = { index: proposed.push({ version: command[1], isFingerprinted }), term: 1, writable: true };
      const result = store.transact((transaction) => machine.apply(transaction, command, context as ApplyContext));
      machine.committed();
      return result;
    },
  });
  const get = vi.spyOn(store, store.peek === undefined ? "get" : "peek");
  /** The answer for key `a`, and whether it took a read of history. */
  const compare = (value: string) => {
    get.mockClear();
    const revision = front.revisionIfDifferent?.(text("a"), text(value));
    return { revision, isRead: get.mock.calls.some(([tree]) => tree.endsWith("/history")) };
  };
  return { front, proposed, compare };
}

test.each([
  { writer: "a transaction", write: (front) => front.txn(create("old")) },
  { writer: "a batch", write: (front) => front.txn(create("old"), { brief: true }) },
  {
    writer: "a restore",
    async write(front) {
      const source = replica(false).front;
      await source.txn(create("old"));
      await front.restore(source.snapshot());
    },
  },
] satisfies { writer: string; write(front: ReturnType<typeof catalog>): unknown }[])(
  "a value that $writer wrote is read only if the new one has the same fingerprint",
  async ({ write }) => {
    const { front, compare } = replica(true);
    await write(front);
    const others = Array.from({ length: 2_000 }, (_, number) => String(number));
    const colliding = others.find((other) => fingerprintOf(text(other)) === fingerprintOf(text("old")));
    expect(compare("new")).toEqual({ revision: 1, isRead: false });
    expect(compare(colliding as string)).toEqual({ revision: 1, isRead: true });
    expect(compare("old")).toEqual({ revision: undefined, isRead: true });
  },
);

test("while fingerprints are disabled, commands keep version 1 and values are compared", async () => {
  const { front, proposed, compare } = replica(false);
  await front.txn(create("old"), { brief: true });
  expect(proposed).toEqual([{ version: 1, isFingerprinted: undefined }]);
  expect([compare("new"), compare("old")]).toEqual([
    { revision: 1, isRead: true },
    { revision: undefined, isRead: true },
  ]);
});

test("the log is told of a command that stores fingerprints", async () => {
  const { front, proposed } = replica(true);
  await front.txn(create("old"));
  expect(proposed).toEqual([{ version: 2, isFingerprinted: true }]);
});

test("fingerprints never change, because replicas must agree on them", () => {
  const lengths = [0, 1, 7, 8, 9, 300, 4_096, 4_097, 10_000];
  const values = lengths.map((length) => Uint8Array.from({ length }, (_, index) => index * 7 + 1));
  expect(values.map((value) => fingerprintOf(value))).toEqual([0, 0, 72, 155, 184, 143, 133, 103, 113]);
});

test("a change of one byte nearly always changes the fingerprint, wherever it is", () => {
  const value = new Uint8Array(5_000).fill(0x30);
  const before = fingerprintOf(value);
  const missed = value.filter((_, at) => fingerprintOf(value.with(at, 0x31)) === before);
  expect(missed.length).toBeLessThan(value.length / 100);
});

test("the stored forms: command version 2, and one more byte in the key's record", () => {
  const command = {
    type: "puts",
    puts: [{ key: text("a"), modRevision: 0, value: text("b") }],
    isFingerprinted: true,
  } as const;
  expect(hex(encodeCommand(command))).toBe("830209834161004162");
  expect(decodeCommand(encodeCommand(command))).toEqual(command);
  const record = { createRevision: 1, modRevision: 2, version: 3, place: 4, fingerprint: 0 };
  expect(hex(encodeCurrent(record))).toBe(
    ["01", "0000000000000001", "0000000000000002", "0000000000000003", "00000004", "00"].join(""),
  );
  expect(decodeCurrent(encodeCurrent(record))).toEqual(record);
});
