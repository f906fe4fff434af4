import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Clock, FabricError } from "@revoada/fabric";
import { expect, onTestFinished, test } from "vitest";
import { awaitContainerd } from "../src/setup/containerd.ts";
import { isWorking, waitFor } from "../src/setup/waiting.ts";

function skippingClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    nextTurn: queueMicrotask,
    schedule(delayMs, callback) {
      nowMs += delayMs;
      queueMicrotask(callback);
      return () => undefined;
    },
  };
}

/** Waits under a clock that skips each pause. `reasonAt` gives undefined once the node is ready. */
async function wait(reasonAt: (seconds: number) => string | Error | undefined, isBusy = false) {
  const clock = skippingClock();
  const lines: string[] = [];
  const attempt = async (): Promise<string> => {
    const reason = reasonAt(clock.monotonicMs() / 1000);
    if (reason !== undefined) throw reason instanceof Error ? reason : new Error(reason);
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

test.each([
  ["CONTROL_TIMEOUT", "ready"],
  ["RAFT_OUTCOME_UNKNOWN", "ready"],
  ["ADDRESS_INVALID", "failed"],
] as const)("after %s, the wait ends as %s", async (code, outcome) => {
  expect(await wait((seconds) => (seconds < 1 ? new FabricError(code, "failed") : undefined))).toMatchObject({
    outcome,
  });
});

test("containerd is awaited while its CRI plugin starts, and another refusal ends the wait", async () => {
  const folder = mkdtempSync(join(tmpdir(), "revoada-cri-"));
  const socket = join(folder, "socket");
  const refusals = ["server is not initialized yet", "broken"];
  const server = createServer().on("stream", (stream: ServerHttp2Stream) =>
    stream.resume().respond({ "grpc-status": 2, "grpc-message": refusals.shift() }, { endStream: true }),
  );
  onTestFinished(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });
  await once(server.listen(socket), "listening");
  const options = { clock: skippingClock(), signal: new AbortController().signal, say: () => undefined };
  await expect(awaitContainerd(socket, options)).rejects.toThrow("broken");
});

test.runIf(process.platform === "linux")("a process that runs is at work, and one that is gone is not", () => {
  expect(isWorking(process.pid)).toBe(true);
  expect(isWorking(0)).toBe(false);
});
