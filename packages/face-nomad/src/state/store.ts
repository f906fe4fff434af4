import type { ObjectCatalog, ObjectTransaction, ObjectWrite, Random, Revision } from "@revoada/fabric";
import { sleep, type TaskContext } from "@revoada/workload";
import { fail } from "../errors.ts";
import { apiVersion } from "../names.ts";
import { deriveJobRows } from "./derive.ts";
import { Mirror } from "./mirror.ts";
import { lastCommitRef, storedForm } from "./tables.ts";
import type { TableName } from "./tables.ts";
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
  #lastUpdate: Promise<unknown> = Promise.resolve();

  constructor(context: StoreContext, tables: readonly TableName[]) {
    super(context, tables);
    this.#context = context;
  }

  /** Resolves once every transaction that was committed before the call, on any node, is visible. */
  async catchUp(): Promise<void> {
    const last = await this.#context.objects.get(lastCommitRef, { consistency: "linearizable" });
    await this.synced(last?.revision);
  }

  /** Starts a transaction that is never committed. */
  draft(): Transaction {
    const { clock, random } = this.#context;
    return new Transaction(this.state, { nowMs: clock.wallMs(), revision: this.revision, random });
  }

  /**
   * Runs `change` and commits its writes, again after a conflict. Resolves once they are visible.
   *
   * Updates of one store run one at a time, so that two placements never count on the same free capacity.
   */
  update<Result>(eventType: string, change: (tx: Transaction) => Result): Promise<Committed<Result>> {
    const update = this.#lastUpdate.then(() => this.#commit(eventType, change));
    this.#lastUpdate = update.catch(() => undefined);
    return update;
  }

  async #commit<Result>(eventType: string, change: (tx: Transaction) => Result): Promise<Committed<Result>> {
    const { objects, signal, random } = this.#context;
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      signal.throwIfAborted();
      const tx = this.draft();
      tx.eventType = eventType;
      const result = change(tx);
      if (tx.writeCount === 0) return { result, index: tx.revision };
      deriveJobRows(tx);
      const { succeeded, revision } = await objects.write(this.#encode(tx), { signal });
      if (succeeded) {
        await this.synced(revision);
        return { result, index: revision };
      }
      await sleep(random.float() * attempt * 10, this.#context);
      await this.catchUp();
    }
    return fail(500, `the write conflicted with other writes ${maxAttempts} times`);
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
