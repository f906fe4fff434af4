import type { ContentHash } from "@revoada/fabric";
import type { Backend } from "../registry/http.ts";
import { images } from "../registry/images.ts";
import { parseImageName } from "../registry/oci.ts";
import type { NamedFiles } from "./files.ts";

/** An image or a named file. */
export interface ContentItem {
  readonly kind: "image" | "file";
  readonly name: string;
  /** False if no reachable node has one of its blobs. */
  readonly isAvailable: boolean;
}

/** Checks whether the bytes behind the catalog's images and files exist. */
export async function inventory(backend: Backend, files: NamedFiles): Promise<readonly ContentItem[]> {
  const { repositories, replicator } = backend;
  const known = new Map<ContentHash, boolean>();
  const has = async (hash: ContentHash): Promise<boolean> => {
    if (!known.has(hash)) known.set(hash, await replicator.isAvailable(hash));
    return known.get(hash) === true;
  };
  const isWhole = async (repository: string, digest: string): Promise<boolean> => {
    const manifest = await repositories.get(repository, "manifest", digest);
    const link = manifest ?? (await repositories.get(repository, "blob", digest));
    // A foreign layer has no link.
    if (link !== undefined && !(await has(link.hash))) return false;
    for (const part of manifest?.references ?? []) if (!(await isWhole(repository, part))) return false;
    return true;
  };
  const items: ContentItem[] = [];
  for (const { name, digest } of await images(backend).list())
    items.push({ kind: "image", name, isAvailable: await isWhole(parseImageName(name).repository, digest) });
  for (const { name, hash } of await files.list()) items.push({ kind: "file", name, isAvailable: await has(hash) });
  return items;
}
