import { expect, test } from "vitest";
import { faultsOf, faultsOfChange } from "../support/check-object.ts";

const pathsOf = (faults: readonly string[]) => faults.map((fault) => fault.split(":")[0]);
const volume = { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], local: { path: "/data" } };

test.each([
  [
    "Endpoints",
    { subsets: [{ addresses: [{ ip: "db" }], ports: [{ port: 0 }] }, {}] },
    ["subsets[0].addresses[0].ip", "subsets[0].ports[0].port", "subsets[1]"],
  ],
  [
    "EndpointSlice",
    { addressType: "IPv4", endpoints: [{ addresses: ["db"], hostname: "A" }] },
    ["endpoints[0].addresses[0]", "endpoints[0].hostname"],
  ],
  [
    "StorageClass",
    { provisioner: "a b", reclaimPolicy: "retain", volumeBindingMode: "Late" },
    ["provisioner", "reclaimPolicy", "volumeBindingMode"],
  ],
  ["PriorityClass", { value: 1, preemptionPolicy: "Always" }, ["preemptionPolicy"]],
  ["RuntimeClass", {}, ["handler"]],
  [
    "PersistentVolume",
    { spec: { ...volume, local: {}, nodeAffinity: {} } },
    ["spec.local.path", "spec.nodeAffinity.required"],
  ],
])("an invalid %s is refused at each wrong field", (kind, content, paths) => {
  expect(pathsOf(faultsOf(kind, content))).toEqual(paths);
});

test("a local volume cannot move to another node", () => {
  const on = (node: string) => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: "host", operator: "In", values: [node] }] }];
    return { spec: { ...volume, nodeAffinity: { required: { nodeSelectorTerms } } } };
  };
  expect(pathsOf(faultsOfChange("PersistentVolume", on("a"), on("b")))).toEqual(["nodeAffinity"]);
});

test("an autoscaler's behavior without policies is valid", () => {
  const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
  const spec = { scaleTargetRef, maxReplicas: 3, behavior: { scaleDown: { stabilizationWindowSeconds: 60 } } };
  expect(faultsOf("HorizontalPodAutoscaler", { spec })).toEqual([]);
});
