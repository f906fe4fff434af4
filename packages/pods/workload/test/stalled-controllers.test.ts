import { expect, test, vi } from "vitest";
import { controllers } from "../src/core/engine/controllers.ts";
import { deployment, startedCluster } from "./support.ts";

test.for([
  ["scheduler-new", true],
  ["deployment", false],
] as const)("a defect in the controller %s is a problem of the whole cluster: %s", async ([name, isReported]) => {
  await using cluster = await startedCluster();
  using reconcile = vi.spyOn(controllers.get(name) ?? expect.unreachable(), "reconcile").mockImplementation(() => {
    throw new TypeError("planted");
  });
  await cluster.apply(deployment("web", 1));
  await cluster.clock.advanceAsync(45_000);
  expect(reconcile).toHaveBeenCalled();
  expect(cluster.errors.some((line) => line.includes("a task keeps failing"))).toBe(isReported);
});
