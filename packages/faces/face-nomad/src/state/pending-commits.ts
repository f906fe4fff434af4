import { Mutex } from "@revoada/utils";
import type { Burst, BurstLimit } from "@revoada/workload/internal/controller";
import { observedState, scopesOf, type State } from "./state.ts";
import { schemas, type TableName } from "./tables.ts";
import type { Operation } from "./transaction.ts";

const maxPending = 32;

interface Pending {
  readonly reads: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
  readonly done: Promise<void>;
  readonly burst: Burst | undefined;
}

/** A transaction that may be sent. Dispose of it once its writes are visible, or have failed. */
export interface Admission<Draft> extends Disposable {
  readonly draft: Draft;
}

const staleRead = new Error("a pending commit changes these rows");

/**
 * Lets independent transactions commit at the same time. One that reads what a pending one writes, or writes what it read, waits for that one. The
 * outcome is that of running them one at a time: two placements never count on the same free capacity.
 */
export class PendingCommits {
  readonly #state: State;
  readonly #limit: BurstLimit | undefined;
  readonly #pending = new Set<Pending>();
  readonly #mutex = new Mutex();

  constructor(state: State, limit?: BurstLimit) {
    this.#limit = limit;
    this.#state = state;
  }

  /** Calls `plan` until it conflicts with no pending commit. Admits in the order of the calls, so a transaction that reads much cannot starve. */
  admit<Draft extends { readonly operations: readonly Operation[] }>(
    plan: (state: State) => Draft,
  ): Promise<Admission<Draft>> {
    return this.#mutex.run(async () => {
      if (this.#pending.size >= maxPending) await this.#pending.values().next().value?.done;
      for (let burst: Burst | undefined; ;) {
        const outcome = this.#attempt(plan, burst);
        if ("draft" in outcome) return outcome;
        await outcome.done;
        burst = await this.#limit?.extend(outcome.burst);
      }
    });
  }

  /** Returns the admission, or the commit to wait for. */
  #attempt<Draft extends { readonly operations: readonly Operation[] }>(
    plan: (state: State) => Draft,
    burst: Burst | undefined,
  ): Admission<Draft> | Pending {
    const pending = [...this.#pending];
    const reads = new Set<string>();
    let writer: Pending | undefined;
    const state = observedState(this.#state, (scope) => {
      if (!reads.has(scope)) writer ??= pending.find(({ writes }) => writes.has(scope));
      reads.add(scope);
      if (writer !== undefined) throw staleRead;
    });
    try {
      const draft = plan(state);
      const writes = new Set(draft.operations.flatMap((operation) => this.#changedScopes(operation)));
      const conflict = writer ?? pending.find((other) => !other.reads.isDisjointFrom(writes));
      return conflict ?? { draft, [Symbol.dispose]: this.#add({ reads, writes, burst }) };
    } catch (error) {
      if (writer === undefined) throw error;
      return writer;
    }
  }

  #changedScopes<Name extends TableName>({ type, table, row }: Operation<Name>): readonly string[] {
    if (type === "check") return [];
    const previous = this.#state.get(table, schemas[table].key(row));
    return [...scopesOf(table, row), ...(previous === undefined ? [] : scopesOf(table, previous))];
  }

  #add(fields: Omit<Pending, "done">): () => void {
    const { promise: done, resolve } = Promise.withResolvers<void>();
    const commit = { ...fields, done };
    if (commit.writes.size > 0) this.#pending.add(commit);
    return () => {
      this.#pending.delete(commit);
      resolve();
    };
  }
}
