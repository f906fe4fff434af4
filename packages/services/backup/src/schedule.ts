import { isDeepStrictEqual } from "node:util";
import { isFabricError, type Revision } from "@revoada/fabric";
import { ignore, keepWatching, messageOf, Notifier, sleep, type TaskContext } from "@revoada/utils";
import { nextTime } from "@revoada/workload/internal";
import { failed, nextAttempt } from "./attempt.ts";
import { statusOf } from "./core/status.ts";
import type { BackupState, BackupStatus } from "./core/types.ts";
import type { BackupHost } from "./host.ts";
import { lockHolder } from "./lock.ts";
import { adoptDefaults } from "./migrations/default-schedules.ts";
import { backupStateKey, decodeState, maxErrorLength, updateState } from "./store.ts";

/** Timers do not notice that the wall clock was set. */
const maxWaitMs = 60_000;
const recheckMs = 2_000;

export function statusNow(host: BackupHost, state: BackupState): BackupStatus {
  const next = (schedule: string, afterMs: number): number | undefined => nextTime(schedule, undefined, afterMs);
  return statusOf(state, { nowMs: host.clock.wallMs(), running: lockHolder(host), nextTime: next });
}

export interface ScheduledWork {
  backUpIfDue(): Promise<unknown>;
  verifyIfDue(): Promise<unknown>;
}

/** Follows the state of backups, and starts one, or a verification, when it is due. Every master does; the lock lets one through. */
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
  async run(work: ScheduledWork): Promise<void> {
    const { clock, metrics } = this.#host;
    const { signal } = this.#context;
    const stopMeasuring = metrics.beforeRead?.(() => this.#measure());
    void keepWatching("failed to watch the state of backups", this.#context, () => this.#watch());
    while (!signal.aborted) {
      if (this.#state.settings !== undefined && this.#state.settings.hasDefaults !== true) {
        await adoptDefaults(this.#host, this.#state).catch(ignore("the next round tries again"));
        await sleep(recheckMs, this.#context);
        continue;
      }
      const { nextMs = Infinity, nextVerificationMs = Infinity, running } = this.status() ?? {};
      const waitMs = Math.min(nextMs, nextVerificationMs) - clock.wallMs();
      if (waitMs <= 0) {
        if (running === undefined) await (nextMs <= nextVerificationMs ? this.#backUp(work) : this.#verify(work));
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

  #backUp(work: ScheduledWork): Promise<void> {
    const host = this.#host;
    return this.#start(
      "backup",
      () => work.backUpIfDue(),
      (state, error) => ({ attempt: failed(host, nextAttempt(host, state), error) }),
    );
  }

  #verify(work: ScheduledWork): Promise<void> {
    const { clock } = this.#host;
    return this.#start(
      "verification",
      () => work.verifyIfDue(),
      ({ verification }, error) => ({
        verification: { failingSinceMs: verification?.failingSinceMs, finishedMs: clock.wallMs(), error },
      }),
    );
  }

  /** The work records its own failure. This records that it could not begin. */
  async #start(
    name: string,
    begin: () => Promise<unknown>,
    failure: (state: BackupState, error: string) => BackupState,
  ): Promise<void> {
    const { logger, catalog } = this.#host;
    const before = this.#state;
    try {
      await begin();
    } catch (error) {
      if (this.#context.signal.aborted || (isFabricError(error) && error.retryable)) return;
      const text = messageOf(error).slice(0, maxErrorLength);
      logger.warn(`the scheduled ${name} failed`, { error });
      const change = (state: BackupState): BackupState =>
        isDeepStrictEqual(state, before) ? { ...state, ...failure(state, text) } : state;
      await updateState(catalog, change).catch(ignore("the next round records it"));
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#context;
    const { catalog } = this.#host;
    const take = async (entry: Parameters<typeof decodeState>[0]): Promise<void> => {
      this.#state = await decodeState(entry);
      this.#changes.notify();
    };
    const { entries, revision } = await catalog.range({ start: backupStateKey }, { signal, consistency: "stale" });
    await take(entries[0]);
    for await (const batch of catalog.watch({
      start: backupStateKey,
      fromRevision: (revision + 1) as Revision,
      signal,
    })) {
      if (batch.type === "reset") await take(batch.entries[0]);
      if (batch.type === "events")
        for (const one of batch.events) await take(one.type === "put" ? one.entry : undefined);
    }
  }

  #measure(): void {
    const { metrics } = this.#host;
    const { success, isFailed, isStale, retentionError, obstacle, verification } = statusNow(this.#host, this.#state);
    const { startedMs = 0, finishedMs = 0, bytes = 0 } = success ?? {};
    metrics.gauge("revoada_backup_last_success_timestamp_seconds", startedMs / 1000);
    metrics.gauge("revoada_backup_last_duration_seconds", (finishedMs - startedMs) / 1000);
    metrics.gauge("revoada_backup_last_size_bytes", bytes);
    metrics.gauge("revoada_backup_failed", Number(isFailed || retentionError !== undefined));
    metrics.gauge("revoada_backup_blocked", Number(obstacle !== undefined));
    metrics.gauge("revoada_backup_verification_failed", Number(verification?.error !== undefined));
    metrics.gauge("revoada_backup_stale", Number(isStale));
  }
}
