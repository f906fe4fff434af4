import { FabricError, InvariantError, type Logger } from "@revoada/fabric";
import { FailureMonitor, isDefect, retry, TaskFailures, unlessMissing } from "@revoada/fabric/internal/util";
import { virtualClock } from "@revoada/fabric/memory";
import { sleep } from "@revoada/fabric/util";
import { expect, test } from "vitest";
import { Mutex } from "../src/mutex.ts";
import { quietLogger } from "../src/quiet-logger.ts";

function monitored() {
  const lines: string[] = [];
  const defects: string[] = [];
  const at = (level: string) => (message: string) => void lines.push(`${level} ${message}`);
  const sink: Logger = {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    child: () => sink,
  };
  const monitor = new FailureMonitor(sink, (task) => defects.push(task));
  const stop = new AbortController();
  const clock = virtualClock();
  return {
    lines,
    defects,
    monitor,
    stop,
    clock,
    context: { clock, logger: monitor.logger.child({}), signal: stop.signal },
  };
}

const coded = (code: string) => Object.assign(new TypeError(code), { code });

test("errors of the language are defects, unless they have a code or a cause", () => {
  expect([new TypeError("a"), new RangeError("b"), new InvariantError("c")].every(isDefect)).toBe(true);
  expect(
    [coded("ERR_INVALID_URL"), new TypeError("fetch failed", { cause: 1 }), new Error("d"), "e"].some(isDefect),
  ).toBe(false);
});

test("a defect is logged once, reported after 30 s, and withdrawn by a success", () => {
  const { lines, defects, monitor, clock, context } = monitored();
  const failures = new TaskFailures("failed to seal", context);
  for (const pauseMs of [0, 29_999]) {
    clock.advance(pauseMs);
    failures.record(new TypeError("no head"));
  }
  expect(monitor.failingTasks()).toEqual([]);
  clock.advance(1);
  failures.record(new TypeError("no head"));
  expect(monitor.failingTasks()).toEqual([{ task: "failed to seal", error: "no head" }]);
  failures.clear();
  expect(monitor.failingTasks()).toEqual([]);
  expect(lines).toEqual(["error failed to seal", "error a task keeps failing", "info a task no longer fails"]);
  expect(defects).toEqual(["failed to seal"]);
  expect(clock.pending()).toBe(0);
});

test("a missing quorum is not reported, however long it lasts", async () => {
  const { lines, monitor, clock, context } = monitored();
  void retry("failed to watch", context, () =>
    Promise.reject(new FabricError("RAFT_NO_QUORUM", "no quorum", { retryable: true })),
  );
  await clock.advanceAsync(600_000);
  expect(monitor.failingTasks()).toEqual([]);
  expect(lines).toEqual(["warn failed to watch"]);
});

test("a retried watch that stays open again is no longer reported", async () => {
  const { monitor, clock, context } = monitored();
  const watch = () => (clock.monotonicMs() < 40_000 ? Promise.reject(coded("EIO")) : new Promise(() => undefined));
  void retry("failed to watch", { ...context, logger: quietLogger(context.logger) }, watch);
  await clock.advanceAsync(40_000);
  expect(monitor.failingTasks()).toHaveLength(1);
  await clock.advanceAsync(40_000);
  expect(monitor.failingTasks()).toEqual([]);
});

test("attempts that each hang for a minute before they fail are reported", async () => {
  const { monitor, clock, context } = monitored();
  void retry("failed to mount", context, () => sleep(60_000, context).then(() => Promise.reject(coded("ETIMEDOUT"))));
  await clock.advanceAsync(170_000);
  expect(monitor.failingTasks()).toHaveLength(1);
});

test.for(["NETWORK_COMMAND_FAILED", "FACE_THREAD_FAILED"])(
  "a lasting %s is reported although it is retryable",
  async (code) => {
    const { monitor, clock, context } = monitored();
    void retry("failed", context, () => Promise.reject(new FabricError(code, "broken", { retryable: true })));
    await clock.advanceAsync(40_000);
    expect(monitor.failingTasks()).toHaveLength(1);
  },
);

test("two tasks of one name are reported until one has been stopped and the other's thread has ended", async () => {
  const { monitor, stop, clock, context } = monitored();
  const thread = new FailureMonitor(context.logger);
  const inThread = { clock, logger: thread.logger, signal: new AbortController().signal };
  for (const each of [context, inThread]) void retry("failed to mount", each, () => Promise.reject(coded("EIO")));
  await clock.advanceAsync(40_000);
  stop.abort();
  expect(monitor.failingTasks()).toHaveLength(1);
  thread.clear();
  expect(monitor.failingTasks()).toEqual([]);
});

test("a defect that is logged as a passing fault becomes an error the first time", () => {
  const { lines, context } = monitored();
  for (const error of [new TypeError("a"), new TypeError("a"), new Error("b")])
    context.logger.debug("failed", { error });
  expect(lines).toEqual(["error failed", "debug failed", "debug failed"]);
});

test("a missing file gives undefined, and an unreadable one its error", () => {
  expect(unlessMissing(coded("ENOENT"))).toBeUndefined();
  expect(() => unlessMissing(coded("EACCES"))).toThrow("EACCES");
});

test("a mutex starts the next task only after the previous one has failed", async () => {
  const mutex = new Mutex();
  const gate = Promise.withResolvers<void>();
  let isOpen = false;
  const first = mutex.run(() => gate.promise);
  const second = mutex.run(() => isOpen);
  await virtualClock().advanceAsync(1);
  isOpen = true;
  gate.reject(new Error("first"));
  await expect(first).rejects.toThrow("first");
  expect(await second).toBe(true);
});
