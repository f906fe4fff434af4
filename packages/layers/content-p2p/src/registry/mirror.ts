import { isFabricError, parseContentHash, parseNodeId, type NodeId } from "@revoada/fabric";
import { ignore, KeyedMutex, setBounded } from "@revoada/utils";
import { readAll } from "../async.ts";
import { placement, type ContentMember } from "../cluster/placement.ts";
import type { Records } from "../cluster/records.ts";
import type { Replicator } from "../cluster/replicator.ts";
import type { ContentNode } from "../content-node.ts";
import { ContentError } from "../errors.ts";
import { decode, encode, readInteger, withStream } from "../exchange/wire.ts";
import { maxBlobBytes } from "../hash/tree.ts";
import { digestOf, isDigest, maxManifestBytes, parseDigest, parseRepository, RegistryError } from "./oci.ts";
import { withUpload, type DigestedBlob } from "./upload.ts";
import { RateLimitError } from "./upstream.ts";
import { UpstreamList } from "./upstream-list.ts";

/** A blob or manifest of another registry, and the node that downloaded it. */
export interface CachedBlob extends DigestedBlob {
  readonly node: NodeId;
}

interface Pull {
  readonly repository: string;
  readonly kind: "blobs" | "manifests";
  readonly digest: string;
}

/** Gets the first bytes of a download each time that there are more. They are not verified, and may change if it starts over. */
type PrefixListener = (prefix: Buffer) => void;

export interface PullOptions {
  /** For a tag, as in `Cache-Control`. `no-cache` takes only the origin's answer, and `only-if-cached` only the last one. */
  readonly cache?: string | undefined;
  readonly onPrefix?: PrefixListener;
}

/** The pulls that wait for one digest. */
interface Waiting {
  prefix: Buffer;
  readonly listeners: PrefixListener[];
}

/** At a byte a second, it lasts for more than four hours. */
const maxPrefixBytes = 16_384;
const resolveTimeoutMs = 5_000;
const downloadTimeoutMs = 30_000;
const blobPrefix = "mirror/blob/";
const tagPrefix = "mirror/tag/";
const maxUnrecorded = 4_096;

/**
 * A pull-through cache of other registries. Its blobs have no holds, so they are evicted when space is needed.
 *
 * Each digest is downloaded by the first node of its placement, so that the origin sees one request however many nodes pull. The others ask that
 * node with the stream `pull {repository, kind, digest, wantsPrefix}`. It answers with any number of `{prefix}`, if they are wanted, and the blob's record.
 */
export class Mirror {
  readonly #node: ContentNode;
  readonly #records: Records;
  readonly #replicator: Replicator;
  /** By the first component of a repository's name. */
  readonly #upstreams = new Map<string, UpstreamList>();
  readonly #mutex = new KeyedMutex();
  readonly #waiting = new Map<string, Waiting>();
  readonly #downloaders: () => readonly ContentMember[];
  /** What this node was not allowed to record, oldest first: its word on a tag or digest must not decide what others run. */
  readonly #unrecorded = new Map<string, unknown>();

  constructor(
    node: ContentNode,
    records: Records,
    replicator: Replicator,
    urls: ReadonlyMap<string, string | readonly string[]>,
    downloaders: () => readonly ContentMember[],
  ) {
    this.#downloaders = downloaders;
    this.#node = node;
    this.#records = records;
    this.#replicator = replicator;
    for (const [host, url] of urls)
      this.#upstreams.set(host.replace(":", "_"), new UpstreamList([url].flat(), node.context.clock, node.signal));
    node.server.handle("pull", async (request, stream) => {
      stream.clearDeadline();
      const repository = parseRepository(request.string("repository", { maxLength: 255 }));
      const kind = request.oneOf("kind", ["blobs", "manifests"]);
      const digest = parseDigest(request.take("digest"));
      const wantsPrefix = request.boolean("wantsPrefix", false);
      let sent = Promise.resolve();
      const tell = (prefix: Buffer): void => {
        const send = (): Promise<void> => stream.send(encode({ prefix: prefix.toString("base64") }));
        if (wantsPrefix) sent = sent.then(send).catch(ignore("the last message fails too"));
      };
      const blob = await this.#download({ repository, kind, digest }, tell);
      await sent;
      await stream.send(encode(blob));
    });
  }

