import type { Clock, Logger } from "@revoada/fabric";

export interface DiskSpaceOptions {
  /** Free bytes on the disk that holds the log and the store. */
  readonly freeBytes: () => Promise<number>;
  readonly clock: Pick<Clock, "schedule">;
  readonly logger: Logger;
}

/** The space on the disk that holds a node's log and state. */
export interface DiskReport {
  readonly freeBytes: number;
  /** True below 16 MiB: the log grows by 4 MiB at a time, and the store writes 8 MiB at once. */
  readonly isFull: boolean;
}

const checkIntervalMs = 5_000;
const leastFreeBytes = 16 * 1024 * 1024;

/** Asks every five seconds how much room is left, so that a full disk shows before a write fails. */
export class DiskSpace {
  readonly #options: DiskSpaceOptions;
  #report: DiskReport | undefined;
  #cancel: () => void = () => undefined;
  #stopped = false;

  constructor(options: DiskSpaceOptions) {
    this.#options = options;
  }

  /** The last answer; undefined before the first. */
  get report(): DiskReport | undefined {
    return this.#report;
  }

  async start(): Promise<void> {
    await this.#check();
    if (this.#stopped) return;
    this.#cancel = this.#options.clock.schedule(checkIntervalMs, () => void this.start());
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel();
  }

  async #check(): Promise<void> {
    const { freeBytes: ask, logger } = this.#options;
    try {
      const freeBytes = await ask();
      const isFull = freeBytes < leastFreeBytes;
      if (isFull && this.#report?.isFull !== true) logger.error("the disk is full", { freeBytes });
      if (!isFull && this.#report?.isFull === true) logger.info("the disk has room again", { freeBytes });
      this.#report = { freeBytes, isFull };
    } catch (error) {
      logger.debug("free disk space is unknown", { error: String(error) });
    }
  }
}
