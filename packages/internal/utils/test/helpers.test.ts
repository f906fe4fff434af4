import { getEventListeners } from "node:events";
import type { Clock } from "@revoada/fabric";
import { Heap, Notifier, setBounded, sleepOrThrow, waitAtMost } from "@revoada/fabric/internal/util";
import { sleep } from "@revoada/fabric/util";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readDuration, writeDuration } from "../src/go-duration.ts";
import { zonedTime, zoneOffsetMs } from "../src/time/zoned-time.ts";
import { formatAge } from "../src/units.ts";

function manualWait() {
  const timers = new Set<() => void>();
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    nextTurn: queueMicrotask,
    schedule(_, callback) {
      timers.add(callback);
      return () => void timers.delete(callback);
    },
  };
  const controller = new AbortController();
  return {
    context: { clock, signal: controller.signal },
    timeout: () => timers.forEach((fire) => fire()),
    abort: () => controller.abort(new Error("stopped")),
    leftovers: () => timers.size + getEventListeners(controller.signal, "abort").length,
  };
}

test.each(["timeout", "abort"] as const)("waits that end by %s leave no timer and no listener", async (end) => {
  const wait = manualWait();
  const waits = [sleep(5, wait.context), waitAtMost(5, new Promise(() => {}), wait.context)];
  expect(wait.leftovers()).toBeGreaterThan(0);
  wait[end]();
  expect(await Promise.all(waits)).toEqual([undefined, undefined]);
  expect(wait.leftovers()).toBe(0);
});

test("work that settles in time gives its outcome and cancels the timer", async () => {
  const { context, leftovers } = manualWait();
  expect(await waitAtMost(5, Promise.resolve(7), context)).toBe(7);
  await expect(waitAtMost(5, Promise.reject(new Error("failed")), context)).rejects.toThrow("failed");
  expect(leftovers()).toBe(0);
});

test("a signal that has already aborted ends a wait at once", async () => {
  const { context, abort, leftovers } = manualWait();
  abort();
  await expect(sleepOrThrow(5, context)).rejects.toThrow("stopped");
  await expect(new Notifier().until(() => false, context.signal)).rejects.toThrow("stopped");
  expect(leftovers()).toBe(0);
});

test("a notification wakes every waiter and removes their listeners", async () => {
  const { context, leftovers } = manualWait();
  const notifier = new Notifier();
  const waits = [notifier.next(), notifier.next(context.signal)];
  notifier.notify();
  await Promise.all(waits);
  expect(leftovers()).toBe(0);
});

test.each([
  ["0", "0s"],
  ["+90m", "1h30m0s"],
  ["-1500ms", "-1.5s"],
  [".5us1.ns", "501ns"],
  ["1μs1µs", "2µs"],
  ["2562047h47m16.854775807s", "2562047h47m16.854775807s"],
])("the duration %s is written as %s", (text, canonical) => {
  expect(writeDuration(readDuration(text) ?? -1n)).toBe(canonical);
});

test.each(["", "-", "5", "5min", "1h30", ".s", "1d", "1s ", "1h-1m", `${"9".repeat(40)}s`])(
  "%j is no duration",
  (text) => {
    expect(readDuration(text)).toBeUndefined();
  },
);

test("a time zone has the names that Intl accepts, and no others", () => {
  const winterMs = Date.parse("2027-01-09T12:00Z");
  const zones = ["utc", "europe/berlin", "Asia/Kathmandu", "PST", "SystemV/EST5EDT"];
  expect(zones.map((zone) => zoneOffsetMs(winterMs + 0.5, zone) / 60_000)).toEqual([0, 60, 345, -480, -300]);
  expect(zonedTime(Date.parse("2027-07-09T12:00Z"), "Europe/Berlin").hour).toBe(14);
  for (const zone of ["", "Mars/Olympus", "T12:00Z"]) expect(() => zonedTime(winterMs, zone)).toThrow(RangeError);
});

test("an age is never negative", () => {
  expect([formatAge(0, 200_000), formatAge(5_000, 0)]).toEqual(["3m20s", "0s"]);
});

test("a heap returns the retained items in order", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(50), { size: "medium" }), (values) => {
      const heap = new Heap<{ value: number }>((left, right) => left.value < right.value);
      for (const value of values) heap.push({ value });
      heap.retain(({ value }) => value % 3 > 0);
      const popped = Array.from({ length: heap.size + 1 }, () => heap.pop()?.value);
      expect(popped).toEqual([...values.filter((value) => value % 3 > 0).toSorted((a, b) => a - b), undefined]);
    }),
  );
});

test("a full map drops the entry that was set longest ago", () => {
  const map = new Map<string, number>();
  for (const key of "abac") setBounded(map, key, 0, 2);
  expect([...map.keys()]).toEqual(["a", "c"]);
});
