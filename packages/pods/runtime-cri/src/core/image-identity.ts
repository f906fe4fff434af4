/** Relates the names and digests under which a runtime lists an image to the name in a pod. */
import type { ImageReference } from "./image-reference.ts";
import type { Image } from "./messages.ts";

type Listed = Pick<Image, "id" | "repoTags" | "repoDigests">;

/** The registry name of images that were pushed to the cluster. */
export const clusterRegistry = "revoada.internal";

/** The repository of an image in the cluster's registry. */
export function mirrorPath({ registry, repository }: ImageReference): string {
  return registry === clusterRegistry ? repository : `${registry.replace(":", "_")}/${repository}`;
}

/** The mirror's port can change between starts, so its address is not compared. */
export function isOfRepository(name: string, reference: ImageReference): boolean {
  const [, host, path] = /^([^/]*)\/([^:@]*)/.exec(name) ?? [];
  return (host === reference.registry && path === reference.repository) || path === mirrorPath(reference);
}

/** CRI-O leaves the algorithm out. */
function idOf({ id }: Listed): string {
  return id.includes(":") ? id : `sha256:${id}`;
}

function digestsOf({ repoDigests }: Listed, reference: ImageReference): readonly string[] {
  return repoDigests.filter((name) => isOfRepository(name, reference)).map((name) => name.slice(name.indexOf("@")));
}

/**
 * True if the image is what `RunContainer.pinnedDigest` asks for. A pin must not select an image of another repository, which admission has not
 * seen. An image that was loaded into the runtime has no tag left once that has moved.
 */
export function matchesPin(image: Listed, reference: ImageReference, pin: string): boolean {
  const digests = digestsOf(image, reference);
  if (pin.startsWith("@")) return digests.includes(pin);
  const { repoTags, repoDigests } = image;
  const isRelated = digests.length > 0 || repoTags.some((name) => isOfRepository(name, reference));
  // A pull by digest sets no tag either. `ctr import --digests` makes up a repository.
  const isNameless = repoTags.length === 0 && repoDigests.every((name) => /(^|\/)import-[\d-]+@/.test(name));
  return idOf(image) === pin && (isRelated || isNameless);
}

/** A run's `imageId`: a reference by which another node can pull the same bytes, or else the image's id. */
export function imageIdOf(image: Listed, reference: ImageReference, pin: string = reference.version): string {
  const digests = digestsOf(image, reference);
  const digest = digests.includes(pin) ? pin : digests[0];
  return digest === undefined ? idOf(image) : `${reference.registry}/${reference.repository}${digest}`;
}

/**
 * The digest that the pull of a tag has added to an image that was here before. A tag that has gained a platform names a new index with the same
 * image, and only that digest is of use to other architectures.
 */
export function addedDigest(before: readonly Listed[], image: Listed, reference: ImageReference): string | undefined {
  const former = before.find(({ id }) => id === image.id);
  if (former === undefined || reference.version.startsWith("@")) return undefined;
  const known = digestsOf(former, reference);
  return digestsOf(image, reference).find((digest) => !known.includes(digest));
}
