import { hash } from "node:crypto";
import type { CatalogObject } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { objectOf } from "../helpers/objects.ts";

/** The stable uid (a version 8 UUID) under which faces and events show an object that was stored without one. */
export function derivedUid({ ref, createRevision }: CatalogObject): string {
  const hex = hash("sha256", `${formatResourceRef(ref)} ${createRevision}`);
  const variant = "89ab".charAt(Number.parseInt(hex.charAt(16), 16) & 3);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-8${hex.slice(13, 16)}-${variant}${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

/** The uid that clients see. Throws if the object cannot be decoded. */
export function uidOf(stored: CatalogObject): string {
  const { uid } = objectOf(stored).metadata;
  return typeof uid === "string" ? uid : derivedUid(stored);
}
