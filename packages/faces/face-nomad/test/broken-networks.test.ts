import { networkTaint } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { job, readyNode, task } from "./support/jobs.ts";
import { cluster } from "./support/simulated.ts";

const docker = (config = {}) => ({ Tasks: [task("", { Driver: "docker", Config: { image: "shop", ...config } })] });

/** `reason` is that of a fault of its pod network. */
function containerNode(name: string, reason?: string) {
  const { spec, status, ...node } = readyNode(name, name.repeat(64));
  const fault = reason === undefined ? [] : [{ type: "NetworkUnavailable", status: "True", reason }];
  return {
    ...node,
    spec: { ...spec, taints: fault.map(() => ({ ...networkTaint, effect: "NoSchedule" })) },
    status: { ...status, runtimeHandlers: [{ name: "cri" }], conditions: [...(status?.conditions ?? []), ...fault] },
  };
}

/** Runs the job on `a`, whose pod network then fails. Resolves with the nodes of its allocations. */
async function placesAfter(reason: string, definition: object, others = "b") {
  const nomad = await cluster("");
  await nomad.store(containerNode("a"));
  await nomad.run(definition);
  await nomad.step();
  for (const name of others) await nomad.store(containerNode(name));
  await nomad.store(containerNode("a", reason));
  for (let count = 0; count < 4; count += 1) await nomad.step();
  return nomad.liveValues("NodeName");
}

test("a service leaves a node whose pod network keeps failing, and not before", async () => {
  expect(await placesAfter("ProbesFail", job({}, { ...docker(), Count: 2 }))).toBe("aa");
  expect(await placesAfter("ProbesKeepFailing", job({}, { ...docker(), Count: 2 }))).toBe("bb");
});

test("an allocation stays if no other node has a place for it", async () => {
  expect(await placesAfter("ProbesKeepFailing", job({}, docker()), "")).toBe("a");
});

test.for([
  ["batch work", job({ Type: "batch" }, docker())],
  ["a sticky disk", job({}, { ...docker(), EphemeralDisk: { Sticky: true } })],
  ["the host's network", job({}, docker({ network_mode: "host" }))],
] as const)("an allocation with %s stays", async ([, definition]) => {
  expect(await placesAfter("ProbesKeepFailing", definition)).toBe("a");
});
