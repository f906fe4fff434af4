import { type RunPod, silentLogger, silentMetrics } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { NodePolicies, type NodePoliciesOptions } from "../src/policies/node-policies.ts";

/** Starts a container again on a worker whose reads fail. */
async function restart(): Promise<string> {
  const clock = virtualClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const policies = new NodePolicies({
    ...{ clock, signal: stop.signal, logger: silentLogger, metrics: silentMetrics, directory: import.meta.dirname },
    catalog: { range: () => Promise.reject(new Error("no master answers")) },
    mode: { current: "unknown" },
    isWorker: () => true,
    whyNoRules: () => undefined,
  } as unknown as NodePoliciesOptions);
  await clock.advanceAsync(1_000);
  const outcome = policies.admit({ id: "web", hostNetwork: false } as RunPod, false).then(() => "started", String);
  await clock.advanceAsync(20_000);
  return outcome;
}

test("a worker that has never learnt whether there are policies starts no container", async () => {
  expect(await restart()).toContain("not in force");
});
