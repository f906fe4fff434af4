import type { Clock } from "@revoada/fabric";
import { expect, test } from "vitest";
import { isWorking, waitFor } from "../src/setup/waiting.ts";

/** Waits under a clock that skips each pause. `reasonAt` gives undefined once the node is ready. */
async function wait(reasonAt: (seconds: number) => string | undefined, isBusy = false) {
  let nowMs = 0;
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    nextTurn: queueMicrotask,
    schedule(delayMs, callback) {
      nowMs += delayMs;
      queueMicrotask(callback);
      return () => undefined;
    },
  };
  const lines: string[] = [];
  const attempt = async (): Promise<string> => {
    const reason = reasonAt(nowMs / 1000);
    if (reason !== undefined) throw new Error(reason);
    return "ready";
  };
  const options = {
    clock,
    signal: new AbortController().signal,
    say: (line: string) => lines.push(line),
    isBusy: () => isBusy,
  };
  const outcome = await waitFor("the node", attempt, options).catch((error: Error) => error.message);
  return { outcome, lines };
}

test("a node that is ready at once causes no output", async () => {
  expect(await wait((seconds) => (seconds < 1 ? "starting" : undefined))).toEqual({ outcome: "ready", lines: [] });
});

test("a node that works for ten minutes is awaited, and the wait is shown", async () => {
  const { outcome, lines } = await wait((seconds) => (seconds < 600 ? "starting" : undefined), true);
  expect(outcome).toBe("ready");
  expect(lines.slice(0, 2)).toEqual([
    "  waiting for the node: starting (2 s)",
    "  waiting for the node: starting (17 s)",
  ]);
});

test("an idle node is awaited while it reaches new stages", async () => {
  const { outcome, lines } = await wait((seconds) => (seconds < 400 ? `stage ${Math.floor(seconds / 80)}` : undefined));
  expect(outcome).toBe("ready");
  expect(lines).toContain("  waiting for the node: stage 4 (320 s)");
});

test("the wait ends for a node that rests, goes in circles or spins", async () => {
  expect((await wait(() => "no quorum")).outcome).toContain("no progress after 91 s: no quorum");
  expect((await wait((seconds) => `stage ${Math.floor(seconds / 5) % 2}`)).outcome).toContain("after 96 s");
  expect((await wait(() => "starting", true)).outcome).toContain("after 1801 s");
});

test.runIf(process.platform === "linux")("a process that runs is at work, and one that is gone is not", () => {
  expect(isWorking(process.pid)).toBe(true);
  expect(isWorking(0)).toBe(false);
});
