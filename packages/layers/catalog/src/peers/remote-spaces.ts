import type { WaitOptions } from "@revoada/fabric";
import { isSpaceWrite } from "@revoada/fabric/internal";
import { CatalogNoReplicaError } from "../errors.ts";
import { bytesOf } from "./messages.ts";
import type { CatalogPool } from "./replica-pool.ts";
import { transitMs, writeTimeoutMs } from "./timeouts.ts";

/** A connection carries a limited number of requests, and the node's own calls need their share. */
const maxSent = 256;
const maxQueued = 16_384;

/** Forwards the requests of key spaces to a replica. */
export class RemoteSpaces {
  readonly #pool: CatalogPool;
  readonly #life: AbortSignal;
  readonly #queued: (() => void)[] = [];
  #sent = 0;

  constructor(pool: CatalogPool, life: AbortSignal) {
    this.#pool = pool;
    this.#life = life;
  }

  async ask(
    owner: string,
    request: Uint8Array,
    { signal, timeoutMs = writeTimeoutMs }: WaitOptions = {},
  ): Promise<Uint8Array> {
    if (this.#queued.length >= maxQueued) throw new CatalogNoReplicaError(`${maxQueued} requests wait for a replica`);
    if (this.#sent < maxSent) this.#sent++;
    else await new Promise<void>((resolve) => void this.#queued.push(resolve));
    try {
      this.#life.throwIfAborted();
      const call = { verb: "space", parameters: [owner, request, timeoutMs], isWrite: isSpaceWrite(request) };
      return bytesOf(await this.#pool.ask({ ...call, signal, timeoutMs: timeoutMs + transitMs }));
    } finally {
      const next = this.#queued.shift();
      if (next === undefined) this.#sent--;
      else next();
    }
  }
}