  /**
   * Finds content in the cluster or pulls it in. While the origin is down, a tag has its last digest. Rejects with `CONTENT_NOT_FOUND` or
   * `CONTENT_UPSTREAM_FAILED`.
   */
  async pull(repository: string, kind: Pull["kind"], reference: string, options: PullOptions): Promise<CachedBlob> {
    const { cache, onPrefix = () => undefined } = options;
    if (isDigest(reference)) return this.#obtain({ repository, kind, digest: reference }, onPrefix);
    const key = `${tagPrefix}${repository}:${reference}`;
    const known = await this.#recall<string>(key);
    const digest =
      cache === "only-if-cached"
        ? known
        : await this.#resolve(repository, reference).catch((error: unknown) => {
            const isDown = isFabricError(error, "CONTENT_UPSTREAM_FAILED") && !(error instanceof RateLimitError);
            if (isDown && known !== undefined && cache !== "no-cache") return known;
            throw error;
          });
    if (digest === undefined)
      throw new RegistryError(404, "MANIFEST_UNKNOWN", `${repository}:${reference} is not cached`);
    const blob = await this.#obtain({ repository, kind, digest }, onPrefix);
    // Only now, because Docker Hub tells the digest of a manifest that its rate limit withholds.
    if (digest !== known) await this.#remember(key, digest);
    return blob;
  }

  async #obtain(pull: Pull, onPrefix: PrefixListener): Promise<CachedBlob> {
    const { digest } = pull;
    const cached = await this.#cached(digest);
    if (cached !== undefined) return cached;
    const { transport, logger } = this.#node.context;
    const [owner = transport.localId] = placement(digest.slice(-64), this.#downloaders());
    try {
      if (owner !== transport.localId) return await this.#delegate(owner, pull, onPrefix);
    } catch (error) {
      logger.debug("failed to pull through another node", { digest, error });
    }
    return this.#download(pull, onPrefix);
  }

  covers(repository: string): boolean {
    return repository.includes("/") && this.#upstreams.has(repository.slice(0, repository.indexOf("/")));
  }

  /** Deletes the records of blobs that no node has any more, and the tags that point at them. Spares what an `absent` node downloaded. */
  async forgetEvicted(absent: ReadonlySet<NodeId>): Promise<void> {
    const tags = await this.#records.list<string>(tagPrefix);
    const blobs = await this.#records.list<CachedBlob>(blobPrefix);
    const kept = new Set<string>();
    for (const { value } of blobs)
      if (absent.has(value.node) || (await this.#replicator.isAvailable(value.hash, [value.node])))
        kept.add(value.digest);
    const stale = [
      ...tags.filter(({ value }) => !kept.has(value)),
      ...blobs.filter(({ value }) => !kept.has(value.digest)),
    ];
    for (const { key, revision } of stale) await this.#records.commit({ expect: [[key, revision]], remove: [key] });
  }

  #origin(repository: string): { readonly upstream: UpstreamList; readonly name: string } {
    const [host = "", ...path] = repository.split("/");
    const upstream = this.#upstreams.get(host);
    if (upstream === undefined) throw new RegistryError(404, "NAME_UNKNOWN", `this node does not mirror ${host}`);
    return { upstream, name: path.join("/") };
  }

  /** Asks the origin for a tag's digest. */
  async #resolve(repository: string, tag: string): Promise<string> {
    const { upstream, name } = this.#origin(repository);
    const request = { name, path: `manifests/${tag}`, timeoutMs: resolveTimeoutMs };
    return parseDigest(
      (await upstream.request({ ...request, method: "HEAD" }, async ({ headers }) =>
        headers.get("docker-content-digest"),
      )) ?? (await upstream.request({ ...request, method: "GET" }, ({ body }) => digestOf(boundedManifest(body)))),
    );
  }

  async #cached(digest: string): Promise<CachedBlob | undefined> {
    const blob = await this.#recall<CachedBlob>(blobPrefix + digest);
    return blob !== undefined && (await this.#replicator.isAvailable(blob.hash, [blob.node])) ? blob : undefined;
  }

  #delegate(peer: NodeId, pull: Pull, onPrefix: PrefixListener): Promise<CachedBlob> {
    const { context, signal } = this.#node;
    const request = { type: "pull", ...pull, wantsPrefix: pull.kind === "blobs" };
    return withStream(context, { peer, request, signal }, async (stream) => {
      stream.clearDeadline();
      let fields = decode(await stream.receive());
      for (let prefix; typeof (prefix = fields.take("prefix")) === "string"; fields = decode(await stream.receive()))
        onPrefix(Buffer.from(prefix, "base64"));
      const hash = parseContentHash(fields.take("hash"));
      const node = parseNodeId(fields.take("node"));
      return { hash, node, digest: pull.digest, size: readInteger(fields, "size", 0, maxBlobBytes) };
    });
  }

  #download({ repository, kind, digest }: Pull, onPrefix: PrefixListener): Promise<CachedBlob> {
    const { upstream, name } = this.#origin(repository);
    const { transport, metrics } = this.#node.context;
    const record = async (blob: DigestedBlob): Promise<CachedBlob> => {
      const cached = { ...blob, node: transport.localId };
      metrics.count("revoada_content_upstream_bytes_total", blob.size);
      await this.#remember(blobPrefix + digest, cached);
      return cached;
    };
    const waiting = this.#waiting.get(digest) ?? { prefix: Buffer.alloc(0), listeners: [] };
    this.#waiting.set(digest, waiting);
    waiting.listeners.push(onPrefix);
    if (waiting.prefix.length > 0) onPrefix(waiting.prefix);
    const download = (): Promise<CachedBlob> =>
      upstream.request({ method: "GET", name, path: `${kind}/${digest}`, timeoutMs: downloadTimeoutMs }, ({ body }) =>
        withUpload(
          this.#node,
          { source: kind === "blobs" ? sharingPrefix(body, waiting) : boundedManifest(body), digest },
          record,
        ),
      );
    return this.#mutex
      .run(digest, async () => (await this.#cached(digest)) ?? download())
      .finally(() => {
        waiting.listeners.splice(waiting.listeners.indexOf(onPrefix), 1);
        if (waiting.listeners.length === 0) this.#waiting.delete(digest);
      })
      .catch((error: unknown) => {
        if (!isFabricError(error, "CONTENT_INVALID_IMAGE", "CONTENT_TOO_LARGE")) throw error;
        throw new ContentError(
          "CONTENT_UPSTREAM_FAILED",
          `the origin of ${repository} sent wrong data: ${error.message}`,
        );
      });
  }

  async #recall<T>(key: string): Promise<T | undefined> {
    return (this.#unrecorded.get(key) as T | undefined) ?? (await this.#records.get<T>(key))?.value;
  }

  /** Best effort, so that pulls work without a quorum. */
  async #remember(key: string, value: unknown): Promise<void> {
    await this.#records.commit({ put: [[key, value]] }).catch((error: unknown) => {
      if (!isFabricError(error, "CLUSTER_NODE_RESTRICTED"))
        return this.#node.context.logger.warn("failed to record mirrored content", { key, error });
      setBounded(this.#unrecorded, key, value, maxUnrecorded);
    });
  }
}

async function* sharingPrefix(body: AsyncIterable<Uint8Array>, waiting: Waiting): AsyncGenerator<Uint8Array> {
  waiting.prefix = Buffer.alloc(0);
  for await (const chunk of body) {
    const { prefix, listeners } = waiting;
    if (prefix.length < maxPrefixBytes) {
      waiting.prefix = Buffer.concat([prefix, chunk.subarray(0, maxPrefixBytes - prefix.length)]);
      for (const listener of listeners) listener(waiting.prefix);
    }
    yield chunk;
  }
}

async function* boundedManifest(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield await readAll(body, "the manifest", maxManifestBytes);
}
