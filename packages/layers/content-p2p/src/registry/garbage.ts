/** Selects the records of a repository that a deletion removes. Tags come first and blobs last, so that no prefix leaves a dangling reference. */
import type { Repository, RepositoryRecord } from "./repositories.ts";

/** The digests that can be reached from `roots`, including referrers such as signatures. */
function reachable({ manifest }: Repository, roots: Iterable<RepositoryRecord>): Set<string> {
  const references = new Map(manifest.map(({ value }) => [value.digest, value.references]));
  const referrers = Map.groupBy(manifest, ({ value }) => value.subject);
  const found = new Set(Array.from(roots, ({ value }) => value.digest));
  for (const digest of found) {
    for (const child of references.get(digest) ?? []) found.add(child);
    for (const { value } of referrers.get(digest) ?? []) found.add(value.digest);
  }
  return found;
}

/** One tag, or a manifest with all its tags. */
export function selectReference(repository: Repository, reference: string): RepositoryRecord[] {
  return [
    ...repository.tag.filter(({ value }) => value.tag === reference || value.digest === reference),
    ...repository.manifest.filter(({ value }) => value.digest === reference),
  ];
}

/** An image by tag or digest, with the manifests and blobs that nothing else uses. */
export function selectImage(repository: Repository, reference: string): RepositoryRecord[] {
  const named = new Set(selectReference(repository, reference));
  const parts = reachable(repository, named);
  const others = [
    ...repository.tag.filter((record) => !named.has(record)),
    ...repository.manifest.filter(({ value }) => !parts.has(value.digest)),
  ];
  const unused = parts.difference(reachable(repository, others));
  return [
    ...repository.tag.filter((record) => named.has(record)),
    ...[...repository.manifest, ...repository.blob].filter(({ value }) => unused.has(value.digest)),
  ];
}

/** The images that have no tag and were pushed before `beforeMs`, with the parts that nothing else uses. */
export function selectUntagged(repository: Repository, beforeMs: number): RepositoryRecord[] {
  const links = [...repository.manifest, ...repository.blob];
  const roots = [...repository.tag, ...links.filter(({ value }) => value.pushedMs >= beforeMs)];
  const used = reachable(repository, roots);
  return links.filter(({ value }) => !used.has(value.digest));
}

/** Blobs that no manifest refers to and that were pushed before `beforeMs`. */
export function selectOrphans(repository: Repository, beforeMs: number): RepositoryRecord[] {
  const used = new Set(repository.manifest.flatMap(({ value }) => value.references));
  return repository.blob.filter(({ value }) => value.pushedMs < beforeMs && !used.has(value.digest));
}
