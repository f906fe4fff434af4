import { FabricError } from "@revoada/fabric";
import { findResourceRef, formatResourceRef } from "@revoada/fabric/internal";

/** No reachable node holds the cluster's encryption keys. */
export class KeysUnavailableError extends FabricError {
  constructor(cause?: unknown) {
    super("ACCESS_NOT_HELD", "no reachable master holds the encryption keys; see revoada encryption status", {
      retryable: true,
      cause,
    });
  }
}

/** An encrypted value cannot be decrypted for this node. */
export class SecretUnreadableError extends FabricError {
  constructor(key: Uint8Array, reason: string) {
    super("ACCESS_SECRET_UNREADABLE", `cannot decrypt ${describeKey(key)}: ${reason}`);
  }
}

/** A node asked for a key operation that its role does not allow. */
export class AccessDeniedError extends FabricError {
  constructor(message: string) {
    super("ACCESS_DENIED", message);
  }
}

/** Formats a catalog key for messages: the resource, or `owner:key` for a private key. */
export function describeKey(key: Uint8Array): string {
  const ref = findResourceRef(key);
  return ref === undefined ? Buffer.from(key.subarray(1)).toString().replace("\0", ":") : formatResourceRef(ref);
}

/** What to do once a node that held the keys has left the cluster. */
export const rotationAdvice: string =
  "a former master or replica knows the cluster's keys: unless its disk is wiped, run revoada credential rotate and then " +
  "revoada credential retire on a master, and change the passwords in Secrets";
