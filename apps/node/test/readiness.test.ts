import { expect, test } from "vitest";
import { whyFormationNotReady, whyNodeNotReady, whyNodesNotReady } from "../src/readiness.ts";

const member = (id: string, change = {}) => ({
  ...{ id, name: id, status: "alive", state: "active", replica: "voter" },
  ...change,
});
const voters = ["a", "b", "c"].map((id) => member(id));
const withoutC = [member("a"), member("b"), member("c", { status: "dead" })];
const withWorker = (change: object) => ({ members: [...voters, member("w", { replica: "none", ...change })] });
const nodeOf = (id: string, spec = {}, status = {}) => ({
  metadata: { name: id },
  spec: { providerID: `revoada://${id}`, ...spec },
  status: { capacity: {}, conditions: [{ type: "Ready", status: "True" }], ...status },
});
const taint = (key: string) => ({ taints: [{ key, effect: "NoSchedule" }] });

function whyNotReady(change: object, nodeOfC: object = nodeOf("c"), count = 1): string | undefined {
  const status: any = {
    ...{ state: "active", role: "master", replica: "voter", condition: "healthy", members: voters },
    ...{ faces: [{ name: "kubernetes", state: "serving" }], runtimes: [{ name: "cri", state: "unused" }] },
    consensus: { voters: ["a", "b", "c"], joint: false },
    duties: [{ duty: "workloads", nodes: ["a"] }],
    chain: { height: 5, sealedHeight: 5 },
    ...change,
  };
  const nodes: any = [nodeOf("a"), nodeOf("b"), nodeOfC];
  return whyNodeNotReady(status) ?? whyFormationNotReady(status) ?? whyNodesNotReady(status, nodes, count);
}

test.for<[string, object]>([
  ["the voters are changing", { consensus: { voters: ["a"], joint: false } }],
  ["the voters are changing", { consensus: { voters: ["a", "b", "x"], joint: false } }],
  ["the voters are changing", { consensus: { voters: ["a", "b", "c"], joint: true } }],
  ["1 of 3 nodes are there", { condition: "forming", awaits: "1 of 3 nodes are there" }],
  ["the cluster has no quorum", { condition: "no-quorum" }],
  ["1 of 3 voters is down", { condition: "degraded", reason: "1 of 3 voters is down" }],
  ["the voter c does not answer", { members: [member("a"), member("b"), member("c", { status: "suspect" })] }],
  ["no answer from c", { condition: "no-quorum", members: withoutC }],
  ["no answer from c", { condition: "degraded", members: withoutC }],
  ["TOPOLOGY_BROKEN", { condition: "forming", problems: [{ message: "TOPOLOGY_BROKEN", failsHealth: true }] }],
  ["the cluster is switching to five", { switching: { to: "five" } }],
  ["not sealed yet", { chain: { height: 6, sealedHeight: 5 } }],
  ["no master runs the controllers", { duties: [{ duty: "workloads", nodes: [] }] }],
  ["kubernetes: EADDRINUSE", { faces: [{ name: "kubernetes", state: "failed", error: "EADDRINUSE" }] }],
  ["services: still starting", { runtimes: [{ name: "services", state: "starting" }] }],
  ["node w is joining", withWorker({ state: "joining" })],
  ["node w is returning", withWorker({ state: "failed" })],
  ["node w does not answer", withWorker({ status: "suspect" })],
  ["node w has not registered yet", withWorker({})],
])("a cluster is not ready while %s", ([reason, change]) => {
  expect(whyNotReady(change)).toContain(reason);
});

test.for<[string, object]>([
  ["has not registered yet", nodeOf("c", {}, { capacity: undefined })],
  ["has not registered yet", nodeOf("the machine that had its name")],
  ["is not ready: no runtime", nodeOf("c", {}, { conditions: [{ type: "Ready", message: "no runtime" }] })],
  ["has the taint node.kubernetes.io/unreachable", nodeOf("c", taint("node.kubernetes.io/unreachable"))],
  ["has the taint node.kubernetes.io/disk-pressure", nodeOf("c", taint("node.kubernetes.io/disk-pressure"))],
])("a cluster is not ready while a node %s", ([reason, node]) => {
  expect(whyNotReady({}, node)).toBe(`node c ${reason}`);
});

test("an operator's cordon or taint keeps no cluster from being ready", () => {
  const cordon = { unschedulable: true, ...taint("node.kubernetes.io/unschedulable") };
  for (const spec of [{}, cordon, taint("example.org/gpu")]) expect(whyNotReady({}, nodeOf("c", spec))).toBeUndefined();
});

test("a dead worker is waited for only if the count asks for it", () => {
  const dead = withWorker({ status: "dead", state: "failed" });
  expect(whyNotReady(dead)).toBeUndefined();
  expect(whyNotReady(dead, nodeOf("c"), 4)).toBe("3 of 4 nodes are alive");
});

test("a node without a replica does not wait for a log that it lacks", () => {
  expect(whyNotReady({ role: "worker", replica: "none", consensus: { voters: [], joint: false } })).toBeUndefined();
});
