import type {
  ApprovalStatement,
  ClusterId,
  Hash,
  Identity,
  OperatorSignature,
  SignatureVerifier,
} from "@revoada/fabric";
import { maxTransitionsPerCommand } from "@revoada/fabric/internal";
import { encodeCanonical } from "./canonical.ts";
import { encodeTransition, readTransition } from "./command.ts";
import { decodingAt } from "./faults.ts";
import { domainOf, openRecord } from "./fields.ts";
import { idBytes } from "./hash.ts";
import { isSigned } from "./is-signed.ts";
import { maxCommandBytes, maxReasonBytes } from "./limits.ts";

/**
 * The bytes that an operator signs to approve a change. They include the cluster and the chain head, so the signature
 * cannot be replayed.
 */
export function encodeApproval(statement: ApprovalStatement): Uint8Array {
  const { clusterId, head, transitions, reason } = statement;
  const bytes = encodeCanonical([
    domainOf("approval"),
    idBytes(clusterId, 32),
    head.height,
    idBytes(head.hash, 32),
    transitions.map(encodeTransition),
    reason,
  ]);
  readStatement(bytes);
  return bytes;
}

/** Decodes the statement that an operator approves. Throws `CHAIN_INVALID`. */
export function readApproval(bytes: Uint8Array): ApprovalStatement {
  return decodingAt(0, "malformed", () => readStatement(bytes));
}

export function signApproval(statement: ApprovalStatement, identity: Identity): OperatorSignature {
  return { operator: identity.id, signature: identity.sign(encodeApproval(statement)) };
}

/** True for a signature under this statement by the key that it names. */
export function checkApproval(
  statement: ApprovalStatement,
  { operator, signature }: OperatorSignature,
  verifier: SignatureVerifier,
): boolean {
  return isSigned(verifier, operator, encodeApproval(statement), signature);
}

function readStatement(bytes: Uint8Array): ApprovalStatement {
  const fields = openRecord(bytes, "approval", { maxBytes: maxCommandBytes });
  const statement = {
    clusterId: fields.id<ClusterId>("clusterId", 32),
    head: { height: fields.counter("height"), hash: fields.id<Hash>("hash", 32) },
    transitions: fields.list("transitions", { least: 1, most: maxTransitionsPerCommand }).map(readTransition),
    reason: fields.text("reason", maxReasonBytes),
  };
  fields.finish();
  return statement;
}
