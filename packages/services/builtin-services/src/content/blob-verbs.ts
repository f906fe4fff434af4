import type { ClusterContent } from "@revoada/content-p2p/cluster";
import { ContentError, type NamedFile } from "@revoada/content-p2p/internal";
import { type ClusterNodes, type ContentHash, InvalidValueError, isFabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { ByteSource } from "@revoada/utils";

/** A blob as `content ls` shows it. */
export interface BlobLine {
  readonly hash: string;
  readonly size: number | undefined;
  readonly names: readonly string[];
  /** What this node has of it. */
  readonly local: "complete" | "partial" | "none";
  readonly pinned: boolean;
  readonly usedMs: number | undefined;
  readonly verifiedMs: number | undefined;
}

export interface ProviderLine {
  readonly node: string;
  readonly name: string;
  readonly zone: string;
  readonly complete: boolean;
}

export interface Removal {
  readonly hash: string;
  readonly names: readonly string[];
  readonly unpinned: boolean;
  /** True if the local copy was deleted. */
  readonly deleted: boolean;
}

const pinTag = (hash: ContentHash): string => `pin/${hash}`;

/** What the commands of `revoada content` do. A `blob` is a name, a hash, or a unique prefix of a known hash. */
export class BlobVerbs {
  readonly #content: ClusterContent;
  readonly #nodes: ClusterNodes;

  constructor(content: ClusterContent, nodes: ClusterNodes) {
    this.#content = content;
    this.#nodes = nodes;
  }

  async resolve(blob: string): Promise<ContentHash> {
    if (/^[0-9a-f]{64}$/i.test(blob)) return blob.toLowerCase() as ContentHash;
    const { files, blobs } = this.#content;
    const file = await files.get(blob);
    if (file !== undefined) return file.hash;
    const known = /^[0-9a-f]{6,}$/.test(blob) ? [...(await this.#files()), ...blobs.list()] : [];
    const [hash, other] = new Set(known.map((one) => one.hash).filter((one) => one.startsWith(blob)));
    if (other !== undefined) throw new InvalidValueError("blob", blob, "a prefix that only one hash has");
    if (hash === undefined)
      throw new ContentError("CONTENT_NOT_FOUND", `no blob has the name or hash ${JSON.stringify(blob)}`);
    return hash;
  }

  async add(source: ByteSource, name: string | undefined, expected: ContentHash | undefined): Promise<NamedFile> {
    const writer = await this.#content.blobs.writer();
    try {
      for await (const chunk of source) await writer.write(chunk);
      const blob = await writer.commit(expected);
      return await this.#content.files.set(name ?? blob.hash, blob);
    } finally {
      await writer.close();
    }
  }

  /** Named and pinned blobs; with `all`, every local blob too. */
  async list(all: boolean): Promise<BlobLine[]> {
    const { blobs, files } = this.#content;
    const named = Map.groupBy(await files.list(), ({ hash }) => hash);
    const hashes = new Set([
      ...named.keys(),
      ...blobs.tags().values(),
      ...(all ? blobs.list().map(({ hash }) => hash) : []),
    ]);
    return Array.from(hashes, (hash) => this.#line(hash, named.get(hash) ?? []));
  }

  async describe(hash: ContentHash): Promise<BlobLine> {
    return this.#line(
      hash,
      (await this.#files()).filter((file) => file.hash === hash),
    );
  }

  async stat(blob: string, verify: boolean, signal: AbortSignal): Promise<BlobLine & { readonly copies: number }> {
    const hash = await this.resolve(blob);
    const { blobs } = this.#content;
    if (verify && (await blobs.has(hash)) && !(await blobs.verify(hash)))
      throw new ContentError(
        "CONTENT_CORRUPT",
        `this node's copy of ${hash} is damaged; reading it fetches the damaged parts again`,
      );
    const [line, providers] = await Promise.all([this.describe(hash), blobs.providers(hash, { signal })]);
    if (line.size === undefined && providers.length === 0)
      throw new ContentError("CONTENT_NOT_FOUND", `no reachable node has blob ${hash}`);
    return { ...line, copies: providers.filter(({ complete }) => complete).length };
  }

  async providers(blob: string, signal: AbortSignal): Promise<ProviderLine[]> {
    const hash = await this.resolve(blob);
    const providers = await this.#content.blobs.providers(hash, { signal });
    if (providers.length === 0) throw new ContentError("CONTENT_NOT_FOUND", `no reachable node has blob ${hash}`);
    const nodes = new Map(this.#nodes.list().map((node) => [node.id, node]));
    return providers.map(({ node, complete }) => {
      const { name = shortId(node), facts } = nodes.get(node) ?? {};
      return { node, name, zone: facts?.get("zone") ?? "", complete };
    });
  }

  async pin(blob: string, signal: AbortSignal, onProgress: (bytes: number, size: number) => void): Promise<BlobLine> {
    const { blobs } = this.#content;
    const hash = await this.resolve(blob);
    const release = blobs.pin(hash);
    await blobs
      .fetch(hash, { signal, onProgress })
      .then(() => blobs.tag(pinTag(hash), hash))
      .finally(release);
    return this.describe(hash);
  }

  async unpin(blob: string): Promise<BlobLine> {
    const hash = await this.resolve(blob);
    if (!(await this.#unpin(hash)))
      throw new ContentError("CONTENT_NOT_FOUND", `blob ${hash} is not pinned on this node`);
    return this.describe(hash);
  }

  /** Removes one name, or all names of a hash. With the last name go this node's pin and copy. */
  async remove(blob: string): Promise<Removal> {
    const { blobs, files } = this.#content;
    const hash = await this.resolve(blob);
    const all = (await files.list()).filter((file) => file.hash === hash).map(({ name }) => name);
    const names = blob !== hash && all.includes(blob) ? [blob] : all;
    for (const name of names) await files.remove(name);
    const unpinned = names.length === all.length && (await this.#unpin(hash));
    const deleted = names.length === all.length && (await blobs.remove(hash));
    if (names.length > 0 || unpinned || deleted) return { hash, names, unpinned, deleted };
    if (blobs.stat(hash) === undefined)
      throw new ContentError("CONTENT_NOT_FOUND", `blob ${hash} has no name and is not on this node`);
    throw new ContentError("CONTENT_CONFLICT", `blob ${hash} is in use, or belongs to an image or a resource`);
  }

  async collect(unusedForMs: number): Promise<{ readonly blobs: number; readonly bytes: number }> {
    const { blobs } = this.#content;
    await this.#content.sweep();
    const before = blobs.list();
    const count = await blobs.collect({ unusedForMs });
    return { blobs: count, bytes: before.reduce((sum, { hash, size }) => sum + (blobs.stat(hash) ? 0 : size), 0) };
  }

  async #unpin(hash: ContentHash): Promise<boolean> {
    const isPinned = this.#content.blobs.tags().has(pinTag(hash));
    if (isPinned) await this.#content.blobs.untag(pinTag(hash));
    return isPinned;
  }

  /** Names only add to a description, so blobs stay usable without a quorum. */
  #files(): Promise<readonly NamedFile[]> {
    return this.#content.files.list().catch((error: unknown) => {
      if (isFabricError(error, "RAFT_NO_QUORUM", "RAFT_LAGGING")) return [];
      throw error;
    });
  }

  #line(hash: ContentHash, files: readonly NamedFile[]): BlobLine {
    const { blobs } = this.#content;
    const info = blobs.stat(hash);
    return {
      hash,
      size: info?.size ?? files[0]?.size,
      names: files.map(({ name }) => name),
      local: info === undefined ? "none" : info.complete ? "complete" : "partial",
      pinned: blobs.tags().has(pinTag(hash)),
      usedMs: info?.usedMs,
      verifiedMs: info?.complete === true ? info.verifiedMs : undefined,
    };
  }
}
