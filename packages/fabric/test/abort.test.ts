import { getEventListeners } from "node:events";
import { expect, test } from "vitest";
import { onAbort, reusableAbortController } from "../src/util/abort.ts";

test.each([
  ["plain", () => new AbortController()],
  ["reusable", reusableAbortController],
])("aborting a %s controller calls only the listeners that were not released", (_, create) => {
  const controller = create();
  const called = new Set();
  const listen = (name: string) => onAbort(controller.signal, () => called.add(name));
  listen("earlier call")();
  const [a, , , d] = ["a", "b", "c", "d"].map(listen);
  for (const release of [a, d, a]) release?.();
  controller.abort();
  expect(called).toEqual(new Set(["b", "c"]));
});

test("subscriptions share one event listener, which is removed with the last", () => {
  const { signal } = new AbortController();
  const releases = [1, 2, 3].map(() => onAbort(signal, () => {}));
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  for (const release of releases) release();
  expect(getEventListeners(signal, "abort")).toHaveLength(0);
});
