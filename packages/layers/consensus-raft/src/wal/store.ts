import type { HardState, LogBase, LogBatch, LogEntry, LogIndex, LogStore, RecoveredLog, Term } from "@revoada/fabric";
import { LogClosedError } from "./errors.ts";
import type { GroupLog } from "./group-log.ts";
import type { WalFault } from "./recovery.ts";

/** A log store with the WAL's recovery methods. */
export interface WalLogStore extends LogStore {
  /** Defects that `open` found. */
  readonly faults: readonly WalFault[];
  /**
   * Durably marks a corrupt log as repaired by a leader, and deletes quarantined files. Until then `open` reports
   * `corrupt`, also after restarts.
   */
  markRefilled(): Promise<void>;
}

/** Acquires and releases a store's log. */
export interface LogSource {
  acquire(): Promise<GroupLog>;
  release(log: GroupLog): Promise<void>;
}

/** A log store over a log that is made when it is opened. */
export class WalStore implements WalLogStore {
  readonly #source: LogSource;
  #state: "new" | "opening" | "open" | "closed" = "new";
  #log: GroupLog | undefined;
  #faults: readonly WalFault[] = [];

  constructor(source: LogSource) {
    this.#source = source;
  }

  get faults(): readonly WalFault[] {
    return this.#faults;
  }

  async open(): Promise<RecoveredLog> {
    if (this.#state !== "new") throw new LogClosedError(this.#state === "closed" ? "closed" : "open already");
    this.#state = "opening";
    try {
      const log = await this.#source.acquire();
      // A concurrent `close` could not close it yet.
      if (this.#state !== "opening") {
        await this.#source.release(log);
        throw new LogClosedError("closed");
      }
      this.#log = log;
      this.#faults = log.engine.faults;
      this.#state = "open";
      return log.recovered();
    } catch (error) {
      if (this.#state === "opening") this.#state = "new";
      throw error;
    }
  }

  append(batch: LogBatch): Promise<void> {
    return this.#log?.append(batch) ?? this.#refusal();
  }

  read(from: LogIndex, to: LogIndex, maxBytes: number): Promise<readonly LogEntry[]> {
    return this.#log?.read(from, to, maxBytes) ?? this.#refusal();
  }

  term(index: LogIndex): Term | undefined {
    return this.#log?.term(index);
  }

  compact(base: LogBase): Promise<void> {
    return this.#log?.compact(base) ?? this.#refusal();
  }

  trimPoint(keepBytes: number): LogIndex | undefined {
    return this.#log?.image.trimPoint(keepBytes);
  }

  reset(base: LogBase, hardState: HardState): Promise<void> {
    return this.#log?.reset(base, hardState) ?? this.#refusal();
  }

  markRefilled(): Promise<void> {
    return this.#log?.markRefilled() ?? this.#refusal();
  }

  async close(): Promise<void> {
    if (this.#state === "closed") return;
    this.#state = "closed";
    const log = this.#log;
    if (log !== undefined) await this.#source.release(log);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #refusal(): Promise<never> {
    return Promise.reject(new LogClosedError(this.#state === "closed" ? "closed" : "not open"));
  }
}
