import { type RunPod, silentLogger, silentMetrics } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, onTestFinished, test } from "vitest";
import { NodePolicies, type NodePoliciesOptions } from "../src/policies/node-policies.ts";

const refusal = new NodeRestrictedError("read this range");
const silence = new Error("no master answers");

/** Starts a container again on a worker whose reads fail with `before`, and from then on with `after`. */
async function restart(before: Error, after: Error, delayMs: number): Promise<string> {
  const clock = virtualClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  let failure = before;
  const policies = new NodePolicies({
    ...{ clock, signal: stop.signal, logger: silentLogger, metrics: silentMetrics, directory: import.meta.dirname },
    catalog: { range: () => Promise.reject(failure) },
    mode: { current: "unknown", isRefused: false },
    isWorker: () => true,
    whyNoRules: () => undefined,
  } as unknown as NodePoliciesOptions);
  await clock.advanceAsync(1_000);
  failure = after;
  await clock.advanceAsync(delayMs);
  const outcome = policies.admit({ id: "web", hostNetwork: false } as RunPod, false).then(() => "started", String);
  await clock.advanceAsync(20_000);
  return outcome;
}

test("a worker under masters of an earlier release restarts containers while they are away", async () => {
  expect(await restart(refusal, silence, 10_000)).toBe("started");
});

test("a container that waits for policies starts once the masters turn out to be of an earlier release", async () => {
  expect(await restart(silence, refusal, 0)).toBe("started");
});

test("a worker that has never learnt whether there are policies starts no container", async () => {
  expect(await restart(silence, silence, 0)).toContain("not in force");
});
