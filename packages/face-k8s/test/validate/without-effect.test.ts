import { expect, test } from "vitest";
import { builtinKinds } from "../../src/kinds.ts";
import type { Kind } from "../../src/kinds/kind.ts";
import { warningsOf } from "../../src/validate/rules.ts";
import { faultsOf, faultsOfChange, warningsFor } from "../support/check-object.ts";

const local = "revoada.dev/local-path";

test.each([
  ["core.v1.Secret", { type: "bootstrap.kubernetes.io/token" }, ["type"]],
  [
    "core.v1.Service",
    { metadata: { annotations: { "service.kubernetes.io/topology-mode": "Auto" } } },
    ["metadata.annotations"],
  ],
  ["core.v1.Service", { spec: { type: "LoadBalancer", loadBalancerIP: "192.0.2.1" } }, []],
  [
    "core.v1.PersistentVolume",
    { spec: { iscsi: { lun: 1 }, mountOptions: [], volumeMode: "Filesystem" } },
    ["spec.iscsi"],
  ],
  ["core.v1.PersistentVolume", { spec: { csi: { driver: "a" }, mountOptions: ["ro"], volumeMode: "Block" } }, []],
  ["storage.v1.StorageClass", { provisioner: "rancher.io/local-path", parameters: { nodePath: "/" } }, ["parameters"]],
  ["storage.v1.StorageClass", { provisioner: local, volumeBindingMode: "Immediate" }, ["volumeBindingMode"]],
  ["storage.v1.StorageClass", { provisioner: local, allowVolumeExpansion: true }, ["allowVolumeExpansion"]],
  ["storage.v1.StorageClass", { provisioner: "example.org/disk", allowVolumeExpansion: true }, []],
  ["autoscaling.v2.HorizontalPodAutoscaler", { spec: { metrics: [{ type: "Resource" }, { type: "Pods" }] } }, []],
  ["certificates.v1.CertificateSigningRequest", { spec: { signerName: "kubernetes.io/kube-apiserver-client" } }, []],
  [
    "certificates.v1.CertificateSigningRequest",
    { spec: { signerName: "kubernetes.io/kubelet-serving" } },
    ["spec.signerName"],
  ],
])("%s with %j warns of %j", (type, fields, paths) => {
  const kind = builtinKinds.find((one) => one.type === type) as Kind;
  const warnings = warningsOf(kind, { metadata: { name: "a" }, ...fields });
  expect(warnings.map((text) => text.split(": has no effect")[0])).toEqual(paths);
});

test("a pod that asks for huge pages is warned that it will not start", () => {
  const containers = [{ name: "a", image: "a", resources: { limits: { memory: "1Gi", "hugepages-2Mi": "4Mi" } } }];
  expect(warningsFor("Pod", { spec: { containers } })).toEqual([
    "spec.containers[0].resources.limits[hugepages-2Mi]: is not supported on this cluster, so the pod will not start",
  ]);
});

test("a Service that needs IPv6 is refused, unless it was stored so", () => {
  const spec = { ports: [{ port: 80 }], ipFamilyPolicy: "RequireDualStack", ipFamilies: ["IPv4", "IPv6"] };
  const paths = faultsOf("Service", { spec }).map((fault) => fault.split(":")[0]);
  expect(paths).toEqual(["spec.ipFamilyPolicy", "spec.ipFamilies[1]"]);
  expect(faultsOf("Service", { spec: { ...spec, clusterIP: "None" } })).toEqual([]);
  expect(faultsOfChange("Service", { spec }, { spec: { ...spec, ports: [{ port: 81 }] } })).toEqual([]);
});
