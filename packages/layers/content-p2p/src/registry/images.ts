import type { ByteSource } from "@revoada/utils";
import { ContentError } from "../errors.ts";
import { selectImage, selectUntagged } from "./garbage.ts";
import type { Backend } from "./http.ts";
import { importImages, type ImportedImage } from "./import.ts";
import { formatImageName, parseImageName } from "./oci.ts";

/** An image of the cluster. One without a tag is named by its digest. */
export interface ImageInfo extends ImportedImage {
  /** The stored size of all its platforms, in bytes. */
  readonly size: number;
  readonly pushedMs: number;
}

/** The images that were pushed or imported, under the names that pods use. */
export interface Images {
  /** Imports a Docker or OCI archive, optionally under another name. Rejects with `CONTENT_INVALID_IMAGE` before anything is published. */
  import(archive: ByteSource, name?: string): Promise<readonly ImportedImage[]>;
  list(): Promise<readonly ImageInfo[]>;
  /** Removes a tag or digest, and the parts that no other image uses. Returns its full name; rejects with `CONTENT_NOT_FOUND`. */
  remove(name: string): Promise<string>;
  /** Removes the images without a tag that are older than `ageMs`, and returns their names. */
  prune(ageMs: number): Promise<readonly string[]>;
}

async function listRepository({ repositories }: Backend, repository: string): Promise<ImageInfo[]> {
  const manifests = (await repositories.list(repository, "manifest")).map(({ value }) => value);
  const tags = Map.groupBy(await repositories.list(repository, "tag"), ({ value }) => value.digest);
  const digests = new Set(manifests.map(({ digest }) => digest));
  const children = new Set(manifests.flatMap(({ references }) => references));
  return manifests.flatMap(({ digest, subject = "", totalBytes: size, pushedMs }) => {
    const untagged = children.has(digest) || digests.has(subject) ? [] : [digest];
    const references = tags.get(digest)?.map(({ value }) => value.tag) ?? untagged;
    return references.map((reference) => ({
      name: formatImageName({ repository, reference }),
      digest,
      size,
      pushedMs,
    }));
  });
}

export function images(backend: Backend): Images {
  const { repositories } = backend;
  return {
    import: (archive, name) => importImages(backend, archive, name),
    async list() {
      const all: ImageInfo[] = [];
      for (const repository of await repositories.names()) all.push(...(await listRepository(backend, repository)));
      return all.sort((a, b) => (a.name < b.name ? -1 : 1));
    },
    async prune(ageMs) {
      const beforeMs = backend.node.context.clock.wallMs() - ageMs;
      const removed: string[] = [];
      for (const repository of await repositories.names()) {
        const names = async (): Promise<Set<string>> =>
          new Set((await listRepository(backend, repository)).map(({ name }) => name));
        const before = await names();
        await repositories.delete(repository, (records) => selectUntagged(records, beforeMs));
        removed.push(...before.difference(await names()));
      }
      return removed;
    },
    async remove(name) {
      const image = parseImageName(name);
      if (await repositories.delete(image.repository, (records) => selectImage(records, image.reference)))
        return formatImageName(image);
      throw new ContentError("CONTENT_NOT_FOUND", `there is no image ${formatImageName(image)}`);
    },
  };
}
