import { expect, test, vi } from "vitest";
import { Settlement } from "../src/util/settlement.ts";

test("the first outcome counts and runs each cleanup once, synchronously", async () => {
  const controller = new AbortController();
  const wait = new Settlement<number>(controller.signal);
  const cleanup = vi.fn<() => void>();
  wait.onSettled(cleanup);
  controller.abort(new Error("stopped"));
  wait.resolve(1);
  expect(cleanup).toHaveBeenCalledTimes(1);
  await expect(wait.promise).rejects.toThrow("stopped");
});

test("with an aborted signal nothing is started", async () => {
  const start = vi.fn<() => void>();
  await expect(Settlement.run(AbortSignal.abort(new Error("stopped")), start)).rejects.toThrow("stopped");
  expect(start).not.toHaveBeenCalled();
});

test("a start that throws rejects and releases what it had acquired", async () => {
  const cleanup = vi.fn<() => void>();
  const failed = Settlement.run(undefined, (wait) => {
    wait.onSettled(cleanup);
    throw new Error("no socket");
  });
  await expect(failed).rejects.toThrow("no socket");
  expect(cleanup).toHaveBeenCalledTimes(1);
});
