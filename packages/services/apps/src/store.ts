/** The apps' histories and mutes, and what is known of the public addresses, in private keys of the catalog. */
import { isDeepStrictEqual } from "node:util";
import type { AppChange, CatalogOperation, PrivateCatalog, ReadOptions } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import type { EntranceRecord } from "./ask/entrance-log.ts";
import { serviceName } from "./host.ts";
import type { Identity } from "./survey/survey.ts";

const maxOperations = 32;

export interface AppRecord extends Identity {
  readonly changes: readonly AppChange[];
  /** When its last object was deleted. */
  readonly goneMs?: number | undefined;
}

export interface Mute {
  readonly untilMs?: number | undefined;
}

function put(key: string, value: object): CatalogOperation {
  return { type: "put", key: Buffer.from(key), value: Buffer.from(JSON.stringify({ version: 1, ...value })) };
}

function remove(key: string): CatalogOperation {
  return { type: "delete", key: Buffer.from(key) };
}

export class Store {
  readonly #keys: PrivateCatalog;

  constructor(catalog: PrivateCatalog) {
    this.#keys = privateCatalog(catalog, serviceName);
  }

  /** By the apps' ids. */
  records(options: ReadOptions): Promise<ReadonlyMap<string, AppRecord>> {
    return this.#read("app", options);
  }

  /** By the apps' ids. Some may have ended. */
  mutes(options: ReadOptions): Promise<ReadonlyMap<string, Mute>> {
    return this.#read("mute", options);
  }

  /** By address. */
  async entrances(options: ReadOptions): Promise<ReadonlyMap<string, EntranceRecord>> {
    const stored = await this.#read<EntranceRecord>("entrance", options);
    return new Map([...stored].map(([address, { reachers, closedPorts }]) => [address, { reachers, closedPorts }]));
  }

  async save(records: readonly AppRecord[], removed: readonly string[], signal: AbortSignal): Promise<void> {
    const puts = records.map((record) => put(`app/${record.id}`, record));
    await this.#write([...puts, ...removed.map((id) => remove(`app/${id}`))], signal);
  }

  /** Writes only the differences. */
  async replaceEntrances(records: ReadonlyMap<string, EntranceRecord>, signal: AbortSignal): Promise<void> {
    const stored = await this.entrances({ signal });
    const operations = [...new Set([...stored.keys(), ...records.keys()])].flatMap((address) => {
      const record = records.get(address);
      if (isDeepStrictEqual(record, stored.get(address))) return [];
      return record === undefined ? remove(`entrance/${address}`) : put(`entrance/${address}`, record);
    });
    await this.#write(operations, signal);
  }

  /** Undefined ends the mute. */
  async setMute(id: string, mute: Mute | undefined, signal: AbortSignal): Promise<void> {
    const key = `mute/${id}`;
    await this.#write([mute === undefined ? remove(key) : put(key, mute)], signal);
  }

  async #write(operations: readonly CatalogOperation[], signal: AbortSignal): Promise<void> {
    for (let first = 0; first < operations.length; first += maxOperations)
      await this.#keys.txn({ compare: [], then: operations.slice(first, first + maxOperations), else: [] }, { signal });
  }

  async #read<Value>(folder: string, options: ReadOptions): Promise<ReadonlyMap<string, Value>> {
    const range = { start: Buffer.from(`${folder}/`), end: Buffer.from(`${folder}0`) };
    const { entries } = await this.#keys.range(range, options);
    return new Map(
      entries.map(({ key, value }) => [
        Buffer.from(key)
          .toString()
          .slice(folder.length + 1),
        JSON.parse(Buffer.from(value).toString()) as Value,
      ]),
    );
  }
}
