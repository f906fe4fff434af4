import type { CatalogEntry, ContentHash } from "@revoada/fabric";
import { findResourceRef } from "@revoada/fabric/internal";
import type { ByteSource } from "@revoada/utils";
import { holdKey } from "../cluster/records.ts";
import type { BlobRef } from "../store/blob-writer.ts";

/** The catalog's limit for a value. Larger ones are stored by reference. */
export const maxInlineBytes = 1_048_576;
/** The size of the largest value that is stored by reference, 12 MiB. */
export const maxLargeValueBytes = 12_582_912;

/** A reference is this magic with its format version, the hash, and the size in four bytes. No stored resource begins with 0xff. */
const magic = Buffer.from("\u00ffRVDREF\u0001", "latin1");
const referenceBytes = magic.length + 32 + 4;

/** True if the value of a catalog key may become a blob. Every member can read blobs, so Secrets and private keys never do. */
export function mayBeLarge(key: Uint8Array): boolean {
  const ref = findResourceRef(key);
  return ref !== undefined && ref.kind !== "Secret";
}

export function encodeReference({ hash, size }: BlobRef): Uint8Array {
  const bytes = Buffer.concat([magic, Buffer.from(hash, "hex")], referenceBytes);
  bytes.writeUInt32BE(size, referenceBytes - 4);
  return bytes;
}

/** The blob that an entry refers to, or undefined for an ordinary entry. */
export function referenceOf(entry: Pick<CatalogEntry, "key" | "value"> | undefined): BlobRef | undefined {
  if (
    entry?.value.length !== referenceBytes ||
    magic.compare(entry.value, 0, magic.length) !== 0 ||
    !mayBeLarge(entry.key)
  )
    return undefined;
  const bytes = Buffer.from(entry.value);
  return {
    hash: bytes.toString("hex", magic.length, referenceBytes - 4) as ContentHash,
    size: bytes.readUInt32BE(referenceBytes - 4),
  };
}

/** The size of a stored value, or of the blob that it refers to. */
export function valueBytes(value: Uint8Array): number {
  if (value.length !== referenceBytes || magic.compare(value, 0, magic.length) !== 0) return value.length;
  return Math.min(maxLargeValueBytes, Buffer.from(value).readUInt32BE(referenceBytes - 4));
}

/** The hold that is written together with a reference. */
export function valueHoldKey(hash: ContentHash, key: Uint8Array): string {
  return holdKey(hash, `value/${Buffer.from(key).toString("base64url")}`);
}

/** The inverse of {@link valueHoldKey}; undefined for other holds. */
export function parseValueHold(hold: string): { readonly hash: ContentHash; readonly key: Uint8Array } | undefined {
  const [, hash, holder, key = ""] = hold.split("/");
  return holder === "value" ? { hash: hash as ContentHash, key: Buffer.from(key, "base64url") } : undefined;
}

/** Where large values are kept. */
export interface ValueBlobs {
  read(hash: ContentHash, signal: AbortSignal | undefined): Promise<Uint8Array>;
  /** Stores values on as many nodes as there are voters, and pins them there while `commit` runs. */
  publish<T>(values: ByteSource, commit: (blobs: readonly BlobRef[]) => Promise<T>): Promise<T>;
}
