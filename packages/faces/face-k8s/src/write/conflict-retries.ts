import type { Clock } from "@revoada/fabric";
import { conflict, isRefusal } from "../api/status.ts";
import { resourceName } from "../kinds/kind.ts";
import type { Found, Store } from "../store/store.ts";
import type { WriteTarget } from "./target.ts";
import { Turns } from "./turns.ts";

/** Resolves with false if the object that an attempt was given is a stale copy. */
export type IsCurrent = () => Promise<boolean>;

/** A compare-and-swap of one object. Resolves with undefined to be repeated. It must ask `isCurrent` before it succeeds without a write. */
type Attempt<Result> = (found: Found | undefined, isCurrent: IsCurrent) => Promise<Result | undefined>;

export const maxAttempts = 64;

/** Repeats the write of an object until no other write gets in between. */
export class ConflictRetries {
  readonly #store: Store;
  /** After a lost race, this server's writers of the object take turns instead of starving each other. */
  readonly #contended: Turns;

  constructor(store: Store, clock: Clock) {
    this.#contended = new Turns(clock);
    this.#store = store;
  }

  async run<Result>(target: WriteTarget, attempt: Attempt<Result>): Promise<Result> {
    const key = `${target.kind.group}/${target.kind.kind}/${target.namespace}/${target.name}`;
    const first = (): Promise<Result | undefined> => this.#tryLocalCopy(target, attempt);
    const retry = (): Promise<Result> => this.#retry(target, attempt);
    if (this.#contended.isBusy(key)) return this.#contended.run(key, async () => (await first()) ?? retry());
    return (await first()) ?? this.#contended.run(key, retry);
  }

  /** Saves a round trip, because the compare of a write detects a stale copy. A refusal writes nothing, so a linearizable read must confirm it. */
  async #tryLocalCopy<Result>(target: WriteTarget, attempt: Attempt<Result>): Promise<Result | undefined> {
    const { kind, namespace, name, signal } = target;
    const found = await this.#store.get(kind, namespace, name, { freshness: "any", signal });
    const isCurrent = async (): Promise<boolean> =>
      (await this.#store.stored(kind, namespace, name, { signal }))?.revision === found?.revision;
    try {
      return await attempt(found, isCurrent);
    } catch (error) {
      if (!isRefusal(error) || (await isCurrent())) throw error;
      return undefined;
    }
  }

  async #retry<Result>({ kind, namespace, name, signal }: WriteTarget, attempt: Attempt<Result>): Promise<Result> {
    for (let count = 1; count < maxAttempts; count += 1) {
      const result = await attempt(await this.#store.get(kind, namespace, name, { signal }), async () => true);
      if (result !== undefined) return result;
    }
    throw conflict(resourceName(kind), name);
  }
}
