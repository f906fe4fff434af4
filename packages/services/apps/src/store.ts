/** The apps' histories and mutes, and what is known of the public addresses, in private keys of the catalog. */
import { isDeepStrictEqual } from "node:util";
import type { AppChange, PrivateCatalog } from "@revoada/fabric";
import { defineRecord, type RecordOptions } from "@revoada/service-kit";
import { flatFormat, writeInBatches } from "@revoada/service-kit/internal";
import type { EntranceRecord } from "./ask/entrance-log.ts";
import { serviceName } from "./host.ts";
import type { Identity } from "./survey/survey.ts";

export interface AppRecord extends Identity {
  readonly changes: readonly AppChange[];
  /** When its last object was deleted. */
  readonly goneMs?: number | undefined;
}

export interface Mute {
  readonly untilMs?: number | undefined;
}

type ReadOptions = Pick<RecordOptions, "consistency"> & { readonly signal?: AbortSignal };

const common = { service: serviceName, format: flatFormat };

/** Only the leader writes these, and it compares up to 500 histories after each change, so they have no schema. */
const appRecords = defineRecord<AppRecord>({ ...common, key: "app" });

const muteRecords = defineRecord<Mute>({
  ...common,
  key: "mute",
  schema: (v) => v.object({ untilMs: v.optional(v.number()) }),
});

const entranceRecords = defineRecord<EntranceRecord>({
  ...common,
  key: "entrance",
  schema: (v) => v.object({ reachers: v.array(v.string()), closedPorts: v.array(v.number()) }),
});

export class Store {
  readonly #catalog: PrivateCatalog;

  constructor(catalog: PrivateCatalog) {
    this.#catalog = catalog;
  }

  /** By the apps' ids. */
  records({ signal, consistency = "linearizable" }: ReadOptions): Promise<ReadonlyMap<string, AppRecord>> {
    return appRecords.list({ catalog: this.#catalog, signal }, { consistency });
  }

  /** By the apps' ids. Some may have ended. */
  mutes({ signal, consistency = "linearizable" }: ReadOptions): Promise<ReadonlyMap<string, Mute>> {
    return muteRecords.list({ catalog: this.#catalog, signal }, { consistency });
  }

  /** By address. */
  entrances({ signal, consistency = "linearizable" }: ReadOptions): Promise<ReadonlyMap<string, EntranceRecord>> {
    return entranceRecords.list({ catalog: this.#catalog, signal }, { consistency });
  }

  save(records: readonly AppRecord[], removed: readonly string[], signal: AbortSignal): Promise<void> {
    const puts = records.map((record) => [record.id, record] as const);
    const removals = removed.map((id) => [id, undefined] as const);
    return writeInBatches({ catalog: this.#catalog, signal }, appRecords, [...puts, ...removals]);
  }

  /** Writes only the differences. */
  async replaceEntrances(records: ReadonlyMap<string, EntranceRecord>, signal: AbortSignal): Promise<void> {
    const stored = await this.entrances({ signal });
    const changes = [...new Set([...stored.keys(), ...records.keys()])]
      .map((address) => [address, records.get(address)] as const)
      .filter(([address, record]) => !isDeepStrictEqual(record, stored.get(address)));
    await writeInBatches({ catalog: this.#catalog, signal }, entranceRecords, changes);
  }

  /** Undefined ends the mute. */
  setMute(id: string, mute: Mute | undefined, signal: AbortSignal): Promise<void> {
    return writeInBatches({ catalog: this.#catalog, signal }, muteRecords, [[id, mute]]);
  }
}
