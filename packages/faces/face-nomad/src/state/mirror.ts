import type { CatalogObject, ObjectChange, ResourceRef } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { changedRef, Informer, type InformerContext } from "@revoada/workload/controller";
import { refText } from "@revoada/workload/internal/objects";
import { pick } from "../decode.ts";
import { decodeRow } from "./row-shapes.ts";
import { MemoryState, observedState, rowScope, type State } from "./state.ts";
import { type Rows, schemas, type TableName, tableOf, type TableSchema } from "./tables.ts";

/** A row that was written, or its last version if it was deleted. */
export type RowChange = { [Name in TableName]: { readonly table: Name; readonly row: Rows[Name] } }[TableName];

/** A view of the state that remembers what was read through it. */
export interface Query extends State {
  readonly scopes: ReadonlySet<string>;
  /** The revision of the last change to anything that was read. */
  index(): number;
  /** True if something that was read has been written since. */
  isStale(): boolean;
}

/** Keeps tables in memory, current with the catalog, and wakes the queries that wait for them. */
export class Mirror {
  readonly #context: InformerContext;
  readonly #informer: Informer;
  readonly #state = new MemoryState();
  readonly #keys = new Map<string, string>();
  readonly #changedAt = new Map<string, number>();
  readonly #waiters = new Map<string, Set<() => void>>();
  readonly #listeners = new Set<(change: RowChange) => void>();
  /** Deletions up to the first list are unknown, so this is the lowest index that a list can report. */
  #listedAt: number | undefined;
  #onSkip = ({ ref }: CatalogObject, error: string): void =>
    this.#context.logger.warn("ignoring an object that cannot be decoded", { object: refText(ref), error });

  constructor(context: InformerContext, tables: readonly TableName[]) {
    this.#context = context;
    this.#informer = new Informer(
      context,
      tables.map((table) => ({ group: schemas[table].group, kind: schemas[table].kind })),
      (object) => this.#prepare(object, tables),
    );
    this.#informer.onChange((changes, revision) => {
      this.#listedAt ??= revision;
      const scopes = changes.flatMap((change) => {
        const table = tableOf(changedRef(change), tables);
        return table === undefined ? [] : this.#apply(table, change, revision);
      });
      const woken = revision === this.listedAt ? [...this.#waiters.keys()] : scopes;
      for (const scope of woken) for (const wake of this.#waiters.get(scope) ?? []) wake();
    });
  }

  get state(): State {
    return this.#state;
  }

  get revision(): number {
    return this.#informer.revision;
  }

  /** The revision of the last list, as after a start or a restore. */
  get listedAt(): number {
    return this.#informer.listedAt;
  }

  /** The revision of a mirrored object; 0 if it does not exist. */
  revisionOf(ref: ResourceRef): number {
    return this.#informer.get(ref)?.revision ?? 0;
  }

  /** Resolves after the first list, and once the write at `revision` is visible. */
  synced(revision = 0): Promise<void> {
    return this.#informer.synced(revision);
  }

  /** The stored object, also one that was skipped. */
  stored(ref: ResourceRef): CatalogObject | undefined {
    return this.#informer.get(ref);
  }

  /** Replaces the log line about a skipped object. */
  onSkip(listener: (object: CatalogObject, fault: string) => void): void {
    this.#onSkip = listener;
  }

  onChange(listener: (change: RowChange) => void): void {
    this.#listeners.add(listener);
  }

  query(): Query {
    const scopes = new Set<string>();
    let index = 1;
    const state = observedState(this.#state, (scope, table) => {
      scopes.add(scope);
      // An empty scope has no revision of its own. That of its table is at least as recent as its last deletion.
      index = Math.max(index, this.#changedAt.get(scope) ?? this.#changedAt.get(table) ?? this.#listedAt ?? 1);
    });
    return {
      ...state,
      scopes,
      index: () => index,
      isStale: () => scopes.values().some((scope) => (this.#changedAt.get(scope) ?? 0) > index),
    };
  }

  /** Resolves when something that the query read changes, when `signal` aborts, or after `timeoutMs`. */
  changed({ scopes }: Query, signal: AbortSignal, timeoutMs?: number): Promise<void> {
    if (signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel?.();
        signal.removeEventListener("abort", wake);
        for (const scope of scopes) {
          const waiters = this.#waiters.get(scope);
          waiters?.delete(wake);
          if (waiters?.size === 0) this.#waiters.delete(scope);
        }
        resolve();
      };
      const cancel = timeoutMs === undefined ? undefined : this.#context.clock.schedule(timeoutMs, wake);
      signal.addEventListener("abort", wake);
      for (const scope of scopes) this.#waiters.getOrInsert(scope, new Set()).add(wake);
    });
  }

  /** Decodes the rows of a list in time slices. `decodeRow` remembers them. */
  #prepare(object: CatalogObject, tables: readonly TableName[]): void {
    const table = tableOf(object.ref, tables);
    try {
      if (table !== undefined) decodeRow(table, object);
    } catch {
      // Reported when the object is applied.
    }
  }

  #apply(table: TableName, change: ObjectChange, revision: number): readonly string[] {
    const schema: TableSchema<Rows[TableName]> = schemas[table];
    const ref = refText(changedRef(change));
    try {
      const row = change.type === "put" ? decodeRow(table, change.object) : undefined;
      const key = row === undefined ? this.#keys.get(ref) : schema.key(row);
      if (key === undefined) return [];
      // Otherwise a record could replace another one, or leave its former key behind.
      const home = row !== undefined && schema.nameOf?.(key);
      if (typeof home === "string" && home !== changedRef(change).name)
        throw new Error(`the record belongs in ${home}`);
      const changed = { table, row: row ?? this.#state.get(table, key) } as RowChange;
      const scopes = this.#state.set(table, key, row);
      for (const scope of scopes) {
        if (scope !== table && this.#state.isEmpty(scope)) this.#changedAt.delete(scope);
        else this.#changedAt.set(scope, revision);
      }
      if (change.type === "delete") this.#keys.delete(ref);
      else {
        this.#keys.set(ref, key);
        this.#changedAt.set(rowScope(table, key), change.object.revision);
      }
      for (const listener of this.#listeners) listener(changed);
      return scopes;
    } catch (error) {
      if (change.type === "delete") return [];
      this.#onSkip(change.object, messageOf(error));
      return this.#apply(table, { type: "delete", ...pick(change.object, "ref", "revision") }, revision);
    }
  }
}
