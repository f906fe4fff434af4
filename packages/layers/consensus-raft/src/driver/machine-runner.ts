import {
  InvalidValueError,
  InvariantError,
  type AppliedEntry,
  type LogEntry,
  type LogIndex,
  type ResultDetail,
  type StateMachine,
  type Term,
} from "@revoada/fabric";
import { ignore, isThenable, refuseAsync, refusePromise, requireBooleans } from "@revoada/utils";
import { decodeConfiguration } from "../core/configuration-codec.ts";
import { RaftMachineFailedError, RaftStoppedError } from "../errors.ts";
import type { ApplyPace } from "./apply-pace.ts";

/** Refuses a machine whose promises would be taken for positions. Throws `FABRIC_INVALID_VALUE`. */
export function checkMachine<Command, Result>(machine: StateMachine<Command, Result>): void {
  requireBooleans("machine", machine, ["durable", "keepsAnnex"]);
  refuseAsync("machine", machine, ["position", "flushedIndex"]);
  refusePromise("machine.position", machine.position());
  refusePromise("machine.flushedIndex", machine.flushedIndex());
}

/** Throws for promises among the results of a batch, as from `entries.map(async …)`: those commands may still fail. */
export function refusePending(results: readonly unknown[]): void {
  if (!results.some(isThenable)) return;
  for (const result of results) Promise.resolve(result).catch(ignore("the replica stops"));
  throw new InvalidValueError("machine.apply", "promises in an array", "an array of results, or a promise of one");
}

/** Serializes access to the state machine: apply, flush, snapshot and restore run one after the other. */
export class MachineRunner<Command, Result> {
  readonly machine: StateMachine<Command, Result>;
  readonly pace: ApplyPace;
  readonly #decode: (bytes: Uint8Array) => Command;
  readonly #failed: (error: RaftMachineFailedError) => void;
  readonly #detail: () => ResultDetail;
  #tasks: { readonly run: () => Promise<void>; readonly drop: () => void }[] = [];
  #busy = false;
  #stopped = false;
  #idle: (() => void)[] = [];

  constructor(
    machine: StateMachine<Command, Result>,
    pace: ApplyPace,
    decode: (bytes: Uint8Array) => Command,
    failed: (error: RaftMachineFailedError) => void,
    detail: () => ResultDetail,
  ) {
    this.#detail = detail;
    this.machine = machine;
    this.pace = pace;
    this.#decode = decode;
    this.#failed = failed;
  }

  /** Applies entries and passes their results to `done`, synchronously if the machine is idle and synchronous. */
  apply(entries: readonly LogEntry[], done: (results: readonly (Result | undefined)[]) => void): void {
    if (this.#busy) {
      this.#enqueue(async () => this.#finish(entries, await this.#applyNow(entries), done));
      return;
    }
    if (this.#stopped) return;
    try {
      const results = this.#applyNow(entries);
      if (isThenable(results)) this.#enqueue(async () => this.#finish(entries, await results, done));
      else this.#finish(entries, results, done);
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Reads and applies entries as one task, so that no restore can come in between. `read` must not reject; if it
   * returns undefined, nothing is applied.
   */
  applyRead(
    read: () => Promise<readonly LogEntry[] | undefined>,
    done: (entries: readonly LogEntry[], results: readonly (Result | undefined)[]) => void,
  ): void {
    this.#enqueue(async () => {
      const entries = await read();
      if (entries === undefined) return;
      this.#finish(entries, await this.#applyNow(entries), (results) => done(entries, results));
    });
  }

  #finish(
    entries: readonly LogEntry[],
    results: readonly (Result | undefined)[],
    done: (results: readonly (Result | undefined)[]) => void,
  ): void {
    const endedEarly = this.pace.wasOverdue && results.length > 0 && results.length < entries.length;
    // A caller must not get the result of another command.
    if (results.length !== entries.length && !endedEarly)
      throw new InvariantError(`the machine gave ${results.length} results for ${entries.length} entries`);
    refusePending(results);
    done(results);
  }

  /** Runs `work` when the machine is free, and resolves as it does. Rejects where the runner has stopped. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#enqueue(
        async () => {
          try {
            resolve(await work());
          } catch (error) {
            reject(error);
          }
        },
        () => reject(new RaftStoppedError()),
      );
    });
  }

  stop(): void {
    this.#stopped = true;
    const dropped = this.#tasks;
    this.#tasks = [];
    for (const { drop } of dropped) drop();
  }

  idle(): Promise<void> {
    if (!this.#busy) return Promise.resolve();
    return new Promise((resolve) => {
      this.#idle.push(resolve);
    });
  }

  #applyNow(entries: readonly LogEntry[]): ReturnType<StateMachine<Command, Result>["apply"]> {
    return this.pace.measure(entries, (isOverdue) =>
      this.machine.apply(
        entries.map((entry) => this.#applied(entry)),
        this.#detail(),
        isOverdue,
      ),
    );
  }

  #applied(entry: LogEntry): AppliedEntry<Command> {
    const { kind, index, term } = entry as LogEntry & { readonly index: LogIndex; readonly term: Term };
    switch (kind) {
      case "command":
        return { kind, index, term, command: this.#decode(entry.payload) };
      case "configuration":
        return { kind, index, term, configuration: decodeConfiguration(entry.payload) };
      case "noop":
        return { kind, index, term };
    }
  }

  #fail(error: unknown): void {
    this.stop();
    this.#failed(new RaftMachineFailedError("apply", error));
  }

  #enqueue(run: () => Promise<void>, drop: () => void = () => {}): void {
    if (this.#stopped) return drop();
    this.#tasks.push({ run, drop });
    if (this.#busy) return;
    this.#busy = true;
    void this.#drain();
  }

  async #drain(): Promise<void> {
    for (;;) {
      const task = this.#tasks.shift();
      if (task === undefined) break;
      try {
        await task.run();
      } catch (error) {
        this.#fail(error);
      }
    }
    this.#busy = false;
    const idle = this.#idle;
    this.#idle = [];
    for (const resolve of idle) resolve();
  }
}
