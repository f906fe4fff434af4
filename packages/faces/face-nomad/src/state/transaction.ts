import { isDeepStrictEqual } from "node:util";
import type { Random } from "@revoada/fabric";
import { uuidOf } from "@revoada/workload/internal/controller";
import { toNs } from "../time.ts";
import { MemoryState, rowScope, type State } from "./state.ts";
import { type IndexName, type Rows, schemas, type TableName } from "./tables.ts";

/** What a transaction does with one row. `check` requires that the row is unchanged, as the other two also do. */
export interface Operation<Name extends TableName = TableName> {
  readonly type: "put" | "delete" | "check";
  readonly table: Name;
  readonly row: Rows[Name];
}

/** Leaves room for the rows derived from these below the catalog's limit of 1,024 operations. */
const defaultMaxWrites = 150;

/** Changes on top of a state. Reads see them; nothing is stored until the store commits. */
export class Transaction implements State {
  readonly nowMs: number;
  readonly nowNs: number;
  /** The revision of the state below. */
  readonly revision: number;
  readonly random: Random;
  /** The type under which the event stream reports the changes. */
  eventType = "";
  /** When the controller must look again if nothing changes before. */
  wakeMs: number = Infinity;
  maxWrites: number = defaultMaxWrites;
  readonly #base: State;
  readonly #written = new MemoryState();
  readonly #writes = new Map<string, Operation>();
  /** The rows of the base that were replaced or deleted. */
  readonly #shadowed = new Set<unknown>();
  readonly #checks = new Map<string, Operation>();

  constructor(base: State, moment: { readonly nowMs: number; readonly revision: number; readonly random: Random }) {
    this.#base = base;
    this.nowMs = moment.nowMs;
    this.nowNs = toNs(moment.nowMs);
    this.revision = moment.revision;
    this.random = moment.random;
  }

  get writeCount(): number {
    return this.#writes.size;
  }

  /** True once loops should leave their remaining work to the next transaction. */
  get isFull(): boolean {
    return this.writeCount >= this.maxWrites;
  }

  operations(): readonly Operation[] {
    return [...new Map([...this.#checks, ...this.#writes]).values()];
  }

  get<Name extends TableName>(table: Name, key: string): Rows[Name] | undefined {
    const stored = this.#base.get(table, key);
    return stored === undefined || this.#shadowed.has(stored) ? this.#written.get(table, key) : stored;
  }

  all<Name extends TableName>(table: Name): readonly Rows[Name][] {
    return [...this.#unwritten(this.#base.all(table)), ...this.#written.all(table)];
  }

  by<Name extends TableName>(table: Name, index: IndexName, value: string): readonly Rows[Name][] {
    return [...this.#unwritten(this.#base.by(table, index, value)), ...this.#written.by(table, index, value)];
  }

  /** Writes a row unless it is unchanged. */
  put<Name extends TableName>(table: Name, row: Rows[Name]): Rows[Name] {
    const key = schemas[table].key(row);
    if (isDeepStrictEqual(this.get(table, key), row)) return row;
    const stamped = "ModifyTime" in row ? { ...row, ModifyTime: this.nowNs } : row;
    this.#shadowed.add(this.#base.get(table, key));
    this.#written.set(table, key, stamped);
    this.#writes.set(rowScope(table, key), { type: "put", table, row: stamped });
    return stamped;
  }

  /** Changes some fields of the latest version of a row. */
  patch<Name extends TableName>(table: Name, row: Rows[Name], fields: Partial<Rows[Name]>): Rows[Name] {
    return this.put(table, { ...(this.get(table, schemas[table].key(row)) ?? row), ...fields });
  }

  delete(table: TableName, key: string): void {
    const row = this.get(table, key);
    if (row === undefined) return;
    this.#shadowed.add(row);
    this.#written.set(table, key, undefined);
    this.#writes.set(rowScope(table, key), { type: "delete", table, row });
  }

  /** Reads a row, and makes the commit conditional on it if it exists. */
  pin<Name extends TableName>(table: Name, key: string): Rows[Name] | undefined {
    const row = this.get(table, key);
    if (row !== undefined) this.#checks.set(rowScope(table, key), { type: "check", table, row });
    return row;
  }

  /** True if `atMs` has come. Otherwise asks the controller to look again then. */
  isDue(atMs: number): boolean {
    if (atMs > this.nowMs) this.wakeMs = Math.min(this.wakeMs, atMs);
    return atMs <= this.nowMs;
  }

  uuid(): string {
    return uuidOf(this.random.bytes(16));
  }

  #unwritten<Row>(rows: readonly Row[]): readonly Row[] {
    return rows.filter((row) => !this.#shadowed.has(row));
  }
}
