import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf } from "@revoada/utils";
import { growthFor, maxPoolBytesFor, mebibyte, needsBalance, type Space } from "../core/space.ts";
import type { RoleContext } from "./role.ts";

const balanceEveryMs = 60_000;

/** Enlarges a pool beyond the size that its claim gives it, and remembers why it could not. */
export class PoolGrowth {
  readonly #context: RoleContext;
  #obstacle: string | undefined;
  #loggedAtBytes: number | undefined;
  #balancedMs = Number.NEGATIVE_INFINITY;

  constructor(context: RoleContext) {
    this.#context = context;
  }

  /** Why the pool lacks the room that was last asked for. */
  get obstacle(): string | undefined {
    return this.#obstacle;
  }

  /** An error that says `fault`, and why the pool has not grown. */
  explain(fault: string): VolumeError {
    const cause = this.#obstacle === undefined ? "" : `, and cannot grow: ${this.#obstacle}`;
    return new VolumeError("VOLUME_COPY_FAILED", fault + cause);
  }

  /** Tries to have `wantedBytes` free. A pool does not grow for files that exceed their claim. */
  async ensureFree(space: Space, wantedBytes: number, fileBytes = 0): Promise<void> {
    const { node, record } = this.#context;
    const { id, sizeBytes } = record();
    try {
      const growthBytes = growthFor(space, sizeBytes, wantedBytes);
      if (growthBytes > 0) await this.#grow(space, growthBytes, fileBytes);
      this.#obstacle = undefined;
    } catch (error) {
      this.#obstacle = messageOf(error);
      if (this.#loggedAtBytes !== space.capacityBytes) node.logger.warn("a pool cannot grow", { volume: id, error });
      this.#loggedAtBytes = space.capacityBytes;
      if (needsBalance(space, sizeBytes)) await this.#balance();
    }
  }

  async #balance(): Promise<void> {
    const { node, record, store } = this.#context;
    if (node.clock.monotonicMs() < this.#balancedMs + balanceEveryMs) return;
    await store.pool.balance().catch((error: unknown) => {
      node.logger.warn("cannot free room for the metadata of a pool", { volume: record().id, error });
    });
    this.#balancedMs = node.clock.monotonicMs();
  }

  async #grow({ capacityBytes }: Space, growthBytes: number, fileBytes: number): Promise<void> {
    const { node, record, store } = this.#context;
    const { id, sizeBytes } = record();
    if (fileBytes > sizeBytes)
      throw new VolumeError("VOLUME_REFUSED", "the files exceed the claim. Raise its request, or delete some");
    const maxBytes = maxPoolBytesFor(sizeBytes, store.contents.setAside.length);
    if (capacityBytes >= maxBytes)
      throw new VolumeError("VOLUME_REFUSED", "it has the largest size for this claim. Raise the claim's request");
    const poolBytes = mebibyte * Math.ceil(Math.min(capacityBytes + growthBytes, maxBytes) / mebibyte);
    await store.pool.enlarge(poolBytes);
    node.logger.info("enlarged a pool", { volume: id, poolBytes });
  }
}
