import type { ObjectCatalog, ObjectTransaction, ObjectWrite, Random, Revision } from "@revoada/fabric";
import { sleep, type TaskContext } from "@revoada/utils";
import type { BurstLimit } from "@revoada/workload/internal/controller";
import { fail } from "../errors.ts";
import { apiVersion } from "../names.ts";
import { deriveJobRows } from "./derive.ts";
import { Mirror } from "./mirror.ts";
import { PendingCommits } from "./pending-commits.ts";
import type { State } from "./state.ts";
import { lastCommitRef, storedForm, type TableName } from "./tables.ts";
import { Transaction } from "./transaction.ts";

export interface StoreContext extends TaskContext {
  readonly objects: ObjectCatalog;
  readonly random: Random;
}

export interface Committed<Result> {
  readonly result: Result;
  /** The revision of the commit, or the current one if nothing changed. */
  readonly index: number;
}

const maxAttempts = 32;

/** A mirror that can be written to, with optimistic transactions. */
export class Store extends Mirror {
  readonly #context: StoreContext;
  readonly #pending: PendingCommits;

  constructor(context: StoreContext, tables: readonly TableName[], limit?: BurstLimit) {
    super(context, tables);
    this.#context = context;
    this.#pending = new PendingCommits(this.state, limit);
  }

  /** Resolves once every transaction that was committed before the call, on any node, is visible. */
  async catchUp(): Promise<void> {
    const last = await this.#context.objects.get(lastCommitRef, { consistency: "linearizable" });
    await this.synced(last?.revision);
  }

  /** Starts a transaction. Only `update` commits one. */
  draft(state: State = this.state): Transaction {
    const { clock, random } = this.#context;
    return new Transaction(state, { nowMs: clock.wallMs(), revision: this.revision, random });
  }

  /** Runs `change` and commits its writes, again after a conflict. Resolves once they are visible. The updates of one store are serializable. */
  async update<Result>(eventType: string, change: (tx: Transaction) => Result): Promise<Committed<Result>> {
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      const committed = await this.#attempt(eventType, change);
      if (committed !== undefined) return committed;
      await sleep(this.#context.random.float() * attempt * 10, this.#context);
    }
    return fail(500, `the write conflicted with other writes ${maxAttempts} times`);
  }

  /** Undefined if a row was changed by another store. */
  async #attempt<Result>(
    eventType: string,
    change: (tx: Transaction) => Result,
  ): Promise<Committed<Result> | undefined> {
    const { objects, signal } = this.#context;
    using admission = await this.#pending.admit((state) => {
      signal.throwIfAborted();
      const tx = this.draft(state);
      tx.eventType = eventType;
      const result = change(tx);
      if (tx.writeCount === 0) return { result, index: tx.revision, operations: [] };
      deriveJobRows(tx);
      // Encoded at once, because the expected revisions must be those of the rows that were read.
      return { result, index: tx.revision, operations: tx.operations(), write: this.#encode(tx) };
    });
    const { result, index, write } = admission.draft;
    if (write === undefined) return { result, index };
    const { succeeded, revision } = await objects.write(write, { signal });
    await (succeeded ? this.synced(revision) : this.catchUp());
    return succeeded ? { result, index: revision } : undefined;
  }

  #encode(tx: Transaction): ObjectTransaction {
    const operations = tx.operations().map(({ type, table, row }) => ({ type, ...storedForm(table, row) }));
    const writes = operations.flatMap(({ type, ref, value }): ObjectWrite[] =>
      type === "check" ? [] : [type === "put" ? { type, ref, value } : { type, ref }],
    );
    const { kind, name } = lastCommitRef;
    return {
      expect: operations.map(({ ref }) => ({ ref, revision: this.revisionOf(ref) as Revision })),
      writes: [
        ...writes,
        { type: "put", ref: lastCommitRef, value: { apiVersion, kind, metadata: { name }, eventType: tx.eventType } },
      ],
    };
  }
}
