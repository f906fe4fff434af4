import { type Address, InvalidValueError, type NodeId, parseNodeId } from "@revoada/fabric";
import { decodeCbor, encodeCbor } from "@revoada/fabric/internal";
import { FieldReader, parseAddress } from "@revoada/utils";

/** The addresses that a node publishes. */
export interface PeerRecord {
  readonly id: NodeId;
  readonly addresses: readonly Address[];
}

/** The longest message with a node's addresses. */
export const maxPeerRecordBytes: number = 8 * 1024;

const domain = "revoada/whereabouts/1";
const maxAddresses = 16;
const signatureLength = 64;

/** A parsed message whose signature has not been verified. */
export interface SignedPeerRecord {
  readonly record: PeerRecord;
  /** The signed bytes. */
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
}

/** The signed bytes: the node and its addresses, bound to one group. */
export function messageOf(body: Uint8Array, context: Uint8Array): Uint8Array {
  return encodeCbor([domain, context, body]);
}

/** The signed part of a message. Surplus addresses are left out. */
export function encodeBody({ id, addresses }: PeerRecord): Uint8Array {
  return encodeCbor({ id, addresses: addresses.slice(0, maxAddresses) });
}

/** Encodes a message for the wire. */
export function encodePeerRecord(body: Uint8Array, signature: Uint8Array): Uint8Array {
  return encodeCbor({ version: 1, body, signature });
}

/** Parses a message. Throws `FABRIC_INVALID_VALUE`. The signature is checked by the caller. */
export function decodePeerRecord(bytes: Uint8Array, context: Uint8Array): SignedPeerRecord {
  if (bytes.length > maxPeerRecordBytes)
    throw new InvalidValueError("record", bytes, `at most ${maxPeerRecordBytes} bytes`);
  const outer = new FieldReader(decodeCbor(bytes), "record");
  const version = outer.take("version");
  const body = outer.take("body");
  const signature = outer.take("signature");
  outer.finish();
  if (version !== 1) throw new InvalidValueError("record.version", version, "1");
  if (!(body instanceof Uint8Array)) throw new InvalidValueError("record.body", body, "bytes");
  if (!(signature instanceof Uint8Array) || signature.length !== signatureLength)
    throw new InvalidValueError("record.signature", signature, `${signatureLength} bytes`);
  const fields = new FieldReader(decodeCbor(body), "record.body");
  const record = { id: parseNodeId(fields.take("id"), fields.at("id")), addresses: addressesOf(fields) };
  fields.finish();
  return { record, message: messageOf(body, context), signature };
}

function addressesOf(fields: FieldReader): readonly Address[] {
  const value = fields.take("addresses");
  const fits =
    Array.isArray(value) && value.length <= maxAddresses && value.every((one) => parseAddress(one) !== undefined);
  if (!fits) throw new InvalidValueError(fields.at("addresses"), value, `at most ${maxAddresses} of host:port`);
  return value as readonly Address[];
}
