import type { AgentCall, ServiceHost } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { expect, test } from "vitest";
import { measureMemory } from "../src/usage.ts";
import { TestCluster } from "./cluster.ts";

test("a node whose statistics hang holds up only one measurement, and is waited for again once it has answered", async () => {
  const { clock, nodes } = await TestCluster.of(["a"], 1);
  let statisticsMs = 60_000;
  async function* answer({ verb }: AgentCall) {
    if (verb === "statistics") await sleep(statisticsMs, { clock });
    const pods = [{ uid: "pod", containers: [{ memoryBytes: 5 }] }];
    const value = verb === "statistics" ? pods : { memoryBytes: 2 ** 30, usedMemoryBytes: 0 };
    yield { channel: "stdout", bytes: Buffer.from(JSON.stringify(value)) };
  }
  const open = async (_node: unknown, call: AgentCall) => ({
    receive: () => answer(call),
    [Symbol.asyncDispose]: async () => undefined,
  });
  const access = { agents: { open } };
  const service = (() => access) as ServiceHost["service"];
  const measure = async () => {
    const startMs = clock.monotonicMs();
    const usage = await clock.run(measureMemory({ nodes, service, clock }));
    return { tookMs: clock.monotonicMs() - startMs, pods: usage.get("a")?.pods.size };
  };
  expect(await measure()).toEqual({ tookMs: 2_000, pods: 0 });
  expect(await measure()).toEqual({ tookMs: 200, pods: 0 });
  await clock.advanceAsync(2_000);
  statisticsMs = 500;
  await measure();
  await clock.advanceAsync(500);
  expect(await measure()).toEqual({ tookMs: 500, pods: 1 });
});
