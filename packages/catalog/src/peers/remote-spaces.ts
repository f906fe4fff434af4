import { isFabricError, type WaitOptions } from "@revoada/fabric";
import {
  decodeSpaceAnswer,
  decodeSpaceRequest,
  encodeSpaceAnswer,
  encodeSpaceRequest,
  isSpaceWrite,
} from "@revoada/fabric/key-space";
import { unlessAborted } from "@revoada/fabric/util";
import { CatalogNoReplicaError, SpacesUnsupportedError } from "../errors.ts";
import { bytesOf } from "./messages.ts";
import type { CatalogPool } from "./replica-pool.ts";
import { transitMs, writeTimeoutMs } from "./timeouts.ts";

/** A connection carries a limited number of requests, and the node's own calls need their share. */
const [maxSent, maxQueued] = [256, 16_384];

interface Followed {
  /** The newest that a replica has reported. */
  revision: number;
  waiting?: Promise<void> | undefined;
}

/** Forwards the requests of key spaces to a replica. */
export class RemoteSpaces {
  readonly #pool: CatalogPool;
  readonly #life: AbortSignal;
  readonly #followed = new Map<string, Followed>();
  readonly #queued: (() => void)[] = [];
  #sent = 0;

  constructor(pool: CatalogPool, life: AbortSignal) {
    this.#pool = pool;
    this.#life = life;
  }

  /** A peer's request cannot be withdrawn, so watches do not wait at the replica: they share one request that waits for the next revision. */
  async ask(owner: string, bytes: Uint8Array, options: WaitOptions = {}): Promise<Uint8Array> {
    const request = isSpaceWrite(bytes) ? undefined : decodeSpaceRequest(bytes);
    if (request?.type !== "changes" || request.until !== undefined) return this.#send(owner, bytes, options);
    const { from, place } = request;
    const followed = this.#followed.get(owner) ?? { revision: 0 };
    this.#followed.set(owner, followed);
    if (followed.revision < from) {
      followed.waiting ??= this.#awaitChange(owner, followed).finally(() => (followed.waiting = undefined));
      await unlessAborted(followed.waiting, options.signal ?? this.#life);
    }
    const { revision } = followed;
    if (revision < from) return encodeSpaceAnswer("changes", { events: [], next: from, place, revision });
    return this.#send(owner, encodeSpaceRequest({ ...request, until: from }), options);
  }

  async #awaitChange(owner: string, followed: Followed): Promise<void> {
    const nothing = { range: { key: new Uint8Array(0) }, from: Number.MAX_SAFE_INTEGER, place: 0, previous: false };
    const request = encodeSpaceRequest({ type: "changes", ...nothing, until: followed.revision + 1 });
    followed.revision = decodeSpaceAnswer("changes", await this.#send(owner, request, { signal: this.#life })).revision;
  }

  async #send(
    owner: string,
    request: Uint8Array,
    { signal, timeoutMs = writeTimeoutMs }: WaitOptions,
  ): Promise<Uint8Array> {
    if (this.#queued.length >= maxQueued) throw new CatalogNoReplicaError(`${maxQueued} requests wait for a replica`);
    if (this.#sent < maxSent) this.#sent++;
    else await new Promise<void>((resolve) => void this.#queued.push(resolve));
    try {
      this.#life.throwIfAborted();
      const call = { verb: "space", parameters: [owner, request, timeoutMs], isWrite: isSpaceWrite(request) };
      return bytesOf(await this.#pool.ask({ ...call, signal, timeoutMs: timeoutMs + transitMs }));
    } catch (error) {
      // An older release does not know the verb.
      throw isFabricError(error, "CATALOG_PROTOCOL") ? new SpacesUnsupportedError({ cause: error }) : error;
    } finally {
      const next = this.#queued.shift();
      if (next === undefined) this.#sent--;
      else next();
    }
  }
}
