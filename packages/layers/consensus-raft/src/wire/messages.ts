import { type NodeId, parseStoreId, type StoreId } from "@revoada/fabric";
import { CborWriter } from "@revoada/fabric/cbor";
import { cborMajor, maxHeadBytes } from "@revoada/fabric/internal";
import type { Message, MessageBody, RepairState } from "../core/types.ts";
import { RaftBadFrameError } from "../errors.ts";
import { checkVersion, ForeignFrameError, frameVersion } from "./cbor.ts";
import { decodeEntries, entriesBytes, type EntriesEncoder } from "./entries.ts";
import { ItemReader } from "./items.ts";

const tags = [
  "vote-request",
  "vote-response",
  "append",
  "append-response",
  "heartbeat",
  "heartbeat-response",
  "timeout-now",
] as const satisfies readonly MessageBody["type"][];
const repairStates: readonly RepairState[] = ["sound", "corrupt", "refilled"];

/** Messages per frame. */
export const maxMessagesPerFrame = 1024;

/** A frame is `[version, group, fromStore, toStore, messages]`. */
const frameFields = 5;
/** The length of each message's list, by tag. It starts with the tag and the term. */
const fieldCounts = [6, 4, 6, 7, 5, 4, 2] as const;
const maxMessageHeadBytes = 8 * maxHeadBytes;

/** What is encoded of a message. The frame has its route. */
type Outgoing = MessageBody & { readonly term: number };

/** Appends a byte string that the caller must fill. */
function reserveBytes(out: CborWriter, length: number): Buffer {
  const start = out.head(cborMajor.bytes, length).skip(length);
  return Buffer.from(out.bytes.buffer, out.bytes.byteOffset + start, length);
}

function writeMessage(out: CborWriter, message: Outgoing, encoder: EntriesEncoder): CborWriter {
  const tag = tags.indexOf(message.type);
  out
    .list(fieldCounts[tag] as number)
    .number(tag)
    .number(message.term);
  switch (message.type) {
    case "vote-request":
      return out.boolean(message.pre).boolean(message.transfer).number(message.lastIndex).number(message.lastTerm);
    case "vote-response":
      return out.boolean(message.pre).boolean(message.granted);
    case "append":
      out.number(message.prevIndex).number(message.prevTerm).number(message.commit);
      encoder.encode(message.entries, reserveBytes(out, entriesBytes(message.entries)));
      return out;
    case "append-response":
      out.boolean(message.success).number(message.index).number(message.hintIndex).number(message.hintTerm);
      return out.number(repairStates.indexOf(message.repair));
    case "heartbeat":
      return out.number(message.round).number(message.commit).number(message.repairIndex);
    case "heartbeat-response":
      return out.number(message.round).number(repairStates.indexOf(message.repair));
    case "timeout-now":
      return out;
  }
}

/** Encodes messages from one store to one other. `stamp` goes before them. */
export function encodeMessages(
  groupId: Uint8Array,
  fromStore: StoreId,
  toStore: StoreId,
  messages: readonly Message[],
  encoder: EntriesEncoder,
  stamp?: Outgoing,
): Uint8Array {
  let capacity = (1 + frameFields) * maxHeadBytes + groupId.length + fromStore.length + toStore.length;
  if (stamp !== undefined) capacity += maxMessageHeadBytes;
  for (const message of messages)
    capacity += maxMessageHeadBytes + (message.type === "append" ? entriesBytes(message.entries) : 0);
  const { buffer, byteOffset } = Buffer.allocUnsafe(capacity);
  const out = new CborWriter(new Uint8Array(buffer, byteOffset, capacity));
  out.list(frameFields).number(frameVersion).byteString(groupId).text(fromStore).text(toStore);
  if (stamp === undefined) out.list(messages.length);
  else writeMessage(out.list(messages.length + 1), stamp, encoder);
  for (const message of messages) writeMessage(out, message, encoder);
  return out.bytes.subarray(0, out.length);
}

type Route = Pick<Message, "from" | "fromStore" | "to" | "toStore">;

function readMessage(reader: ItemReader, { from, fromStore, to, toStore }: Route): Message {
  const count = reader.list();
  const type = reader.oneOf(tags);
  if (count !== fieldCounts[tags.indexOf(type)]) throw new RaftBadFrameError(`a ${type} with ${count} fields`);
  const term = reader.counter();
  switch (type) {
    case "vote-request": {
      const pre = reader.boolean();
      const transfer = reader.boolean();
      const lastIndex = reader.counter();
      const lastTerm = reader.counter();
      return { from, fromStore, to, toStore, term, type, pre, transfer, lastIndex, lastTerm };
    }
    case "vote-response":
      return { from, fromStore, to, toStore, term, type, pre: reader.boolean(), granted: reader.boolean() };
    case "append": {
      const prevIndex = reader.counter();
      const prevTerm = reader.counter();
      const commit = reader.counter();
      const entries = decodeEntries(reader.bytes(), prevIndex);
      return { from, fromStore, to, toStore, term, type, prevIndex, prevTerm, commit, entries };
    }
    case "append-response": {
      const success = reader.boolean();
      const index = reader.counter();
      const hintIndex = reader.counter();
      const hintTerm = reader.counter();
      const repair = reader.oneOf(repairStates);
      return { from, fromStore, to, toStore, term, type, success, index, hintIndex, hintTerm, repair };
    }
    case "heartbeat": {
      const round = reader.counter();
      const commit = reader.counter();
      return { from, fromStore, to, toStore, term, type, round, commit, repairIndex: reader.counter() };
    }
    case "heartbeat-response":
      return { from, fromStore, to, toStore, term, type, round: reader.counter(), repair: reader.oneOf(repairStates) };
    case "timeout-now":
      return { from, fromStore, to, toStore, term, type };
  }
}

/** Checks that the terms of appended entries never decrease or exceed the message's term. */
function checkTerms(body: MessageBody, term: number): void {
  if (body.type !== "append") return;
  let before = body.prevTerm;
  for (const entry of body.entries) {
    if (entry.term < before || entry.term > term)
      throw new RaftBadFrameError(`entry ${entry.index} has term ${entry.term} after ${before}`);
    before = entry.term;
  }
  if (before > term || !Number.isSafeInteger(body.prevIndex + body.entries.length)) {
    throw new RaftBadFrameError(`an append of term ${term} follows term ${before}`);
  }
}

/** A store id of a peer's frame. Throws `RAFT_BAD_FRAME`. */
export function storeOf(text: string): StoreId {
  try {
    return parseStoreId(text);
  } catch {
    throw new RaftBadFrameError("a store id is malformed");
  }
}

/** Decodes and checks a frame that `from` has sent to `to`. Throws `RAFT_BAD_FRAME`. */
export function decodeMessages(bytes: Uint8Array, groupId: Uint8Array, from: NodeId, to: NodeId): readonly Message[] {
  const reader = new ItemReader(bytes);
  const fields = reader.list();
  checkVersion(reader.counter(), "a frame");
  if (fields !== frameFields) throw new RaftBadFrameError(`a frame with ${fields} fields`);
  if (!reader.matches(groupId)) throw new ForeignFrameError("group", "a frame of another group");
  const route = { from, fromStore: storeOf(reader.text()), to, toStore: storeOf(reader.text()) };
  const count = reader.list();
  if (count > maxMessagesPerFrame) throw new RaftBadFrameError(`a frame with ${count} messages`);
  const messages: Message[] = [];
  while (messages.length < count) {
    const message = readMessage(reader, route);
    checkTerms(message, message.term);
    messages.push(message);
  }
  reader.finish();
  return messages;
}
