import { expect, test } from "vitest";
import { builtinKinds } from "../../src/kinds.ts";
import type { Kind } from "../../src/kinds/kind.ts";
import { warningsOf } from "../../src/validate/rules.ts";

const local = "revoada.dev/local-path";

test.each([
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
