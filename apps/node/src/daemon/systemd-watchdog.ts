import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Clock, Logger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";

const defaultLimitMs = 180_000;
/** Opening or migrating a large store blocks the event loop, and a restart would only begin that anew. */
const startLimitMs = 3_600_000;
const pingsPerLimit = 4;
const notifyTimeoutMs = 20_000;

type Environment = Readonly<Record<string, string | undefined>>;

interface WatchdogOptions {
  readonly environment: Environment;
  readonly logger: Logger;
  readonly clock?: Clock;
  /** Sends the assignments of sd_notify(3). */
  readonly notify?: (assignments: readonly string[]) => Promise<unknown>;
}

/** Undefined unless this is the main process of a service that accepts notifications. Other processes may have inherited the variables. */
function limitMsOf({ NOTIFY_SOCKET, SYSTEMD_EXEC_PID, WATCHDOG_PID, WATCHDOG_USEC }: Environment): number | undefined {
  if (NOTIFY_SOCKET === undefined) return undefined;
  const pid = String(process.pid);
  if (Number(WATCHDOG_USEC) > 0 && (WATCHDOG_PID ?? pid) === pid) return Math.ceil(Number(WATCHDOG_USEC) / 1000);
  return SYSTEMD_EXEC_PID === pid ? defaultLimitMs : undefined;
}

/**
 * Has systemd restart this daemon if its event loop hangs.
 *
 * The daemon sets the limit itself, which holds for this process alone. `WatchdogSec=` in the unit would also kill a release that sends no pings,
 * as after a downgrade.
 */
export class SystemdWatchdog implements Disposable {
  readonly #limitMs: number | undefined;
  readonly #clock: Clock;
  readonly #notify: NonNullable<WatchdogOptions["notify"]>;
  readonly #failures: TaskFailures;
  readonly #closed = new AbortController();
  #cancel: () => void = () => undefined;

  constructor({ environment: env, logger, clock = systemClock(), notify }: WatchdogOptions) {
    this.#limitMs = limitMsOf(env);
    this.#clock = clock;
    // Node has no datagram sockets in the Unix domain.
    this.#notify =
      notify ?? ((words) => promisify(execFile)("systemd-notify", words, { env, timeout: notifyTimeoutMs }));
    this.#failures = new TaskFailures("cannot ping systemd's watchdog", { clock, logger, signal: this.#closed.signal });
  }

  /** Pings with the limit of this phase from now on. */
  enter(phase: "starting" | "running"): void {
    if (this.#limitMs === undefined) return;
    const periodMs = Math.min(this.#limitMs, defaultLimitMs) / pingsPerLimit;
    const limitMs = phase === "running" ? this.#limitMs : Math.max(this.#limitMs, startLimitMs);
    this.#cancel();
    this.#cancel = this.#clock.schedule(alignedDelayMs(periodMs, this.#clock), () => this.enter(phase));
    void this.#ping(limitMs);
  }

  /** `execFile` throws some errors, such as ENOMEM, instead of rejecting. */
  async #ping(limitMs: number): Promise<void> {
    try {
      await this.#notify([`WATCHDOG_USEC=${limitMs * 1000}`, "WATCHDOG=1"]);
      this.#failures.clear();
    } catch (error) {
      this.#failures.record(error);
    }
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
    this.#cancel();
  }
}
