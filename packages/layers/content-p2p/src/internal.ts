/** For Revoada's own packages. Any release may change it. */
export type { NamedFile } from "./cluster/files.ts";
export type { ContentItem } from "./cluster/inventory.ts";
export type { ContentMember } from "./cluster/placement.ts";
export { ContentError } from "./errors.ts";
export { withLargeWrites } from "./large-values/catalog.ts";
export { maxLargeValueBytes, mayBeLarge, valueBytes } from "./large-values/reference.ts";
export type { RegistryAccess } from "./registry/auth.ts";
export type { ImageInfo } from "./registry/images.ts";
export type { ImportedImage } from "./registry/import.ts";
