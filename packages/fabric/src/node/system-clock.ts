import { performance } from "node:perf_hooks";
import { hrtime } from "node:process";
import { clearTimeout, setImmediate, setTimeout } from "node:timers";
import { InvalidValueError } from "../errors.ts";
import type { Clock } from "../seams/clock.ts";

/** `setTimeout` fires at once beyond this. */
const longestTimerMs = 2 ** 31 - 1;
/** Up to this delay, a further millisecond would matter more than a further wake-up. */
const shortTimerMs = 20;
/** The event loop's time at which `performance.now()` was 0. */
const loopOriginMs = -performance.now() + Number(hrtime.bigint()) / 1e6;

/** The host's clock. Timers keep the process alive until they fire or are cancelled. */
export function systemClock(): Clock {
  return {
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    schedule(delayMs, callback) {
      if (Number.isNaN(delayMs)) throw new InvalidValueError("delayMs", delayMs, "a number");
      if (delayMs > longestTimerMs) return scheduleFar(delayMs, callback);
      return scheduleNear(delayMs, callback);
    },
    nextTurn(callback) {
      // The check phase follows the poll phase, in which sockets are read (libuv, "The I/O loop").
      setImmediate(callback);
    },
  };
}

/**
 * Node counts a timeout from the event loop's last whole millisecond. With the fraction added, timers that are due together fire in one wake-up, and
 * none needs a second one for being early.
 */
function timeoutMs(nowMs: number, delayMs: number): number {
  const fractionMs = delayMs > shortTimerMs ? (loopOriginMs + nowMs) % 1 : 0;
  return Math.min(longestTimerMs, Math.max(0, Math.ceil(delayMs + fractionMs)));
}

/** Node drops fractions of a millisecond and may fire early by the monotonic clock; this never does. */
function scheduleNear(delayMs: number, callback: () => void): () => void {
  const nowMs = performance.now();
  const dueMs = nowMs + delayMs;
  let timer = setTimeout(check, timeoutMs(nowMs, delayMs));
  function check(): void {
    const leftMs = dueMs - performance.now();
    if (leftMs > 0) timer = setTimeout(check, Math.ceil(leftMs));
    else callback();
  }
  return () => clearTimeout(timer);
}

function scheduleFar(delayMs: number, callback: () => void): () => void {
  // An infinite delay never fires.
  if (delayMs === Number.POSITIVE_INFINITY) return () => {};
  let cancel = scheduleNear(longestTimerMs, () => {
    const leftMs = delayMs - longestTimerMs;
    cancel = leftMs > longestTimerMs ? scheduleFar(leftMs, callback) : scheduleNear(leftMs, callback);
  });
  return () => cancel();
}
