import { createHash } from "node:crypto";
import { type CatalogObject, formatResourceRef } from "@revoada/fabric";

/** The stable uid (a version 8 UUID) under which faces and events show an object that was stored without one. */
export function derivedUid({ ref, createRevision }: CatalogObject): string {
  const bytes = createHash("sha256")
    .update(`${formatResourceRef(ref)} ${createRevision}`)
    .digest();
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | 0x80;
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
  return bytes.toString("hex", 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
