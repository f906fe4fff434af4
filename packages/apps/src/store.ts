/** The apps' histories and mutes, in private keys of the catalog. */
import type { AppChange, CatalogOperation, PrivateCatalog, ReadOptions } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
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

  async save(records: readonly AppRecord[], removed: readonly string[], signal: AbortSignal): Promise<void> {
    const operations: CatalogOperation[] = [
      ...records.map((record) => put(`app/${record.id}`, record)),
      ...removed.map((id) => ({ type: "delete", key: Buffer.from(`app/${id}`) }) as const),
    ];
    for (let first = 0; first < operations.length; first += maxOperations)
      await this.#keys.txn({ compare: [], then: operations.slice(first, first + maxOperations), else: [] }, { signal });
  }

  /** Undefined ends the mute. */
  async setMute(id: string, mute: Mute | undefined, signal: AbortSignal): Promise<void> {
    const key = `mute/${id}`;
    const operation = mute === undefined ? ({ type: "delete", key: Buffer.from(key) } as const) : put(key, mute);
    await this.#keys.txn({ compare: [], then: [operation], else: [] }, { signal });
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
