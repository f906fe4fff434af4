import type { ChainHead, ClusterId, Cosignature, Hash, Identity, SignatureVerifier } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { encodeCanonical } from "./canonical.ts";
import { decodingAt, refuse } from "./faults.ts";
import { domainOf, openRecord } from "./fields.ts";
import { idBytes } from "./hash.ts";
import { isSigned } from "./is-signed.ts";
import { maxCosignatureBytes } from "./limits.ts";
import { encodeOperatorSignature, readOperatorSignature } from "./signed.ts";

/** The bytes that an operator signs for a head, domain-separated from voters' seals. */
function cosignStatement(clusterId: ClusterId, head: ChainHead): Uint8Array {
  return encodeCanonical([domainOf("cosign-statement"), idBytes(clusterId, 32), head.height, idBytes(head.hash, 32)]);
}

export function cosign(clusterId: ClusterId, head: ChainHead, identity: Identity): Cosignature {
  return { head, operator: identity.id, signature: identity.sign(cosignStatement(clusterId, head)) };
}

/** Canonical bytes of a cosignature. Throws `ATTEST_NOT_CANONICAL`. */
export function encodeCosignature(cosignature: Cosignature): Uint8Array {
  const { height, hash } = cosignature.head;
  const bytes = encodeCanonical([
    domainOf("cosignature"),
    height,
    idBytes(hash, 32),
    encodeOperatorSignature(cosignature),
  ]);
  readFields(bytes);
  return bytes;
}

/** Decodes a cosignature without verifying it. Throws `CHAIN_INVALID`. */
export function readCosignature(bytes: Uint8Array, height = 0): Cosignature {
  return decodingAt(height, "malformed", () => readFields(bytes));
}

/** Decodes a cosignature and checks that its operator made it for this cluster. Throws `CHAIN_INVALID`. */
export function openCosignature(bytes: Uint8Array, clusterId: ClusterId, verifier: SignatureVerifier): Cosignature {
  const cosignature = readCosignature(bytes);
  const { head, operator, signature } = cosignature;
  if (isSigned(verifier, operator, cosignStatement(clusterId, head), signature)) return cosignature;
  return refuse("bad-cosignature", head.height, `the signature of ${shortId(operator)} is wrong`);
}

function readFields(bytes: Uint8Array): Cosignature {
  const fields = openRecord(bytes, "cosignature", { maxBytes: maxCosignatureBytes });
  const head = { height: fields.counter("height", 1), hash: fields.id<Hash>("hash", 32) };
  const signed = fields.list("signed", { least: 2, most: 2 });
  fields.finish();
  return { head, ...readOperatorSignature(signed, "cosignature.signed") };
}
