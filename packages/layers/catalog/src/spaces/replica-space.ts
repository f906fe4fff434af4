import type { Clock, MachineStore } from "@revoada/fabric";
import { Notifier } from "@revoada/utils";
import type { CatalogState } from "../core/records.ts";
import { TreeSpace } from "../core/space-trees/tree-space.ts";
import { SpaceLayout } from "../core/spaces/layout.ts";
import { StoredSpace } from "../migrations/first-key-space/stored-space.ts";
import { inTurns } from "../in-turns.ts";

interface ReplicaSpaceOptions {
  readonly store: MachineStore;
  readonly clock: Clock;
  /** Another object after each commit. */
  readonly state: () => CatalogState;
  /** Aborts when the catalog is closed. */
  readonly signal: AbortSignal;
}

/** One space in this replica's store, in whichever format it has now. */
export class ReplicaSpace {
  readonly #options: ReplicaSpaceOptions;
  readonly #layout: SpaceLayout;
  readonly #changed = new Notifier();
  #newest: { readonly stored: StoredSpace; readonly trees: TreeSpace | undefined } | undefined;

  constructor(options: ReplicaSpaceOptions, owner: string) {
    this.#options = options;
    this.#layout = new SpaceLayout(owner);
  }

  /** Valid until the next commit. It has the counters and leases, and in the first format the keys. */
  stored(): StoredSpace {
    return this.#read().stored;
  }

  /** Valid until the next commit. Undefined in the first format. */
  trees(): TreeSpace | undefined {
    return this.#read().trees;
  }

  /** Runs a long read of the present state. */
  async inTurns<T>(
    read: (stored: StoredSpace, trees: TreeSpace | undefined) => Generator<void, T, undefined>,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const { store, state, clock } = this.#options;
    const view = store.view();
    try {
      const stored = new StoredSpace(view, state(), this.#layout);
      return await inTurns(read(stored, TreeSpace.of(stored)), clock, signal);
    } finally {
      view.dispose();
    }
  }

  /** Call after each command for the space, and after the state was replaced. */
  changed(): void {
    this.#changed.notify();
  }

  /** Resolves with true once `condition` holds, or with false after `timeoutMs`. */
  async until(condition: () => boolean, timeoutMs: number, signal: AbortSignal): Promise<boolean> {
    const late = new AbortController();
    const cancel = this.#options.clock.schedule(Math.max(0, timeoutMs), () => late.abort());
    try {
      await this.#changed.until(condition, AbortSignal.any([signal, late.signal]));
      return true;
    } catch (error) {
      if (late.signal.aborted) return false;
      throw error;
    } finally {
      cancel();
    }
  }

  #read(): { readonly stored: StoredSpace; readonly trees: TreeSpace | undefined } {
    this.#options.signal.throwIfAborted();
    const state = this.#options.state();
    if (this.#newest?.stored.state === state) return this.#newest;
    const stored = new StoredSpace(this.#options.store, state, this.#layout);
    this.#newest = { stored, trees: TreeSpace.of(stored) };
    return this.#newest;
  }
}
