import type { Libp2p } from "@libp2p/interface";
import { sha256 } from "@noble/hashes/sha2.js";
import type { ContentHash, ContentRouter, Logger, NodeId } from "@revoada/fabric";
import { CID } from "multiformats/cid";
import { create as createDigest } from "multiformats/hashes/digest";
import { nodeIdOf } from "./keys.ts";

/** The multihash code of SHA-256 and the multicodec of raw bytes. */
const sha256Code = 0x12;
const rawCode = 0x55;
/** Each record is kept in memory by 20 nodes, so a node advertises only its latest blobs. */
const maxProvided = 512;
const provideTimeoutMs = 10_000;

export function cidOf(sha256Digest: Uint8Array): CID {
  return CID.createV1(rawCode, createDigest(sha256Code, sha256Digest));
}

/** kad-dht silently drops provider records of any multihash but SHA-256, so the BLAKE3 hash is hashed again. */
export function blobCid(hash: ContentHash): CID {
  return cidOf(sha256(Buffer.concat([Buffer.from("revoada/blob/1"), Buffer.from(hash, "hex")])));
}

/** Provider records for blobs. They are published one at a time, and kad-dht republishes them before they expire. */
export class DhtRouter implements ContentRouter {
  readonly #network: () => Libp2p | undefined;
  readonly #signal: AbortSignal;
  readonly #logger: Logger;
  readonly #provided = new Set<ContentHash>();
  /** Blobs whose record still has to be published or cancelled. */
  readonly #pending = new Set<ContentHash>();
  readonly #published = new Set<ContentHash>();
  #isFlushing = false;

  /** `network` returns undefined while there is no DHT or no connection, when a query would only wait for its deadline. */
  constructor(network: () => Libp2p | undefined, signal: AbortSignal, logger: Logger) {
    this.#network = network;
    this.#signal = signal;
    this.#logger = logger;
  }

  provide(hash: ContentHash): void {
    if (this.#provided.has(hash)) return;
    const [oldest] = this.#provided;
    if (oldest !== undefined && this.#provided.size >= maxProvided) this.withdraw(oldest);
    this.#provided.add(hash);
    this.#pending.add(hash);
    void this.flush();
  }

  withdraw(hash: ContentHash): void {
    this.#provided.delete(hash);
    if (this.#published.has(hash)) this.#pending.add(hash);
    else this.#pending.delete(hash);
    void this.flush();
  }

  async *findProviders(hash: ContentHash, options: { readonly signal: AbortSignal }): AsyncGenerator<NodeId> {
    const signal = AbortSignal.any([options.signal, this.#signal]);
    try {
      for await (const { id } of this.#network()?.contentRouting.findProviders(blobCid(hash), { signal }) ?? []) {
        const node = nodeIdOf(id);
        if (node !== undefined) yield node;
      }
    } catch (error) {
      if (!signal.aborted) this.#logger.debug("DHT provider lookup failed", { hash, error });
    }
  }

  /** Processes the pending records. Call it again when a connection opens. */
  async flush(): Promise<void> {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    for (const hash of this.#pending) {
      const network = this.#network();
      if (network === undefined || this.#signal.aborted) break;
      this.#pending.delete(hash);
      await this.#update(network, hash).catch((error: unknown) =>
        this.#logger.debug("failed to publish a provider record", { hash, error }),
      );
    }
    this.#isFlushing = false;
  }

  async #update({ contentRouting }: Libp2p, hash: ContentHash): Promise<void> {
    if (!this.#provided.has(hash)) {
      this.#published.delete(hash);
      return contentRouting.cancelReprovide(blobCid(hash));
    }
    this.#published.add(hash);
    await contentRouting.provide(blobCid(hash), {
      signal: AbortSignal.any([this.#signal, AbortSignal.timeout(provideTimeoutMs)]),
    });
  }
}
