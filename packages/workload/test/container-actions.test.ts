import { virtualClock } from "@revoada/fabric/memory";
import { exitFrame, FrameQueue, queuedStream } from "@revoada/fabric/runtime";
import { expect, test } from "vitest";
import { runAction } from "../src/agent/container-actions.ts";

test.each([
  [900, { isSuccess: true, message: "" }],
  [1_100, { isSuccess: false, message: "timed out after 1s" }],
])("a probe whose command starts late and runs for %i ms is timed from its start", async (runMs, expected) => {
  const clock = virtualClock();
  const queue = new FrameQueue();
  const stream = queuedStream({ queue, send: async () => undefined, close: async () => undefined });
  const runtime = { exec: () => new Promise((resolve) => clock.schedule(2_000, () => resolve(stream))) };
  clock.schedule(2_000 + runMs, () => void queue.push(exitFrame({ code: 0 })));
  const result = runAction({ exec: { command: ["check"] } }, { runtime, clock, container: {} } as any, 1_000);
  await clock.advanceAsync(4_000);
  expect(await result).toEqual(expected);
});
