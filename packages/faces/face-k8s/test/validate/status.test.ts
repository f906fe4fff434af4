import { expect, test } from "vitest";
import { builtinKinds } from "../../src/kinds/builtin.ts";
import { review } from "../../src/write/review.ts";
import { faultsOf, faultsOfChange } from "../support/check-object.ts";

const pathsOf = (faults: readonly string[]) => faults.map((fault) => fault.split(":")[0]);
const ingress = (entry: object) => ({ loadBalancer: { ingress: [entry] } });
const address = { type: "InternalIP", address: "192.0.2.1" };

test.each([
  ["Deployment", { replicas: 2, readyReplicas: 2, availableReplicas: 1 }, []],
  ["Deployment", { replicas: 2, availableReplicas: 1 }, ["status.availableReplicas"]],
  ["StatefulSet", { replicas: 1, currentReplicas: 2 }, ["status.currentReplicas"]],
  ["Job", { failed: -1 }, ["status.failed"]],
  ["Service", ingress({ ip: "192.0.2.1", hostname: "a.example" }), []],
  ["Service", ingress({ ip: "a" }), ["status.loadBalancer.ingress[0].ip"]],
  ["Ingress", ingress({ hostname: "192.0.2.1" }), ["status.loadBalancer.ingress[0].hostname"]],
  ["Namespace", { phase: "Terminating" }, ["status.Phase"]],
  ["Node", { capacity: { "example.com/card": "1k", cpu: "500m" }, addresses: [address] }, []],
  [
    "Node",
    { allocatable: { pods: "1500m" }, addresses: [address, address] },
    ["status.allocatable.pods", "status.addresses[1]"],
  ],
  ["ResourceQuota", { used: { cpu: "-1" } }, ["status.used[cpu]"]],
  ["Pod", { podIPs: [{ ip: "192.0.2.1" }, { ip: "2001:db8::1" }], conditions: [{ type: "k8s.io/gate" }] }, []],
  ["Pod", { podIPs: [{ ip: "192.0.2.1" }, { ip: "192.0.2.2" }] }, ["status.podIPs"]],
  ["Pod", { conditions: [{ type: "a b" }] }, ["status.conditions[0].type"]],
])("the status of a %s, %j, has faults at %j", (kind, status, paths) => {
  expect(pathsOf(faultsOfChange(kind, {}, { status }, "status"))).toEqual(paths);
});

test("a fault of the stored status does not prevent other changes", () => {
  const status = { replicas: 1, readyReplicas: 2, collisionCount: 1 };
  const change = (fields: object) =>
    faultsOfChange("Deployment", { status }, { status: { ...status, ...fields } }, "status");
  expect(change({ observedGeneration: 2 })).toEqual([]);
  expect(pathsOf(change({ readyReplicas: 3, collisionCount: 0 }))).toEqual([
    "status.collisionCount",
    "status.readyReplicas",
  ]);
});

test.each([
  ["Never", 1, 1],
  ["OnFailure", 0, 1],
  ["OnFailure", 1, 0],
  ["Always", 0, 0],
])(
  "under the policy %s, a container that exited with %i and runs again has %i faults",
  (restartPolicy, exitCode, count) => {
    const pod = (state: object) => ({
      spec: { restartPolicy, containers: [{ name: "a", image: "a" }] },
      status: { containerStatuses: [{ name: "a", state }] },
    });
    expect(faultsOfChange("Pod", pod({ terminated: { exitCode } }), pod({ running: {} }), "status")).toHaveLength(
      count,
    );
  },
);

const template = (image: string, spec: object) => ({
  template: { spec: { containers: [{ name: "a", image }], ...spec } },
});

test("an empty enum is refused where Kubernetes tells it from an absent one, unless it was stored so", () => {
  const empty = { securityContext: { fsGroupChangePolicy: "" } };
  const fault = [expect.stringContaining('fsGroupChangePolicy: Unsupported value: ""')];
  expect(faultsOf("PodTemplate", template("a", empty))).toEqual(fault);
  expect(faultsOfChange("PodTemplate", template("a", {}), template("a", empty))).toEqual(fault);
  expect(faultsOfChange("PodTemplate", template("a", empty), template("b", empty))).toEqual([]);
  expect(faultsOf("PodTemplate", template("a", { dnsPolicy: "", tolerations: [{ key: "a", effect: "" }] }))).toEqual(
    [],
  );
});

test("a review without the stored object only warns of an empty enum", () => {
  const object = {
    apiVersion: "v1",
    kind: "PodTemplate",
    metadata: { name: "a" },
    ...template("a", { securityContext: { fsGroupChangePolicy: "" } }),
  };
  const reviews = builtinKinds
    .filter(({ kind }) => kind === "PodTemplate")
    .map((kind) => review(kind, object, undefined));
  expect(reviews).toEqual([
    { warnings: expect.arrayContaining([expect.stringContaining("would refuse template.spec")]) },
  ]);
});
