import { once } from "node:events";
import { createServer } from "node:net";
import { type FacePlugin, silentLogger } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { retry } from "@revoada/utils";
import { expect, onTestFinished, test, vi } from "vitest";
import { FaceHost } from "../../src/faces/face-host.ts";
import { createMetrics } from "../../src/monitoring/metrics.ts";
import type { TaskRunnerOptions } from "../../src/thread/task-runner.ts";
import { facePlugin } from "./faulty-face.ts";
import { idleTask } from "./idle-task.ts";
import { testServices } from "./services.ts";

const faulty = facePlugin({ listen: "127.0.0.1:0" });

/** The back-off follows a virtual clock. */
function host(plugins: readonly FacePlugin[], limits: Partial<TaskRunnerOptions> = {}) {
  const clock = virtualClock();
  const metrics = createMetrics();
  const error = vi.fn<() => void>();
  const services = testServices({ clock, metrics, logger: { ...silentLogger, error } }, limits);
  const faces = FaceHost.start(plugins, services);
  onTestFinished(() => faces[Symbol.asyncDispose]());
  /** Resolves with the first face's URL. */
  const until = async (...states: string[]): Promise<string> => {
    await expect.poll(() => faces.reports().map(({ state }) => state)).toEqual(states);
    return faces.reports()[0]?.endpoints[0] ?? "";
  };
  return { faces, services, tasks: services.tasks, clock, metrics, error, until };
}

async function ask(url = ""): Promise<{ threadId: number; nowMs: number }> {
  return (await fetch(url)).json() as never;
}

test("faces share one thread with the node's monotonic clock, and one without a source runs in the caller's", async () => {
  const { faces, until } = host([faulty, facePlugin({ name: "other" }), { ...faulty, source: undefined }]);
  await until("serving", "serving", "serving");
  const beforeMs = performance.now();
  const [one, other, local] = await Promise.all(faces.reports().map(({ endpoints }) => ask(endpoints[0])));
  expect(one?.threadId).toBeGreaterThan(0);
  expect([other?.threadId, local?.threadId]).toEqual([one?.threadId, 0]);
  expect(one?.nowMs).toBeGreaterThan(beforeMs);
  expect(one?.nowMs).toBeLessThan(performance.now());
});

test("a crash of the thread leaves a gap in the audit log, and a stop leaves none", async () => {
  const gap = vi.fn<(cause: string) => void>();
  const services = testServices({ clock: virtualClock(), auditLog: { append: () => undefined, gap } });
  {
    await using stopped = FaceHost.start([faulty], services);
    await stopped.awaitStart("faulty");
  }
  expect(gap).not.toHaveBeenCalled();
  await using faces = FaceHost.start([faulty], services);
  await ask(`${(await faces.awaitStart("faulty"))?.endpoints[0]}/throw`);
  await expect.poll(() => gap.mock.calls).toEqual([["face-thread-failed"]]);
});

test.for([
  ["spin", "stall", "held its event loop", { stallMs: 2000 }],
  ["throw", "crash", "JSON", {}],
  ["reject", "crash", "nobody handles this", {}],
  ["exit", "crash", "exited with code 3", {}],
  ["array", "memory", "its limit is 128 MiB", { memoryBytes: 2 ** 27 }],
  ["buffers", "memory", "its limit is 128 MiB", { memoryBytes: 2 ** 27 }],
] as const)(
  "after the fault %s a face is reported, and served again on its port",
  async ([fault, reason, text, limits]) => {
    const { faces, tasks, clock, metrics, error, until } = host([faulty], limits);
    const url = await until("serving");
    await ask(`${url}/${fault}`);
    await until("failed");
    expect(faces.reports()[0]).toMatchObject({ endpoints: [], error: expect.stringContaining(text) });
    clock.advance(500);
    expect(await until("serving")).toBe(url);
    expect(tasks.restarts()).toEqual([{ task: "face/faulty", count: 1, error: expect.stringContaining(text) }]);
    expect(metrics.render()).toContain(`revoada_face_restarts_total{reason="${reason}",task="face/faulty"} 1`);
    expect(error).toHaveBeenCalledOnce();
  },
);

test("a face whose chosen port was taken during its restart gets another one", async () => {
  const { faces, clock, until } = host([faulty]);
  const url = await until("serving");
  await ask(`${url}/exit`);
  await until("failed");
  const occupant = createServer().listen(Number(new URL(url).port), "127.0.0.1");
  onTestFinished(() => void occupant.close());
  await once(occupant, "listening");
  clock.advance(500);
  await expect.poll(() => faces.reports()[0]?.error).toContain("EADDRINUSE");
  clock.advance(1000);
  expect(await until("serving")).not.toBe(url);
});

test("a face that crashes at every start backs off, and takes the others with it only once", async () => {
  const { services, tasks, clock, until } = host([faulty, facePlugin({ name: "bad", atStart: "exit" })]);
  void retry("the task failed", services, () => tasks.run({ kind: "service", ...idleTask }, services));
  const run = vi.spyOn(tasks, "run");
  const counts = () => Object.fromEntries(tasks.restarts().map(({ task, count }) => [task, count]));
  await until("failed", "failed");
  clock.advance(500);
  await expect.poll(() => counts()["face/bad"]).toBe(2);
  await clock.advanceAsync(999);
  expect(run).toHaveBeenCalledTimes(3);
  clock.advance(1);
  await expect.poll(counts).toEqual({ "face/bad": 3, "face/faulty": 1, idle: 1 });
  await ask(await until("serving", "failed"));
});
