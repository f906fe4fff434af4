import type { Clock, KeySpace, SpaceReadOptions } from "@revoada/fabric";
import { setBounded, unlessCode } from "@revoada/utils";
import type { Caller } from "../core/caller.ts";
import { allKeys, oneKey } from "../core/key-range.ts";
import { errors } from "../core/status.ts";

/** A lease may have thousands of keys, which a run of puts should not read each time. */
const verdictMs = 1_000;
const maxVerdicts = 256;

/** Keeps a user with a prefix from the leases of others. By renewing one, it could keep a dead leader's key; by adding a key, block its revocation. */
export class LeaseRights {
  readonly #space: KeySpace;
  readonly #clock: Clock;
  readonly #ownUntilMs = new WeakMap<Caller, Map<bigint, number>>();

  constructor(space: KeySpace, clock: Clock) {
    this.#space = space;
    this.#clock = clock;
  }

  /** Does not wait for a lagging replica that shows a key of the caller. If it shows none, the keys of another user may still be on their way. */
  async requireRenewal(caller: Caller, id: bigint): Promise<void> {
    if (this.#isAllowed(caller, id)) return;
    if (!ownsAny(caller, await this.#keysOf(id, { consistency: "stale" }))) await this.requireUse(caller, id);
  }

  /** Rejects if the lease has keys, and the caller may write none of them. A missing lease is left to the call itself. */
  async requireUse(caller: Caller, id: bigint): Promise<void> {
    if (this.#isAllowed(caller, id)) return;
    const keys = await this.#keysOf(id);
    if (keys.length === 0) return;
    if (!ownsAny(caller, keys)) throw errors.denied;
    const own = this.#ownUntilMs.getOrInsert(caller, new Map());
    setBounded(own, id, this.#clock.monotonicMs() + verdictMs, maxVerdicts);
  }

  #isAllowed(caller: Caller, id: bigint): boolean {
    if (id === 0n || caller.may("write", allKeys)) return true;
    return (this.#ownUntilMs.get(caller)?.get(id) ?? -Infinity) > this.#clock.monotonicMs();
  }

  async #keysOf(id: bigint, read?: SpaceReadOptions): Promise<readonly Uint8Array[]> {
    return (await this.#space.leaseKeys(id, read).catch(unlessCode("CATALOG_LEASE_NOT_FOUND"))) ?? [];
  }
}

function ownsAny(caller: Caller, keys: readonly Uint8Array[]): boolean {
  return keys.some((key) => caller.may("write", oneKey(key)));
}
