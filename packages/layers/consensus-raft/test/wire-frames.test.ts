import type { LogEntry, NodeId, StoreId } from "@revoada/fabric";
import { Encoder } from "cbor-x";
import { expect, test } from "vitest";
import type { Message } from "../src/core/types.ts";
import { encodeEntries, EntriesEncoder } from "../src/wire/entries.ts";
import { decodeMessages, encodeMessages } from "../src/wire/messages.ts";

const group = Uint8Array.of(7, 7);
const [from, to] = ["1", "2"].map((digit) => digit.repeat(64) as NodeId) as [NodeId, NodeId];
const [fromStore, toStore] = ["a", "b"].map((digit) => digit.repeat(32) as StoreId) as [StoreId, StoreId];
const cbor = new Encoder({ useRecords: false, variableMapSize: true, tagUint8Array: false });

function append(count: number, payloadBytes: number): Message {
  const entries = Array.from({ length: count }, (_, at): LogEntry => {
    const payload = new Uint8Array(payloadBytes).fill(at);
    return { index: at + 10, term: 3, kind: "command", payload } as unknown as LogEntry;
  });
  return { from, fromStore, to, toStore, type: "append", term: 3, prevIndex: 9, prevTerm: 3, commit: 8, entries };
}

const heartbeat: Message = {
  from,
  fromStore,
  to,
  toStore,
  type: "heartbeat",
  term: 3,
  round: 5,
  commit: 8,
  repairIndex: 0,
};

/** A frame built with the generic encoder: version, group, stores, then a tuple per message. */
function plainFrame(messages: readonly Message[]): Uint8Array {
  const tuples = messages.map((message) =>
    message.type === "append"
      ? [2, 3, message.prevIndex, message.prevTerm, message.commit, encodeEntries(message.entries)]
      : [4, 3, 5, 8, 0],
  );
  return cbor.encode([1, group, fromStore, toStore, tuples]);
}

// Sizes on both sides of each form that the length of a block or a list can take.
for (const [name, messages] of [
  ["no entry", [append(0, 0)]],
  ["one small entry", [append(1, 10)]],
  ["a small block and one of two length bytes", [append(1, 2), append(8, 20), append(120, 300)]],
  ["a block of four length bytes", [append(300, 300), heartbeat]],
  ["many messages", [append(120, 300), ...Array.from({ length: 300 }, () => heartbeat)]],
  ["thirty messages", [...Array.from({ length: 30 }, () => heartbeat), append(120, 300)]],
] as const) {
  test(`a frame with ${name} matches the generic encoding and round-trips`, () => {
    const frame = encodeMessages(group, fromStore, toStore, messages, new EntriesEncoder());
    expect(Buffer.compare(frame, plainFrame(messages))).toBe(0);
    expect(decodeMessages(frame, group, from, to)).toEqual(messages);
  });
}

const large = 2 ** 40;
test.each([
  [
    { type: "vote-request", pre: true, transfer: false, lastIndex: large, lastTerm: 24 },
    [0, 3, true, false, large, 24],
  ],
  [{ type: "vote-response", pre: false, granted: true }, [1, 3, false, true]],
  [
    {
      type: "append-response",
      success: true,
      index: 2 ** 32,
      hintIndex: 2 ** 32 - 1,
      hintTerm: 256,
      repair: "corrupt",
    },
    [3, 3, true, 2 ** 32, 2 ** 32 - 1, 256, 1],
  ],
  [{ type: "heartbeat-response", round: 65_536, repair: "refilled" }, [5, 3, 65_536, 2]],
  [{ type: "timeout-now" }, [6, 3]],
] as const)("%o matches the generic encoding and round-trips", (body, tuple) => {
  const message: Message = { from, fromStore, to, toStore, term: 3, ...body };
  const frame = encodeMessages(group, fromStore, toStore, [message], new EntriesEncoder());
  expect(Buffer.compare(frame, cbor.encode([1, group, fromStore, toStore, [tuple]]))).toBe(0);
  expect(decodeMessages(frame, group, from, to)).toEqual([message]);
});

test.each([
  ["a later version", [2, "anything"], { reason: "version" }],
  ["a group that starts like ours", [1, Uint8Array.of(7), fromStore, toStore, []], { reason: "group" }],
  ["a malformed store id", [1, group, "z".repeat(32), toStore, []], {}],
  ["a missing field", [1, group, fromStore, toStore, [[4, 3, 5, 8]]], {}],
  ["an extra field", [1, group, fromStore, toStore, [[6, 3, 0]]], {}],
  ["a negative counter", [1, group, fromStore, toStore, [[6, -3]]], {}],
  ["a fraction", [1, group, fromStore, toStore, [[6, 1.1]]], {}],
  ["an unknown message", [1, group, fromStore, toStore, [[7, 3]]], {}],
])("a frame with %s is rejected", (_, value, details) => {
  expect(() => decodeMessages(cbor.encode(value), group, from, to)).toThrow(
    expect.objectContaining({ code: "RAFT_BAD_FRAME", ...details }),
  );
});

test("the same entries give the same frame again, also after the transport has transferred the first", () => {
  const messages = [append(300, 300)];
  const encoder = new EntriesEncoder();
  const encode = () => encodeMessages(group, fromStore, toStore, messages, encoder);
  const first = encode();
  expect(Buffer.compare(encode(), plainFrame(messages))).toBe(0);
  (first.buffer as ArrayBuffer).transfer();
  expect(Buffer.compare(encode(), plainFrame(messages))).toBe(0);
});
