import {
  type Address,
  type ClusterId,
  InvalidValueError,
  type NodeId,
  parseClusterId,
  parseNodeId,
  parseStoreId,
  type StoreId,
} from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { parseNodeName } from "../machine/names.ts";
import type { DialBack, DialFailure } from "./dial-back.ts";

const maxAddresses = 16;
const maxAddressLength = 300;

/** A join request: facts about the node, and the proof that it holds a token. */
export interface JoinRequest {
  readonly clusterId: ClusterId;
  readonly node: NodeId;
  readonly tokenId: string;
  readonly proof: Uint8Array;
  readonly storeId: StoreId;
  readonly generation: number;
  readonly zone: string;
  readonly version: string;
  readonly addresses: readonly Address[];
}

export function encodeJoinRequest(request: JoinRequest): Uint8Array {
  return encodeCanonical({ version: 1, request });
}

export function decodeJoinRequest(bytes: Uint8Array): JoinRequest {
  const outer = new FieldReader(decodeCanonical(bytes, "join"), "join");
  const version = outer.take("version");
  if (version !== 1) throw new InvalidValueError("join.version", version, "1");
  const fields = new FieldReader(outer.take("request"), "join.request");
  outer.finish();
  const proof = fields.take("proof");
  if (!(proof instanceof Uint8Array) || proof.length !== 64)
    throw new InvalidValueError("join.request.proof", proof, "64 bytes");
  const generation = fields.number("generation");
  if (!Number.isSafeInteger(generation) || generation < 0)
    throw new InvalidValueError("join.request.generation", generation, "a whole number");
  const request: JoinRequest = {
    clusterId: parseClusterId(fields.take("clusterId")),
    node: parseNodeId(fields.take("node")),
    tokenId: fields.string("tokenId", { maxLength: 32 }),
    proof,
    storeId: parseStoreId(fields.take("storeId")),
    generation,
    zone: shortText(fields.take("zone"), "join.request.zone"),
    version: shortText(fields.take("version"), "join.request.version"),
    addresses: parseAddresses(fields.take("addresses"), "join.request.addresses"),
  };
  fields.finish();
  return request;
}

/** An encoded request of the first join protocol, and what the later protocols add. */
export interface NamedRequest {
  readonly message: Uint8Array;
  readonly name?: string;
  readonly dialBack?: DialBack;
}

export function encodeNamedRequest(request: NamedRequest): Uint8Array {
  return encodeCanonical(request);
}

export function decodeNamedRequest(bytes: Uint8Array): NamedRequest {
  const fields = new FieldReader(decodeCanonical(bytes, "join"), "join");
  const message = fields.bytes("message");
  const name = parseNodeName(fields.take("name"), "join.name");
  const dialBack = parseDialBack(fields.take("dialBack"), "join.dialBack");
  fields.finish();
  return { message, name, ...(dialBack === undefined ? {} : { dialBack }) };
}

export function parseDialBack(value: unknown, path: string): DialBack | undefined {
  if (value === undefined || value === "always" || value === "unlimited") return value;
  throw new InvalidValueError(path, value, "always or unlimited");
}

function shortText(value: unknown, path: string): string {
  if (typeof value === "string" && value.length <= 64) return value;
  throw new InvalidValueError(path, value, "a text of at most 64 characters");
}

function parseAddresses(value: unknown, path: string): readonly Address[] {
  const valid = Array.isArray(value) && value.length <= maxAddresses;
  if (!valid || !value.every((address) => typeof address === "string" && address.length <= maxAddressLength)) {
    throw new InvalidValueError(path, value, `at most ${maxAddresses} addresses`);
  }
  return value as Address[];
}

/** The answer to an admitted node: genesis, the sealed chain that covers its admission, and addresses of other members. */
export interface JoinAnswer {
  readonly genesis: Uint8Array;
  readonly chain: Uint8Array;
  readonly peers: readonly { readonly id: NodeId; readonly addresses: readonly Address[] }[];
  /** Present if the leader has checked the name. */
  readonly isNamed?: true;
}

/** The answer to a node that is not admitted: never (`refused`), or not now (`unavailable`). Only the holder of a valid token learns a reason. */
export type JoinRefusal =
  | { readonly refused: true }
  | { readonly unavailable: true }
  | { readonly notReached: readonly DialFailure[] }
  | { readonly nameTaken: string; readonly retryable: boolean };

export function encodeJoinAnswer(answer: JoinAnswer | JoinRefusal): Uint8Array {
  return encodeCanonical("chain" in answer ? { version: 1, answer } : { version: 1, ...answer });
}

function parseDialFailure(value: unknown): DialFailure {
  const fields = new FieldReader(value, "join answer.notReached");
  const limit = { maxLength: maxAddressLength };
  return { address: fields.string("address", limit), why: fields.string("why", limit) };
}

export function decodeJoinAnswer(bytes: Uint8Array): JoinAnswer | JoinRefusal {
  const outer = new FieldReader(decodeCanonical(bytes, "join answer"), "join answer");
  const version = outer.take("version");
  if (version !== 1) throw new InvalidValueError("join answer.version", version, "1");
  if (outer.take("refused") === true) return { refused: true };
  if (outer.take("unavailable") === true) return { unavailable: true };
  const notReached = outer.take("notReached");
  if (Array.isArray(notReached)) return { notReached: notReached.slice(0, maxAddresses).map(parseDialFailure) };
  const nameTaken = outer.take("nameTaken");
  if (typeof nameTaken === "string") return { nameTaken, retryable: outer.boolean("retryable") };
  const fields = new FieldReader(outer.take("answer"), "join answer");
  const genesis = fields.bytes("genesis");
  const chain = fields.bytes("chain");
  const peers = fields.take("peers");
  if (!Array.isArray(peers) || peers.length > 4096) throw new InvalidValueError("join answer.peers", peers, "a list");
  return {
    genesis,
    chain,
    ...(fields.take("isNamed") === true ? { isNamed: true } : {}),
    peers: peers.map((peer: unknown, index) => {
      const { id, addresses } = (peer ?? {}) as Record<string, unknown>;
      return {
        id: parseNodeId(id, `join answer.peers.${index}`),
        addresses: parseAddresses(addresses, `join answer.peers.${index}`),
      };
    }),
  };
}
