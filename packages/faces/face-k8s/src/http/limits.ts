import type { IncomingMessage } from "node:http";
import type { Clock } from "@revoada/fabric";
import { tooManyRequests } from "../api/status.ts";

/** The limits of one server. The defaults are those of kube-apiserver, where it has one. */
export interface ServerLimits {
  readonly bodyBytes: number;
  readonly headerBytes: number;
  /** Mutating requests in flight. */
  readonly writes: number;
  readonly reads: number;
  /** Watches and streams; fewer than `connections`, so that other requests still get through. */
  readonly longRunning: number;
  readonly connections: number;
  /** The timeout of requests other than watches and streams. */
  readonly requestMs: number;
}

export const defaultLimits: ServerLimits = {
  bodyBytes: 3 * 1024 * 1024,
  headerBytes: 64 * 1024,
  writes: 200,
  reads: 400,
  longRunning: 8_000,
  connections: 10_000,
  requestMs: 60_000,
};

const maxWaiting = 1_000;

/** Bounds the requests in flight. A burst waits briefly in a queue; sustained overload gets 429. */
export class ConcurrencyLimit {
  readonly #clock: Clock;
  readonly #waiting = new Set<() => void>();
  readonly #maxWaitMs: number;
  #free: number;

  constructor(limit: number, clock: Clock, maxWaitMs: number = 2_000) {
    this.#maxWaitMs = maxWaitMs;
    this.#free = limit;
    this.#clock = clock;
  }

  async run(work: () => Promise<void>): Promise<void> {
    if (this.#free > 0) this.#free -= 1;
    else if (this.#waiting.size >= maxWaiting || !(await this.#wait()))
      throw tooManyRequests("Too many requests, please try again later.", 1);
    try {
      await work();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free += 1;
      else next();
    }
  }

  #wait(): Promise<boolean> {
    return new Promise((resolve) => {
      const settle = (isAdmitted = true): void => {
        cancel();
        this.#waiting.delete(settle);
        resolve(isAdmitted);
      };
      const cancel = this.#clock.schedule(this.#maxWaitMs, () => settle(false));
      this.#waiting.add(settle);
    });
  }
}

const largeWrites = { minBytes: 128 * 1024, running: 8, waitMs: 30_000, uploadMs: 1_000 };

/** Bounds large writes. A hundred at once would block the event loop for longer than leases and elections allow. The others wait unread. */
export class LargeWriteLimit {
  readonly #clock: Clock;
  readonly #limit: ConcurrencyLimit;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#limit = new ConcurrencyLimit(largeWrites.running, clock, largeWrites.waitMs);
  }

  run(request: Pick<IncomingMessage, "headers" | "complete">, write: () => Promise<void>): Promise<void> {
    return Number(request.headers["content-length"]) >= largeWrites.minBytes ? this.#runLarge(request, write) : write();
  }

  /** A slow upload uses little CPU, so it continues without its slot. */
  async #runLarge(request: Pick<IncomingMessage, "complete">, write: () => Promise<void>): Promise<void> {
    let written: Promise<void> | undefined;
    await this.#limit.run(() => {
      const slow = Promise.withResolvers<void>();
      const cancel = this.#clock.schedule(largeWrites.uploadMs, () => {
        if (!request.complete) slow.resolve();
      });
      written = write().finally(cancel);
      return Promise.race([written, slow.promise]);
    });
    await written;
  }
}
