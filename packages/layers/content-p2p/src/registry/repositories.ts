/**
 * The registry's index in the replicated catalog.
 *
 * | key                           | value                                                     |
 * |-------------------------------|-----------------------------------------------------------|
 * | `repository/NAME`             | rewritten by every push, so that deletions can detect one |
 * | `image/NAME blob/DIGEST`      | a link to a config or layer                               |
 * | `image/NAME manifest/DIGEST`  | a link to a manifest, with the digests it refers to       |
 * | `image/NAME tag/TAG`          | a manifest's digest                                       |
 *
 * Each link has a hold on its blob.
 */
import { holdKey, type RecordChange, type Records, type StoredRecord } from "../cluster/records.ts";
import type { Replicator } from "../cluster/replicator.ts";
import { isDigest, isForeign, RegistryError, type Descriptor, type Manifest } from "./oci.ts";
import type { DigestedBlob } from "./upload.ts";

export interface Link extends DigestedBlob {
  readonly pushedMs: number;
}

export interface ManifestLink extends Link {
  readonly mediaType: string;
  /** The digests of its config and layers, or of the manifests of an index. */
  readonly references: readonly string[];
  readonly subject?: string | undefined;
  /** Its size with everything it refers to. */
  readonly totalBytes: number;
}

export interface Tag {
  readonly tag: string;
  readonly digest: string;
}

interface Values {
  readonly blob: Link;
  readonly manifest: ManifestLink;
  readonly tag: Tag;
}

/** All records of one repository. */
export type Repository = { readonly [Kind in keyof Values]: readonly StoredRecord<Values[Kind]>[] };
export type RepositoryRecord = StoredRecord<Link | Tag>;

/** With their holds, this many records fit into one catalog transaction. */
const deleteBatch = 500;

const repositoryKey = (name: string): string => `repository/${name}`;
export const keyOf = (name: string, kind: keyof Values, id: string): string => `image/${name} ${kind}/${id}`;

function linkWrites(name: string, kind: "blob" | "manifest", link: Link): NonNullable<RecordChange["put"]> {
  const key = keyOf(name, kind, link.digest);
  return [
    [key, link],
    [holdKey(link.hash, key), {}],
    [repositoryKey(name), name],
  ];
}

/** The repositories that were pushed or imported into the cluster. */
export class Repositories {
  readonly #records: Records;
  readonly #replicator: Replicator;
  readonly #wallMs: () => number;

  constructor(records: Records, replicator: Replicator, wallMs: () => number) {
    this.#records = records;
    this.#replicator = replicator;
    this.#wallMs = wallMs;
  }

