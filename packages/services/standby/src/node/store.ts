import { KeyedMutex } from "@revoada/utils";
import type { VolumeRecord } from "../core/record.ts";
import type { PoolState } from "../core/report.ts";
import type { Pool, PoolContents } from "./pool.ts";

/** A transfer of a point. */
interface Use {
  readonly names: readonly (string | undefined)[];
  readonly sends: string | undefined;
  readonly abort: AbortController;
}

/** An opened pool, with what it holds in memory so that a report never waits for the disk. */
export class Store {
  readonly pool: Pool;
  readonly #mutex = new KeyedMutex();
  readonly #uses = new Set<Use>();
  #contents: PoolContents;

  constructor(pool: Pool, contents: PoolContents) {
    this.pool = pool;
    this.#contents = contents;
  }

  get contents(): PoolContents {
    return this.#contents;
  }

  get state(): PoolState {
    return this.#contents.state;
  }

  /** Runs work that changes the pool, one at a time. */
  exclusively<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#mutex.run("", work);
  }

  async reread(): Promise<void> {
    const read = await this.pool.read();
    const { damage, verified } = this.state;
    this.#contents = { ...read, state: { ...read.state, damage, verified } };
  }

  /** Like `update`, but the change is reported even if a damaged pool cannot save it. */
  async note(change: Pick<PoolState, "damage" | "verified">): Promise<void> {
    this.#contents = { ...this.#contents, state: { ...this.state, ...change } };
    await this.update({});
  }

  async update(change: Partial<PoolState>): Promise<void> {
    const state = { ...this.state, ...change };
    await this.pool.write(state);
    this.#contents = { ...this.#contents, state };
  }

  /** Keeps snapshots, also unfinished ones, until the disposal or until the signal aborts. */
  use(names: Use["names"], { sends }: { readonly sends?: string } = {}): Disposable & { readonly signal: AbortSignal } {
    const use = { names, sends, abort: new AbortController() };
    this.#uses.add(use);
    return { signal: use.abort.signal, [Symbol.dispose]: () => void this.#uses.delete(use) };
  }

  /** See `Pool.send`. */
  isSending(snapshot: string): boolean {
    return this.#uses.values().some(({ sends }) => sends === snapshot);
  }

  /** Ends the uses of a snapshot that must go, or those of all. */
  interrupt(snapshot: string | undefined, reason: Error): void {
    for (const { names, abort } of this.#uses)
      if (snapshot === undefined || names.includes(snapshot)) abort.abort(reason);
  }

  /** Deletes all other snapshots and views that are not in use. `views` may name an unfinished snapshot too. The pool may be too full to write the state first; `read` leaves out what is gone. */
  async keepOnly(names: readonly (string | undefined)[], views: readonly string[] = []): Promise<void> {
    const used = this.#used();
    const snapshots = this.state.snapshots.filter((name) => names.includes(name) || used.includes(name));
    const state = { ...this.state, snapshots };
    this.#contents = { ...this.#contents, state };
    await this.pool.prune([...snapshots, ...used, ...views]);
  }

  /** Ends live files that are no longer the volume. Deletes them only if the volume went on with all their writes. True if it set them aside. */
  async endLive(record: VolumeRecord, node: string): Promise<boolean> {
    const { live } = this.#contents;
    if (live === undefined) return false;
    const { newest, snapshots } = this.state;
    const fork = record.forks.find((one) => one.node === node)?.snapshot;
    const isHandedOver = fork !== undefined && fork === newest && snapshots.includes(fork);
    const hasOwnWrites = !isHandedOver || (await this.pool.hasChanged(live, fork));
    await (hasOwnWrites ? this.pool.setAside(live) : this.pool.deleteLive(live));
    await this.reread();
    return hasOwnWrites;
  }

  #used(): readonly string[] {
    const uses = [...this.#uses].filter(({ abort }) => !abort.signal.aborted);
    return uses.flatMap(({ names }) => names).filter((name) => name !== undefined);
  }
}
