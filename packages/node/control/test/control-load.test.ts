import { setImmediate as nextTurn } from "node:timers/promises";
import { virtualClock } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { expect, test } from "vitest";
import { WorkSlices } from "../src/socket/work-slices.ts";
import { WriteGate, type Writer } from "../src/socket/write-gate.ts";

/** A clock on which each step sets its own duration. */
function steppedClock(): ReturnType<typeof systemClock> & { spend(ms: number): void } {
  let nowMs = 0;
  return { ...systemClock(), monotonicMs: () => nowMs, spend: (ms) => void (nowMs += ms) };
}

test("slow steps run round-robin and yield after the longest slice", async () => {
  const clock = steppedClock();
  const slices = new WorkSlices(clock);
  const log: string[] = [];
  const steps = (name: string, count: number): void => {
    let left = count;
    slices.add(() => {
      if (left === 0) return false;
      left -= 1;
      log.push(name);
      clock.spend(15);
      return true;
    });
  };
  steps("a", 4);
  steps("b", 4);
  let turns = 0;
  const seen: number[] = [];
  for (; log.length < 8; turns += 1) {
    await nextTurn();
    seen.push(log.length);
  }
  expect(log.slice(0, 6).join("")).toBe("aababa");
  // The longest slice, 40 ms, is over after three steps.
  expect(seen.slice(0, 2)).toEqual([3, 6]);
});

test.each([
  [1 / 32, 320],
  [8, 4],
])("steps of %s ms run %s to a turn", async (stepMs, expected) => {
  const clock = steppedClock();
  let steps = 0;
  const turn = nextTurn();
  new WorkSlices(clock).add(() => {
    clock.spend(stepMs);
    return ++steps < 400;
  });
  await turn;
  expect(steps).toBe(expected);
});

interface NamedWrite {
  readonly name: string;
  readonly bytes: number;
}

interface TestWrite {
  readonly name: string;
  finish(): void;
}

function gateOf(limits: ConstructorParameters<typeof WriteGate>[2]): {
  readonly started: TestWrite[];
  readonly refused: string[];
  readonly clock: ReturnType<typeof virtualClock>;
  enter(connection: object, name: string, bytes?: number): void;
} {
  const clock = virtualClock();
  const gate = new WriteGate<NamedWrite>(clock, new WorkSlices(clock), limits);
  const started: TestWrite[] = [];
  const refused: string[] = [];
  const writers = new Map<object, Writer<NamedWrite>>();
  const newWriter = (): Writer<NamedWrite> => ({
    start: (write) => void started.push({ name: write.name, finish: () => gate.leave(write) }),
    refuse: ({ name }, { code, retryable }) => void refused.push(`${name} ${code} ${retryable}`),
  });
  return {
    started,
    refused,
    clock,
    enter(connection, name, bytes = 1) {
      const writer = writers.get(connection) ?? newWriter();
      writers.set(connection, writer);
      gate.enter(writer, { name, bytes });
    },
  };
}

test("writes beyond the concurrency limit are queued fairly across connections", async () => {
  const { started, clock, enter } = gateOf({ running: 1 });
  const greedy = {};
  const modest = {};
  for (const name of ["g1", "g2", "g3"]) enter(greedy, name);
  enter(modest, "m1");
  for (let at = 0; at < 4; at += 1) {
    expect(started).toHaveLength(at + 1);
    started[at]?.finish();
    await clock.advanceAsync(1);
  }
  expect(started.map(({ name }) => name)).toEqual(["g1", "g2", "m1", "g3"]);
});

test("writes wait while the running ones fill the size limit, and a larger one still runs", async () => {
  const { started, clock, enter } = gateOf({ runningBytes: 10 });
  for (const bytes of [50, 6, 6, 6]) enter({}, "write", bytes);
  expect(started).toHaveLength(1);
  started[0]?.finish();
  await clock.advanceAsync(1);
  expect(started).toHaveLength(3);
});

test("a write is refused as busy before it starts if the queue exceeds its count, size or time limit", async () => {
  const { started, refused, clock, enter } = gateOf({ running: 1, waiting: 2, bytes: 11, waitMs: 1000 });
  enter({}, "runs");
  enter({}, "waits", 8);
  enter({}, "too large", 3);
  enter({}, "waits too", 2);
  enter({}, "too many", 0);
  expect(refused).toEqual(["too large CONTROL_BUSY true", "too many CONTROL_BUSY true"]);
  await clock.advanceAsync(1001);
  started[0]?.finish();
  await clock.advanceAsync(1);
  expect(refused.slice(2)).toEqual(["waits CONTROL_BUSY true", "waits too CONTROL_BUSY true"]);
  expect(started).toHaveLength(1);
});
