import type { Protocol } from "@revoada/fabric";
import { RaftBadFrameError } from "../errors.ts";
import { encodeFrameValue, frameVersion, maxGroupBytes, openFrame, TupleReader } from "../wire/cbor.ts";
import { storeOf } from "../wire/messages.ts";
import { maxClaims, type ClaimChange } from "./claims.ts";

/** The protocol that carries the frames of all groups between two hosts. */
export const groupsProtocol: Protocol = { name: "/revoada/raft-groups/1", channel: "consensus" };

/** A frame is closed once it carries this much; what is larger travels alone. */
export const hostFrameBytes: number = 1024 * 1024;

/** Group frames per host frame. */
export const maxFramesPerHostFrame = 4096;

const noGroup = new Uint8Array(0);

/** The multi-group variant of a single replica's protocol. */
export function hostProtocol(protocol: Protocol): Protocol {
  return { name: protocol.name.replace("/revoada/raft", "/revoada/raft-groups"), channel: protocol.channel };
}

/** A host's heartbeat, with the changes to its claims that are not yet acknowledged. */
export interface Beat {
  readonly seq: number;
  /** The version of the set of claims with `changes` applied to what stood at `base`; 0 is the empty set. */
  readonly version: number;
  readonly base: number;
  readonly changes: readonly ClaimChange[];
}

/** The answer to a beat. */
export interface BeatAnswer {
  /** The epoch of the beat's sender. */
  readonly epoch: string;
  readonly seq: number;
  /** The version of its claims that is held here. */
  readonly version: number;
  /** Claims that contradict the local replica's state. */
  readonly refused: readonly string[];
}

/** The host-level part of a frame. */
export interface HostMessage {
  /** Identifies one process of a host. Messages of earlier epochs are void. */
  readonly epoch: string;
  readonly beat: Beat | undefined;
  readonly answer: BeatAnswer | undefined;
}

export interface HostFrame {
  readonly word: HostMessage | undefined;
  readonly frames: readonly Uint8Array[];
}

/** Bytes of an epoch; in hexadecimal where it is compared. */
export const epochBytes = 8;

function changeTuple({ groupId, claim }: ClaimChange): readonly unknown[] {
  return claim === undefined ? [groupId] : [groupId, claim.term, claim.toStore];
}

function wordTuple({ epoch, beat, answer }: HostMessage): readonly unknown[] {
  return [
    Buffer.from(epoch, "hex"),
    beat === undefined ? [] : [beat.seq, beat.version, beat.base, beat.changes.map(changeTuple)],
    answer === undefined
      ? []
      : [
          Buffer.from(answer.epoch, "hex"),
          answer.seq,
          answer.version,
          answer.refused.map((key) => Buffer.from(key, "hex")),
        ],
  ];
}

/** Encodes group frames and the host's message as one frame. */
export function encodeHostFrame({ word, frames }: HostFrame): Uint8Array {
  return encodeFrameValue([frameVersion, noGroup, word === undefined ? [] : wordTuple(word), frames]);
}

function changeOf(tuple: unknown): ClaimChange {
  const reader = new TupleReader(tuple, "a claim");
  const groupId = reader.bytes(maxGroupBytes);
  const key = groupKey(groupId);
  if ((tuple as readonly unknown[]).length === 1) return { key, groupId, claim: undefined };
  const claim = { groupId, term: reader.counter(), toStore: storeOf(reader.text(32)) };
  reader.finish();
  return { key, groupId, claim };
}

function beatOf(tuple: readonly unknown[]): Beat | undefined {
  if (tuple.length === 0) return undefined;
  const reader = new TupleReader(tuple, "a beat");
  const beat = {
    seq: reader.counter(),
    version: reader.counter(),
    base: reader.counter(),
    changes: reader.list(maxClaims).map(changeOf),
  };
  reader.finish();
  if (beat.base > beat.version) throw new RaftBadFrameError(`a beat of version ${beat.version} on ${beat.base}`);
  return beat;
}

function epochOf(reader: TupleReader): string {
  const bytes = reader.bytes(epochBytes);
  if (bytes.length !== epochBytes) throw new RaftBadFrameError(`an epoch of ${bytes.length} bytes`);
  return groupKey(bytes);
}

function answerOf(tuple: readonly unknown[]): BeatAnswer | undefined {
  if (tuple.length === 0) return undefined;
  const reader = new TupleReader(tuple, "the answer to a beat");
  const epoch = epochOf(reader);
  const seq = reader.counter();
  const version = reader.counter();
  const refused = reader.list(maxClaims).map((groupId) => {
    if (groupId instanceof Uint8Array && groupId.length <= maxGroupBytes) return groupKey(groupId);
    throw new RaftBadFrameError("a refused claim without a group");
  });
  reader.finish();
  return { epoch, seq, version, refused };
}

function wordOf(tuple: readonly unknown[]): HostMessage | undefined {
  if (tuple.length === 0) return undefined;
  const reader = new TupleReader(tuple, "a host message");
  const epoch = epochOf(reader);
  const beat = beatOf(reader.list(4));
  const answer = answerOf(reader.list(4));
  reader.finish();
  return { epoch, beat, answer };
}

/** Decodes and checks a frame of another host. The receiving group checks the content. Throws `RAFT_BAD_FRAME`. */
export function decodeHostFrame(bytes: Uint8Array): HostFrame {
  const reader = openFrame(bytes, noGroup, "a frame of a host");
  const word = wordOf(reader.list(3));
  const frames = reader.list(maxFramesPerHostFrame);
  reader.finish();
  for (const frame of frames) {
    if (!(frame instanceof Uint8Array)) throw new RaftBadFrameError("a frame in a frame of a host is not bytes");
  }
  return { word, frames: frames as readonly Uint8Array[] };
}

const arrayHeader = 0x80;
const bytesHeader = 0x40;
const shortest = 24;

/**
 * Reads the group id of a frame without decoding the rest. Every frame is a CBOR array of under 24 elements that starts
 * with version and group. Throws `RAFT_BAD_FRAME`.
 */
export function groupOf(frame: Uint8Array): Uint8Array {
  const [array = 0, version = 0, header = 0, long = 0] = frame;
  if (array < arrayHeader || array >= arrayHeader + shortest || version !== frameVersion)
    throw new RaftBadFrameError(`a frame that begins with ${array}, ${version}`);
  const isLong = header === bytesHeader + shortest;
  const length = isLong ? long : header - bytesHeader;
  const start = isLong ? 4 : 3;
  if (length < 0 || (!isLong && length >= shortest) || length > maxGroupBytes || start + length > frame.length)
    throw new RaftBadFrameError("a frame without a group");
  return frame.subarray(start, start + length);
}

/** A group id as it is used to look groups up, and in paths and labels. */
export function groupKey(groupId: Uint8Array): string {
  return groupId.toHex();
}
