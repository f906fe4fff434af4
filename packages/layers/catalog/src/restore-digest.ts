import { createHash } from "node:crypto";

/** The next link of the hash chain over the chunks of a restore. */
export function nextDigest(digest: Uint8Array, chunk: Uint8Array): Uint8Array {
  return new Uint8Array(createHash("sha256").update(digest).update(chunk).digest());
}
