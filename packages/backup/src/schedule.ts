import { isDeepStrictEqual } from "node:util";
import { isFabricError, type Revision } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { messageOf, Notifier, sleep } from "@revoada/fabric/util";
import { keepWatching, type TaskContext } from "@revoada/workload/controller";
import { nextTime } from "@revoada/workload/unstable/next-time";
import { failed, nextAttempt } from "./attempt.ts";
import { statusOf } from "./core/status.ts";
import type { BackupState, BackupStatus } from "./core/types.ts";
import type { BackupHost } from "./host.ts";
import { lockHolder } from "./lock.ts";
import { backupOwner, decodeState, stateKey, updateState } from "./store.ts";

/** Timers do not notice that the wall clock was set. */
const maxWaitMs = 60_000;
const recheckMs = 2_000;

export function statusNow(host: BackupHost, state: BackupState): BackupStatus {
  const next = (schedule: string, afterMs: number): number | undefined => nextTime(schedule, undefined, afterMs);
  return statusOf(state, { nowMs: host.clock.wallMs(), running: lockHolder(host), nextTime: next });
}

/** Follows the state of backups, and starts one when it is due. Every master does; the lock lets one through. */
export class Schedule {
  readonly #host: BackupHost;
  readonly #context: TaskContext;
  readonly #changes = new Notifier();
  #state: BackupState = {};

  constructor(host: BackupHost, signal: AbortSignal) {
    this.#host = host;
    this.#context = { clock: host.clock, logger: host.logger, signal };
  }

  /** Undefined if backups are not in use. */
  status(): BackupStatus | undefined {
    const { settings, success, attempt } = this.#state;
    return (settings ?? success ?? attempt) && statusNow(this.#host, this.#state);
  }

  /** Runs until the signal aborts. */
  async run(backUpIfDue: () => Promise<unknown>): Promise<void> {
    const { clock, metrics } = this.#host;
    const { signal } = this.#context;
    const stopMeasuring = metrics.beforeRead?.(() => this.#measure());
    void keepWatching("failed to watch the state of backups", this.#context, () => this.#watch());
    while (!signal.aborted) {
      const { nextMs = Infinity, running } = this.status() ?? {};
      const waitMs = nextMs - clock.wallMs();
      if (waitMs <= 0) {
        if (running === undefined) await this.#start(backUpIfDue);
        await sleep(recheckMs, this.#context);
        continue;
      }
      const wake = (): void => this.#changes.notify();
      const cancel = waitMs === Infinity ? undefined : clock.schedule(Math.min(waitMs, maxWaitMs), wake);
      await this.#changes.next(signal);
      cancel?.();
    }
    stopMeasuring?.();
  }

  /** A backup records its own failure. This records that none could begin. */
  async #start(backUpIfDue: () => Promise<unknown>): Promise<void> {
    const [host, before] = [this.#host, this.#state];
    try {
      await backUpIfDue();
    } catch (error) {
      if (this.#context.signal.aborted || (isFabricError(error) && error.retryable)) return;
      host.logger.warn("the scheduled backup failed", { error: messageOf(error) });
      const attempt = failed(host, nextAttempt(host, before), error);
      const change = (state: BackupState): BackupState =>
        isDeepStrictEqual(state, before) ? { ...state, attempt } : state;
      await updateState(host.catalog, change).catch(() => undefined);
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#context;
    const keys = privateCatalog(this.#host.catalog, backupOwner);
    const take = (entry: Parameters<typeof decodeState>[0]): void => {
      this.#state = decodeState(entry);
      this.#changes.notify();
    };
    const { entries, revision } = await keys.range({ start: stateKey }, { signal, consistency: "stale" });
    take(entries[0]);
    for await (const batch of keys.watch({ start: stateKey, fromRevision: (revision + 1) as Revision, signal })) {
      if (batch.type === "reset") take(batch.entries[0]);
      if (batch.type === "events") for (const one of batch.events) take(one.type === "put" ? one.entry : undefined);
    }
  }

  #measure(): void {
    const { metrics } = this.#host;
    const { success, isFailed, isStale, retentionError } = statusNow(this.#host, this.#state);
    const { startedMs = 0, finishedMs = 0, bytes = 0 } = success ?? {};
    metrics.gauge("revoada_backup_last_success_timestamp_seconds", startedMs / 1000);
    metrics.gauge("revoada_backup_last_duration_seconds", (finishedMs - startedMs) / 1000);
    metrics.gauge("revoada_backup_last_size_bytes", bytes);
    metrics.gauge("revoada_backup_failed", Number(isFailed || retentionError !== undefined));
    metrics.gauge("revoada_backup_stale", Number(isStale));
  }
}
