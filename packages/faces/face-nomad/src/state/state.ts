import { findGroup } from "../job/spec.ts";
import type { TaskGroup } from "../job/types.ts";
import type { Allocation } from "./records.ts";
import { type IndexName, type Rows, schemas, type TableName } from "./tables.ts";

/** Read access to the tables. Lists are in no particular order. */
export interface State {
  get<Name extends TableName>(table: Name, key: string): Rows[Name] | undefined;
  all<Name extends TableName>(table: Name): readonly Rows[Name][];
  by<Name extends TableName>(table: Name, index: IndexName, value: string): readonly Rows[Name][];
}

/** The group as the allocation's own version of the job has it. */
export function groupOf(state: State, allocation: Allocation): TaskGroup | undefined {
  return findGroup(state.get("versions", allocation.versionId), allocation.TaskGroup);
}

// A scope is a set of rows that a query can read and wait for: a table, one row, or the rows with one value of an index.
export function rowScope(table: TableName, key: string): string {
  return `${table} key ${key}`;
}

function indexScope(table: TableName, index: string, value: string): string {
  return `${table} ${index} ${value}`;
}

/** The scopes that contain a row. */
export function scopesOf<Name extends TableName>(table: Name, row: Rows[Name]): readonly string[] {
  const scopes = [table, rowScope(table, schemas[table].key(row))];
  for (const [index, value] of Object.entries(schemas[table].indexes(row)))
    if (value !== undefined) scopes.push(indexScope(table, index, value));
  return scopes;
}

/** A view that calls `onRead` before each read. */
export function observedState(state: State, onRead: (scope: string, table: TableName) => void): State {
  const read = (scope: string, table: TableName): State => {
    onRead(scope, table);
    return state;
  };
  return {
    get: (table, key) => read(rowScope(table, key), table).get(table, key),
    all: (table) => read(table, table).all(table),
    by: (table, index, value) => read(indexScope(table, index, value), table).by(table, index, value),
  };
}

/** Tables in memory. */
export class MemoryState implements State {
  readonly #scopes = new Map<string, Map<string, unknown>>();

  get<Name extends TableName>(table: Name, key: string): Rows[Name] | undefined {
    return this.#scopes.get(table)?.get(key) as Rows[Name] | undefined;
  }

  all<Name extends TableName>(table: Name): readonly Rows[Name][] {
    return [...(this.#scopes.get(table)?.values() ?? [])] as Rows[Name][];
  }

  by<Name extends TableName>(table: Name, index: IndexName, value: string): readonly Rows[Name][] {
    return [...(this.#scopes.get(indexScope(table, index, value))?.values() ?? [])] as Rows[Name][];
  }

  isEmpty(scope: string): boolean {
    return !this.#scopes.has(scope);
  }

  /** Replaces or deletes a row, and returns the scopes that changed. */
  set<Name extends TableName>(table: Name, key: string, row: Rows[Name] | undefined): readonly string[] {
    const previous = this.get(table, key);
    const entered = row === undefined ? [] : scopesOf(table, row);
    const left = previous === undefined ? [] : scopesOf(table, previous).filter((scope) => !entered.includes(scope));
    for (const scope of entered) this.#scopes.set(scope, (this.#scopes.get(scope) ?? new Map()).set(key, row));
    for (const scope of left) {
      const rows = this.#scopes.get(scope);
      rows?.delete(key);
      if (rows?.size === 0) this.#scopes.delete(scope);
    }
    return [...entered, ...left];
  }
}
