import { type NodeId, parseNodeId, type StoreId } from "@revoada/fabric";
import { maxReplicas } from "../core/configuration.ts";
import type { Affiliation } from "../core/kinship.ts";
import type { Message, MessageBody } from "../core/types.ts";
import { RaftBadFrameError } from "../errors.ts";
import { encodeFrameValue, frameVersion, openFrame, TupleReader } from "./cbor.ts";
import { storeOf } from "./messages.ts";

/** Hexadecimal digits of an identity. */
export const identityLength = 24;

const identityPattern = /^[0-9a-f]{24}$/;

/** True for the text of an identity. */
export function isIdentity(value: unknown): value is string {
  return typeof value === "string" && identityPattern.test(value);
}

/**
 * The first message of a frame, with the sender's identity in three numbers, or zeros if it has none.
 *
 * It is an append response of term 0. No replica sends a real one, and releases before 0.7.0 ignore it as stale, whereas they drop a frame that has
 * a further field. A frame with nothing but a stamp says that its sender refuses the receiver as a leader.
 */
export type Stamp = Extract<MessageBody, { readonly type: "append-response" }> & { readonly term: number };

export function stampOf(identity: string | undefined): Stamp {
  const word = (at: number): number => Number.parseInt(identity?.slice(at, at + 8) ?? "0", 16);
  const words = { index: word(0), hintIndex: word(8), hintTerm: word(16) };
  return { type: "append-response", term: 0, success: false, repair: "sound", ...words };
}

export function isStamp(message: Message): message is Message & Stamp {
  return message.term === 0 && message.type === "append-response";
}

export function sameStamp(left: Stamp, right: Stamp): boolean {
  return left.index === right.index && left.hintIndex === right.hintIndex && left.hintTerm === right.hintTerm;
}

/** The identity in a stamp, if it has one. */
export function identityIn({ index, hintIndex, hintTerm }: Stamp): string | undefined {
  const text = [index, hintIndex, hintTerm].map((word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
  return /[^0]/.test(text) ? text : undefined;
}

/** The last field of a request: the sender's identity, or empty if it has none. Releases before 0.7.0 neither send nor accept it. */
export function identityField(identity: string | undefined): readonly string[] {
  return identity === undefined ? [] : [identity];
}

/** Reads what {@link identityField} wrote. Throws `RAFT_BAD_FRAME`. */
export function readIdentityField(frame: TupleReader): { readonly identity?: string } {
  return frame.isFinished ? {} : { identity: frame.text(identityLength) };
}

export function encodeInquiry(groupId: Uint8Array): Uint8Array {
  return encodeFrameValue([frameVersion, groupId]);
}

/** Throws `RAFT_BAD_FRAME`. */
export function decodeInquiry(bytes: Uint8Array, groupId: Uint8Array): void {
  openFrame(bytes, groupId, "an inquiry").finish();
}

export function encodeAffiliation(groupId: Uint8Array, affiliation: Affiliation): Uint8Array {
  const { replica, identity = "", isBlank, members } = affiliation;
  const list = members.map(({ id, storeId }) => [id, storeId]);
  return encodeFrameValue([frameVersion, groupId, replica.storeId, identity, isBlank, list]);
}

/** Decodes the answer of `peer` to an inquiry. Throws `RAFT_BAD_FRAME` or `FABRIC_INVALID_VALUE`. */
export function decodeAffiliation(bytes: Uint8Array, groupId: Uint8Array, peer: NodeId): Affiliation {
  const frame = openFrame(bytes, groupId, "the answer to an inquiry");
  const replica = { id: peer, storeId: storeOf(frame.text(32)) };
  const identity = frame.text(identityLength);
  if (identity !== "" && !isIdentity(identity)) throw new RaftBadFrameError("an identity is malformed");
  const isBlank = frame.boolean();
  const members = frame.list(3 * maxReplicas).map(memberOf);
  frame.finish();
  return { replica, identity: identity === "" ? undefined : identity, isBlank, members };
}

function memberOf(tuple: unknown): { readonly id: NodeId; readonly storeId: StoreId } {
  const reader = new TupleReader(tuple, "a member");
  const member = { id: parseNodeId(reader.text(64)), storeId: storeOf(reader.text(32)) };
  reader.finish();
  return member;
}
