/** Stores the changes of the apps' states. While no state changes, it writes nothing. */
import { isDeepStrictEqual } from "node:util";
import type { AppChange } from "@revoada/fabric";
import { Notifier, sleep, TaskFailures } from "@revoada/utils";
import type { EntranceRecord } from "./ask/entrance-log.ts";
import type { AppsHost } from "./host.ts";
import { withChange } from "./judge/history.ts";
import type { AppRecord, Store } from "./store.ts";

/** Further apps are checked, and have no history. */
const maxRecords = 500;
/** Changes that come together share a write. */
const delayMs = 5_000;
/** An app that is deleted and made again keeps its history. */
const removalMs = 3_600_000;

export class Recorder {
  readonly #host: Pick<AppsHost, "clock" | "logger" | "signal">;
  readonly #store: Store;
  readonly #records: Map<string, AppRecord>;
  readonly #entrances: ReadonlyMap<string, EntranceRecord>;
  readonly #changed = new Notifier();
  #isDirty = false;

  /** Call `refresh` after a change of `entrances`. */
  constructor(
    host: Pick<AppsHost, "clock" | "logger" | "signal">,
    store: Store,
    records: ReadonlyMap<string, AppRecord>,
    entrances: ReadonlyMap<string, EntranceRecord>,
  ) {
    this.#host = host;
    this.#store = store;
    this.#records = new Map(records);
    this.#entrances = entrances;
  }

  historyOf(id: string): readonly AppChange[] {
    return this.#records.get(id)?.changes ?? [];
  }

  set(record: AppRecord): void {
    const before = this.#records.get(record.id);
    if (before?.changes === record.changes && before.goneMs === undefined) return;
    if (before === undefined && this.#records.size >= maxRecords) return;
    // Many never get further, such as the pods of a test.
    if (record.changes.every(({ state }) => state === "starting")) return;
    this.#records.set(record.id, record);
    this.refresh();
  }

  /** Marks the records of apps that no longer exist, and removes them later. Returns when to call again. */
  keepOnly(apps: { has(id: string): boolean }, nowMs: number): number {
    let dueMs = Infinity;
    for (const record of this.#records.values()) {
      if (apps.has(record.id)) continue;
      const { id, changes, goneMs = Math.round(nowMs) } = record;
      const isOver = Math.abs(nowMs - goneMs) >= removalMs;
      if (isOver) this.#records.delete(id);
      else if (record.goneMs === undefined)
        this.#records.set(id, { ...record, goneMs, changes: withChange(changes, { atMs: goneMs, state: "stopped" }) });
      if (isOver || record.goneMs === undefined) this.refresh();
      if (!isOver) dueMs = Math.min(dueMs, goneMs + removalMs);
    }
    return dueMs;
  }

  /** Compares with the catalog again, as after a restore. */
  refresh(): void {
    this.#isDirty = true;
    this.#changed.notify();
  }

  /** Rejects when the signal aborts. */
  async run(): Promise<void> {
    const { signal } = this.#host;
    const failures = new TaskFailures("cannot store the history of apps", this.#host);
    for (;;) {
      await this.#changed.until(() => this.#isDirty, signal);
      await sleep(delayMs, this.#host);
      signal.throwIfAborted();
      this.#isDirty = false;
      try {
        await this.#write();
        failures.clear();
      } catch (error) {
        this.#isDirty = true;
        failures.record(error);
      }
    }
  }

  async #write(): Promise<void> {
    const { signal } = this.#host;
    // First, because the state `down` can rest on them.
    await this.#store.replaceEntrances(this.#entrances, signal);
    const stored = await this.#store.records({ signal });
    const changed = [...this.#records.values()].filter(({ id, changes, goneMs }) => {
      const before = stored.get(id);
      return before?.goneMs !== goneMs || !isDeepStrictEqual(before?.changes, changes);
    });
    await this.#store.save(
      changed,
      [...stored.keys()].filter((id) => !this.#records.has(id)),
      signal,
    );
  }
}