  async names(): Promise<string[]> {
    return (await this.#records.list<string>(repositoryKey(""))).map(({ value }) => value);
  }

  async exists(name: string): Promise<boolean> {
    return (await this.#records.get(repositoryKey(name))) !== undefined;
  }

  async get<Kind extends keyof Values>(name: string, kind: Kind, id: string): Promise<Values[Kind] | undefined> {
    return (await this.#records.get<Values[Kind]>(keyOf(name, kind, id)))?.value;
  }

  list<Kind extends keyof Values>(name: string, kind: Kind): Promise<StoredRecord<Values[Kind]>[]> {
    return this.#records.list(keyOf(name, kind, ""));
  }

  /** Finds a manifest by tag or digest. */
  async manifest(name: string, reference: string): Promise<ManifestLink | undefined> {
    const digest = isDigest(reference) ? reference : (await this.get(name, "tag", reference))?.digest;
    return digest === undefined ? undefined : this.get(name, "manifest", digest);
  }

  /** Replicates a pinned local blob and links it into a repository. */
  async putBlob(name: string, blob: DigestedBlob): Promise<void> {
    const put = linkWrites(name, "blob", { ...blob, pushedMs: this.#wallMs() });
    await this.#replicator.publish([blob.hash], "spread", () => this.#records.commit({ put }));
  }

  /** Writes a link from a snapshot again. Its blob must be held. It counts as pushed now, or the next prune would take it at once. */
  async relink(name: string, link: Link): Promise<void> {
    const kind = "references" in link ? "manifest" : "blob";
    await this.#records.commit({ put: linkWrites(name, kind, { ...link, pushedMs: this.#wallMs() }) });
  }

  /** Links a blob of another repository. Returns false if that one does not have it. */
  async mount(name: string, from: string, digest: string): Promise<boolean> {
    const link = await this.get(from, "blob", digest);
    if (link === undefined || !(await this.#replicator.isAvailable(link.hash))) return false;
    const put = linkWrites(name, "blob", { ...link, pushedMs: this.#wallMs() });
    return this.#records.commit({ require: [keyOf(from, "blob", digest)], put });
  }

  /** Replicates a pinned local manifest and links it with its tags. Everything that it refers to must be in the repository. */
  async putManifest(name: string, blob: DigestedBlob, manifest: Manifest, tags: readonly string[]): Promise<void> {
    const { mediaType, blobs, manifests, subject } = manifest;
    const required = await Promise.all([
      ...blobs.filter((layer) => !isForeign(layer)).map((layer) => this.#require(name, "blob", layer)),
      ...manifests.map((child) => this.#require(name, "manifest", child)),
    ]);
    const totalBytes = required.reduce((sum, { bytes }) => sum + bytes, blob.size);
    const references = [...blobs, ...manifests].map(({ digest }) => digest);
    const link: ManifestLink = { ...blob, pushedMs: this.#wallMs(), mediaType, references, subject, totalBytes };
    const tagWrites = [...new Set(tags)].map((tag) => [keyOf(name, "tag", tag), { tag, digest: blob.digest }] as const);
    const change = {
      require: required.map(({ key }) => key),
      put: [...linkWrites(name, "manifest", link), ...tagWrites],
    };
    if (!(await this.#replicator.publish([blob.hash], "spread", () => this.#records.commit(change))))
      throw new RegistryError(400, "MANIFEST_BLOB_UNKNOWN", "a part of the image was deleted during the push");
  }

  /**
   * Deletes the records that `select` picks from a consistent view of a repository, in its order. Returns false if it picks none.
   *
   * A selection that is too large for one transaction is repeated on what remains.
   */
  async delete(name: string, select: (repository: Repository) => readonly RepositoryRecord[]): Promise<boolean> {
    const key = repositoryKey(name);
    let hasMore = false;
    const isDeleted = await this.#records.update(async () => {
      const version = await this.#records.get(key);
      const [blob, manifest, tag] = await Promise.all([
        this.list(name, "blob"),
        this.list(name, "manifest"),
        this.list(name, "tag"),
      ]);
      const selected = select({ blob, manifest, tag });
      hasMore = selected.length > deleteBatch;
      if (selected.length === 0) return undefined;
      const batch = selected.slice(0, deleteBatch);
      const remove = batch.flatMap((record) =>
        "hash" in record.value ? [record.key, holdKey(record.value.hash, record.key)] : record.key,
      );
      const expect = [[key, version?.revision]] as const;
      const isEmptied = batch.length === blob.length + manifest.length + tag.length;
      return isEmptied ? { expect, remove: [...remove, key] } : { expect, remove, put: [[key, name]] };
    });
    if (hasMore) await this.delete(name, select);
    return isDeleted;
  }

  async #require(
    name: string,
    kind: "blob" | "manifest",
    { digest, size }: Descriptor,
  ): Promise<{ key: string; bytes: number }> {
    const link = await this.get(name, kind, digest);
    if (link === undefined)
      throw new RegistryError(400, "MANIFEST_BLOB_UNKNOWN", `${kind} ${digest} is not in ${name}`);
    if (link.size !== size)
      throw new RegistryError(400, "SIZE_INVALID", `${digest} has ${link.size} bytes, not ${size}`);
    return { key: keyOf(name, kind, digest), bytes: "totalBytes" in link ? link.totalBytes : size };
  }
}
