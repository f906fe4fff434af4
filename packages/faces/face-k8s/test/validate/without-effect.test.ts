import { expect, test } from "vitest";
import { builtinKinds } from "../../src/kinds.ts";
import type { Kind } from "../../src/kinds/kind.ts";
import { customDnsErrors } from "../../src/validate/custom-dns.ts";
import { warningsOf } from "../../src/validate/rules.ts";
import { faultsOf, faultsOfChange, warningsFor } from "../support/check-object.ts";

const local = "revoada.dev/local-path";

test.each([
  ["apps.v1.Deployment", { spec: { scheduling: { schedulingPolicy: { gang: {} } } } }, ["spec.scheduling"]],
  ["batch.v1.Job", { spec: { podFailurePolicy: { rules: [{ name: "a" }] } } }, ["spec.podFailurePolicy.rules[0].name"]],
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

const pathsOf = (texts: readonly string[]) => texts.map((text) => text.split(":")[0]);

test("a pod that asks for a confinement that no node provides is refused", () => {
  const volumeMounts = [{ name: "a", mountPath: "/a", bindMountOptions: ["noexec"] }];
  const securityContext = { cgroupOptions: { mountMode: "ReadOnly" }, seccompProfile: { type: "OCI" } };
  const containers = [{ name: "a", image: "a", hostCgroupNamespace: false, securityContext, volumeMounts }];
  const spec = { podNetwork: "Isolated", containers, volumes: [{ name: "a", emptyDir: {} }] };
  expect(pathsOf(faultsOf("Pod", { spec }))).toEqual([
    "spec.containers[0].securityContext.seccompProfile.type",
    "spec.podNetwork",
    "spec.containers[0].hostCgroupNamespace",
    "spec.containers[0].securityContext.cgroupOptions.mountMode",
    "spec.containers[0].volumeMounts[0].bindMountOptions",
  ]);
});

test("owners, modes and protocols that would have no effect are refused, unless they were stored", () => {
  const probe = (protocol: string) => ({ httpGet: { port: 80, protocol } });
  const containers = [{ name: "a", image: "a", livenessProbe: probe("HTTP1"), readinessProbe: probe("HTTP2") }];
  const volumes = [
    { name: "a", emptyDir: { mode: 0o700 } },
    { name: "b", secret: { secretName: "b", defaultUser: 1000 } },
  ];
  const pod = { spec: { podNetwork: "Default", containers, volumes } };
  const template = { ...pod, metadata: { labels: { a: "b" } } };
  const spec = { selector: { matchLabels: { a: "b" } }, template };
  expect(faultsOf("Deployment", { spec })).toHaveLength(3);
  expect(faultsOfChange("Deployment", { spec }, { spec: { ...spec, replicas: 2 } })).toEqual([]);
  expect(pathsOf(faultsOf("Pod", pod))).toEqual([
    "spec.volumes[0].emptyDir.mode",
    "spec.volumes[1].secret.defaultUser",
    "spec.containers[0].readinessProbe.httpGet.protocol",
  ]);
});

test("a forward of cluster DNS that would lose its encryption is refused", () => {
  const faults = (server: string) =>
    customDnsErrors({
      metadata: { name: "coredns-custom", namespace: "kube-system" },
      data: { "a.override": `forward . ${server}` },
    });
  expect(JSON.stringify(faults("tls://192.0.2.1"))).toMatch(/data\[a\.override\].*in clear/);
  expect(faults("192.0.2.1")).toEqual([]);
});
