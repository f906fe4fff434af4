import { type Clock, isFabricError, type KeySpace } from "@revoada/fabric";
import { setBounded } from "@revoada/fabric/util";
import type { Caller } from "../core/caller.ts";
import { allKeys, oneKey } from "../core/key-range.ts";
import { errors } from "../core/status.ts";

/** A lease may have thousands of keys, which a run of puts should not read each time. */
const [verdictMs, maxVerdicts] = [1_000, 256];

/** Keeps a user with a prefix from the leases of others. By renewing one, it could keep a dead leader's key; by adding a key, block its revocation. */
export class LeaseRights {
  readonly #space: KeySpace;
  readonly #clock: Clock;
  readonly #ownUntilMs = new WeakMap<Caller, Map<bigint, number>>();

  constructor(space: KeySpace, clock: Clock) {
    this.#space = space;
    this.#clock = clock;
  }

  /** Rejects if the lease has keys, and the caller may write none of them. A missing lease is left to the call itself. */
  async requireUse(caller: Caller, id: bigint): Promise<void> {
    if (id === 0n || caller.may("write", allKeys)) return;
    const own = this.#ownUntilMs.get(caller) ?? new Map<bigint, number>();
    if ((own.get(id) ?? -Infinity) > this.#clock.monotonicMs()) return;
    this.#ownUntilMs.set(caller, own);
    const keys = await this.#space.leaseKeys(id).catch((error: unknown) => {
      if (isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) return [];
      throw error;
    });
    if (keys.length === 0) return;
    if (!keys.some((key) => caller.may("write", oneKey(key)))) throw errors.denied;
    setBounded(own, id, this.#clock.monotonicMs() + verdictMs, maxVerdicts);
  }
}
