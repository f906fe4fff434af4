import { setMaxListeners } from "node:events";
import {
  type ContentHash,
  InvalidValueError,
  type NodeId,
  parseContentHash,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { contentProtocol } from "@revoada/fabric/internal";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { type ByteSource, ignore, refuseUnknownToLayer, unlessAborted } from "@revoada/utils";
import type { ContentOptions, FetchOptions, PeerContent, Provider, PutOptions, RangeOptions } from "./api.ts";
import { ContentError } from "./errors.ts";
import { Bans } from "./exchange/bans.ts";
import type { FetchContext } from "./exchange/context.ts";
import { Downloads } from "./exchange/downloads.ts";
import { Server } from "./exchange/server.ts";
import { requestStatus } from "./exchange/wire.ts";
import { groupBytes } from "./hash/blake3.ts";
import { groupCount } from "./hash/tree.ts";
import { BlobStore, type BlobInfo } from "./store/blob-store.ts";
import type { BlobRef, BlobWriter } from "./store/blob-writer.ts";
import { Scrubber } from "./store/scrubber.ts";

/** Groups that are read and verified in one turn of the event loop. */
const readGroups = 4;
const weekMs = 7 * 86_400_000;
const providerLookupMs = 1_000;
const maxProviderCandidates = 128;

/** The options that `openContent` and `openClusterContent` share. */
export const storeOptionNames = [
  "directory",
  "transport",
  "routers",
  "quotaBytes",
  "minFreeBytes",
  "uploadBytesPerSecond",
  "verifyIntervalMs",
] as const;

/**
 * Opens a blob store and serves it to the peers of a transport. Rejects with `DISK_LOCKED` if another process uses the directory.
 *
 * @example
 * ```ts
 * const content = await openContent({ directory: "./blobs", transport, peers: () => [other] });
 * for await (const chunk of content.read(hash)) process.stdout.write(chunk);
 * ```
 */
export async function openContent(options: ContentOptions): Promise<PeerContent> {
  refuseUnknownToLayer("openContent", options, [...storeOptionNames, "peers", "isNear", "isRetained"]);
  return ContentNode.open(options);
}

export class ContentNode implements PeerContent {
  readonly context: FetchContext;
  readonly server: Server;
  readonly #store: BlobStore;
  readonly #downloads: Downloads;
  readonly #scrubber: Scrubber;
  readonly #closing = new AbortController();
  readonly #unregister: () => void;

  private constructor(context: FetchContext, options: ContentOptions) {
    const { signal } = this.#closing;
    setMaxListeners(0, signal);
    this.context = context;
    this.#store = context.store;
    this.#downloads = new Downloads(context);
    this.server = new Server({
      ...context,
      uploadBytesPerSecond: options.uploadBytesPerSecond ?? Infinity,
      isFetching: (hash) => this.#downloads.isFetching(hash),
      onCorruptionReport: (hash) => this.#scrubber.enqueue(hash),
      signal,
    });
    this.#unregister = context.transport.handle(contentProtocol, {
      onRequest: (payload, peer) => this.server.onRequest(payload, peer),
      onStream: (stream) => this.server.onStream(stream),
    });
    const intervalMs = options.verifyIntervalMs ?? weekMs;
    this.#scrubber = new Scrubber({ ...context, intervalMs, repair: (hash) => this.fetch(hash), signal });
  }

  static async open(options: ContentOptions): Promise<ContentNode> {
    for (const name of ["quotaBytes", "uploadBytesPerSecond", "verifyIntervalMs"] as const)
      if (!((options[name] ?? 1) > 0)) throw new InvalidValueError(name, options[name], "a number above 0");
    const { transport, routers = [], peers = () => [], isNear = () => true } = options;
    const { clock = systemClock(), random = systemRandom(), logger = silentLogger, metrics = silentMetrics } = options;
    const store = await BlobStore.open({
      directory: options.directory,
      quotaBytes: options.quotaBytes ?? Infinity,
      minFreeBytes: options.minFreeBytes ?? 0,
      isRetained: options.isRetained ?? (() => Promise.resolve(false)),
      onAdded: (hash) => routers.forEach((router) => router.provide(hash)),
      onRemoved: (hash) => routers.forEach((router) => router.withdraw(hash)),
      clock,
      logger,
      metrics,
    });
    try {
      const bans = new Bans(clock);
      return new ContentNode(
        { store, transport, routers, peers, isNear, bans, clock, random, logger, metrics },
        options,
      );
    } catch (error) {
      await store.close();
      throw error;
    }
  }

  /** Aborts when the node is closed. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  async put(source: ByteSource, options: PutOptions = {}): Promise<ContentHash> {
    const signal = this.#signalOf(options);
    const writer = await this.writer();
    const chunks = (async function* () {
      yield* source;
    })();
    try {
      for (;;) {
        const next = await unlessAborted(chunks.next(), signal);
        if (next.done === true) break;
        await writer.write(next.value);
      }
      const { hash } = await writer.commit(options.expected);
      if (options.tag !== undefined) await this.tag(options.tag, hash);
      return hash;
    } finally {
      // Not awaited: a stalled source would never answer.
      chunks.return().catch(ignore("nothing more is read"));
      await writer.close();
    }
  }

  writer(): Promise<BlobWriter> {
    return this.#store.writer();
  }

  async *read(hash: ContentHash, options: RangeOptions = {}): AsyncGenerator<Uint8Array> {
    const { start = 0, end: limit = Number.MAX_SAFE_INTEGER } = options;
    if (!Number.isSafeInteger(start) || start < 0)
      throw new InvalidValueError("start", start, "an offset of at least 0");
    if (!Number.isSafeInteger(limit) || limit < start)
      throw new InvalidValueError("end", limit, `an offset of at least ${start}`);
    const blob = this.#downloads.open(parseContentHash(hash), { ...options, signal: this.#signalOf(options) });
    try {
      const { tree } = await blob.waitFor();
      const end = Math.min(limit, tree.size);
      let repaired = -1;
      for (let position = start; position < end;) {
        const first = Math.floor(position / groupBytes);
        const file = await blob.waitFor(first);
        const count = file.firstMissing(first, Math.min(first + readGroups, groupCount(end))) - first;
        const bytes = await file.read(first, count);
        const bad = tree.findBad(first, bytes);
        if (bad === undefined) {
          yield bytes.subarray(position - first * groupBytes, end - first * groupBytes);
          position = (first + count) * groupBytes;
          continue;
        }
        await this.#store.markDamaged(file, [bad]);
        if (bad === repaired)
          throw new ContentError("CONTENT_STORAGE_FAILED", `the disk keeps corrupting group ${bad} of blob ${hash}`);
        repaired = bad;
      }
      if (start === 0 && end === tree.size) await blob.complete();
    } finally {
      blob.close();
    }
  }

  async fetch(hash: ContentHash, options: FetchOptions = {}): Promise<BlobRef> {
    const blob = this.#downloads.open(parseContentHash(hash), { ...options, signal: this.#signalOf(options) });
    const { tree } = await blob.complete().finally(() => blob.close());
    return { hash, size: tree.size };
  }

  async has(hash: ContentHash): Promise<boolean> {
    return this.stat(hash)?.complete === true;
  }

  stat(hash: ContentHash): BlobInfo | undefined {
    return this.#store.stat(hash);
  }

  list(): readonly BlobInfo[] {
    return this.#store.list();
  }

  async providers(hash: ContentHash, options: { readonly signal?: AbortSignal } = {}): Promise<readonly Provider[]> {
    const { transport, routers, peers } = this.context;
    const signal = this.#signalOf(options);
    const lookup = { signal: AbortSignal.any([signal, AbortSignal.timeout(providerLookupMs)]) };
    const found = [transport.localId];
    for (const router of routers) for await (const node of router.findProviders(hash, lookup)) found.push(node);
    const candidates = [...new Set([...found, ...peers(hash)])].slice(0, maxProviderCandidates);
    const answers = await Promise.all(candidates.map((node) => this.askProvider(node, hash, signal)));
    signal.throwIfAborted();
    return answers.filter((provider) => provider !== undefined);
  }

  /** Returns undefined if the node does not have the blob or does not answer. */
  async askProvider(node: NodeId, hash: ContentHash, signal: AbortSignal): Promise<Provider | undefined> {
    const { transport } = this.context;
    if (node === transport.localId) return this.stat(hash) && { node, complete: await this.has(hash) };
    const { state } = await requestStatus(transport, node, { hash }, signal).catch(
      ignore("an unreachable node holds no usable copy", { state: "missing" }),
    );
    return state === "missing" ? undefined : { node, complete: state === "complete" };
  }

  pin(hash: ContentHash): () => void {
    return this.#store.pin(hash);
  }

  async tag(name: string, hash: ContentHash): Promise<void> {
    await this.#store.setTag(name, parseContentHash(hash));
  }

  untag(name: string): Promise<void> {
    return this.#store.setTag(name, undefined);
  }

  tags(): ReadonlyMap<string, ContentHash> {
    return this.#store.tags;
  }

  remove(hash: ContentHash): Promise<boolean> {
    return this.#store.remove(hash);
  }

  async collect({ unusedForMs }: { readonly unusedForMs?: number } = {}): Promise<number> {
    const usedBeforeMs = unusedForMs === undefined ? Infinity : this.context.clock.wallMs() - unusedForMs;
    let removed = 0;
    for (const { hash, usedMs } of this.list()) if (usedMs <= usedBeforeMs && (await this.remove(hash))) removed++;
    return removed;
  }

  verify(hash: ContentHash): Promise<boolean> {
    return this.#store.verify(hash);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.signal.aborted) return;
    this.#closing.abort(new ContentError("CONTENT_CLOSED", "the content store is closed"));
    this.#unregister();
    await Promise.all([this.#downloads.close(), this.#scrubber.stop()]);
    await this.#store.close();
  }

  #signalOf({ signal }: { readonly signal?: AbortSignal }): AbortSignal {
    return signal === undefined ? this.signal : AbortSignal.any([signal, this.signal]);
  }
}
