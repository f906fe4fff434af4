/** Finds the images that a snapshot has, and the cluster has deleted since. */
import type { ContentHash } from "@revoada/fabric";
import { formatImageName } from "./oci.ts";
import { keyOf, type Link, type ManifestLink, type Repositories } from "./repositories.ts";

/** An image that can come back from a backup. */
export interface LostImage {
  /** By its digest. */
  readonly name: string;
  readonly hashes: readonly ContentHash[];
  /** Makes it pullable by its digest, and moves no tag. All its blobs must be held. */
  link(): Promise<void>;
}

type SavedRecords = ReadonlyMap<string, string>;

/** Each comes after all that it refers to, so an interruption leaves no manifest without its parts. */
function linksOf(saved: SavedRecords, repository: string, digest: string): readonly Link[] {
  const text = saved.get(keyOf(repository, "manifest", digest)) ?? saved.get(keyOf(repository, "blob", digest));
  // A foreign layer is not stored.
  if (text === undefined) return [];
  const link = JSON.parse(text) as Link & Partial<ManifestLink>;
  return [...(link.references ?? []).flatMap((part) => linksOf(saved, repository, part)), link];
}

export async function lostImages(
  repositories: Repositories,
  digests: ReadonlySet<string>,
  saved: SavedRecords,
): Promise<readonly LostImage[]> {
  const lost: LostImage[] = [];
  for (const key of saved.keys()) {
    const [, repository = "", digest = ""] = /^image\/(\S+) manifest\/(.+)/.exec(key) ?? [];
    if (!digests.has(digest) || (await repositories.get(repository, "manifest", digest)) !== undefined) continue;
    const links = linksOf(saved, repository, digest);
    lost.push({
      name: formatImageName({ repository, reference: digest }),
      hashes: links.map(({ hash }) => hash),
      async link() {
        for (const one of links) await repositories.relink(repository, one);
      },
    });
  }
  return lost;
}
