import { virtualClock } from "@revoada/fabric/memory";
import { expect, test, vi } from "vitest";
import { Watchdog, type WatchedThread } from "../../src/thread/watchdog.ts";

const never = () => new Promise<void>(() => undefined);

/** Watches a thread that loops, unless `differences` say otherwise. Checks come `lateMs` late. */
function watch(differences: (nowMs: () => number) => Partial<WatchedThread>, lateMs = 0) {
  const clock = virtualClock();
  const nowMs = () => clock.monotonicMs();
  const failures = new Set<string>();
  const thread: WatchedThread = {
    loopMs: () => ({ idle: 0, active: nowMs() }),
    cpuMs: nowMs,
    memoryMiB: async () => 10,
    ping: never,
    collectGarbage: never,
    onCheck: () => undefined,
    fail: (reason) => failures.add(reason),
    ...differences(nowMs),
  };
  const schedule = (delayMs: number, callback: () => void) => clock.schedule(delayMs + lateMs, callback);
  // oxlint-disable-next-line no-new -- its timer keeps it
  new Watchdog(thread, { memoryMiB: 100, stallMs: 1000 }, { schedule, monotonicMs: nowMs });
  return (delayMs: number) => clock.advanceAsync(delayMs).then(() => [...failures]);
}

test("a loop fails at the limit, and a thread without CPU six times later", async () => {
  const looping = watch(() => ({}));
  const starved = watch(() => ({ cpuMs: () => 0 }));
  expect([await looping(1000), await starved(6000)]).toEqual([[], []]);
  expect([await looping(500), await starved(500)]).toEqual([["stall"], ["stall"]]);
});

test("pauses of the whole process are no stall", async () => {
  expect(await watch(() => ({}), 60_000)(600_000)).toEqual([]);
});

test("a thread that never waits but answers is left alone", async () => {
  expect(await watch(() => ({ ping: async () => undefined }))(10_000)).toEqual([]);
});

test("an idle thread is not woken", async () => {
  const wake = vi.fn<() => Promise<never>>();
  await watch((nowMs) => ({ loopMs: () => ({ idle: nowMs(), active: 0 }), ping: wake, memoryMiB: wake }))(10_000);
  expect(wake).not.toHaveBeenCalled();
});

test.for([
  [120, 50, []],
  [120, 110, ["memory"]],
  [160, 50, ["memory"]],
] as const)("%i of 100 MiB, of which %i are live, give the failures %j", async ([usedMiB, liveMiB, failures]) => {
  let nowMiB: number = usedMiB;
  const after = watch(() => ({ memoryMiB: async () => nowMiB, collectGarbage: async () => void (nowMiB = liveMiB) }));
  expect(await after(500)).toEqual(failures);
});
