import { randomBytes } from "node:crypto";
import { openBackups } from "@revoada/backup";
import { FabricError } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { faultOf } from "@revoada/workload/internal/controller";
import {
  asStandbyVolume,
  localVolume,
  policyModeKey,
  refOf,
  valueOf,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { copyOf } from "../src/core/copy/copy.ts";
import { kindOf, selectorOf } from "../src/core/kinds.ts";
import { volumeEntries } from "../src/core/volumes.ts";
import type { Job } from "../src/job.ts";
import { restoreCopy } from "../src/restore-copy.ts";
import { fakeHost } from "./fake-host.ts";

const project = "compose.revoada.dev/project";

function object(type: string, name: string, rest: object = {}, metadata: object = {}): KubernetesObject {
  const { group, kind } = selectorOf(type);
  const apiVersion = group === "" ? "v1" : `${group}/v1`;
  return { apiVersion, kind, metadata: { name, namespace: "shop", uid: `uid-${name}`, ...metadata }, ...rest };
}

function template(spec: object = {}, container: object = {}, labels: object = { app: "web" }) {
  return { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1", ...container }], ...spec } };
}

function deployment(...parts: Parameters<typeof template>): KubernetesObject {
  const pod = template(...parts);
  const spec = { replicas: 1, selector: { matchLabels: pod.metadata.labels }, template: pod };
  return object("apps/Deployment", "web", { spec });
}

function copy(saved: readonly KubernetesObject[], volumes: Parameters<typeof copyOf>[1] = []) {
  let count = 0;
  const result = copyOf(saved, volumes, { from: "shop", to: "test", wallMs: 0, newUid: () => `new-${++count}` });
  for (const one of result.objects) expect(faultOf(refOf(one), valueOf(one))).toBeUndefined();
  const [namespace, policy, ...objects] = result.objects;
  return { ...result, namespace, policy, objects, text: JSON.stringify(objects), notes: result.notes.join("\n") };
}

test("a copy has one policy, and nothing that gives a host, a right or work for an operator", () => {
  const { objects, policy, notes } = copy([
    object("networking.k8s.io/NetworkPolicy", "open", { spec: { podSelector: {}, egress: [{}] } }),
    object("networking.k8s.io/Ingress", "web"),
    object("rbac.authorization.k8s.io/RoleBinding", "admin"),
    object("example.org/Bucket", "photos"),
    object("Endpoints", "outside"),
    object("Secret", "certificate", { type: "kubernetes.io/tls" }),
    object("Secret", "token", { type: "kubernetes.io/service-account-token" }),
    object("Secret", "password", { data: { namespace: "c2hvcA==" } }, { finalizers: ["example.org/cleanup"] }),
    object("ConfigMap", "settings", { data: { namespace: "shop", db: "db.shop.svc" } }),
  ]);
  expect(objects).toMatchObject([
    { metadata: { name: "password", namespace: "test", finalizers: [] } },
    { data: { namespace: "shop" } },
  ]);
  expect(policy).toMatchObject({
    metadata: { namespace: "test" },
    spec: { podSelector: {}, policyTypes: ["Ingress", "Egress"], ingress: [{ from: [{ podSelector: {} }] }] },
  });
  expect(notes).toMatch(
    /not in the copy: Ingress web, RoleBinding admin, Bucket photos.*\n.*shop.svc of ConfigMap settings$/,
  );
});

test("a copy publishes no port, and takes no address or name", () => {
  const ports = [{ port: 80, targetPort: 3000, nodePort: 30_080 }];
  const spec = {
    type: "LoadBalancer",
    selector: { app: "web" },
    ports,
    clusterIP: "10.96.0.9",
    externalIPs: ["192.0.2.1"],
  };
  const annotations = { "external-dns.alpha.kubernetes.io/hostname": "shop.example.org" };
  const { objects, text, forwards } = copy([
    object("Service", "web", { spec: { ...spec, loadBalancerIP: "192.0.2.2" }, status: {} }, { annotations }),
    deployment({ priorityClassName: "high" }, { ports: [{ containerPort: 22, hostPort: 2222 }] }),
  ]);
  expect(objects[0]).toMatchObject({ spec: { type: "ClusterIP" } });
  expect(text).not.toMatch(/nodePort|hostPort|192\.0|10\.96|example|high/);
  expect(forwards).toEqual(["kubectl -n test port-forward deployment/web 3000:3000"]);
});

test("a project's copy is a project of its own, on no shared network and from no directory", () => {
  const shared = "shared-network.compose.revoada.dev/proxy";
  const scopes = { "revoada.dev/dns-scopes": JSON.stringify([{ pods: `${shared}=true`, names: ["web"] }]) };
  const origin = { labels: { [project]: "shop" }, annotations: { "compose.revoada.dev/directory": "/srv/x" } };
  const { objects, text, isProject } = copy([
    deployment({}, {}, { [project]: "shop", [shared]: "true", app: "shop" }),
    object("Service", "web", { spec: { clusterIP: "None", selector: { [project]: "shop" } } }, { annotations: scopes }),
    object("Service", "revoada-published", { spec: { type: "LoadBalancer" } }),
    object("ConfigMap", "revoada-compose", { data: { version: "1" } }, origin),
  ]);
  const labels = { [project]: "test", "network.compose.revoada.dev/proxy": "true", app: "shop" };
  expect(objects).toMatchObject([
    {
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels: { ...labels, "revoada.dev/copy-of": "shop" } } },
      },
    },
    { spec: { clusterIP: "None", selector: { [project]: "test" } } },
    { data: { version: "copy" } },
  ]);
  expect([isProject, /shared-network|\/srv|uid-/.test(text)]).toEqual([true, false]);
});

test("in a copy, nothing runs by schedule, and no job runs again", () => {
  const pod = template({ restartPolicy: "Never" });
  const status = { conditions: [{ type: "Complete", status: "True" }] };
  const { objects, notes } = copy([
    object("batch/CronJob", "mail", { spec: { schedule: "@daily", jobTemplate: { spec: { template: pod } } } }),
    object("batch/Job", "import", { spec: { template: pod }, status: { active: 1 } }),
    object("batch/Job", "migrate", { spec: { template: pod }, status }),
    object("Pod", "by-hand", { spec: pod.spec }),
  ]);
  expect(objects).toMatchObject([{ spec: { suspend: true } }, { spec: { suspend: true } }, { status }]);
  expect(notes).toBe("suspended in the copy: CronJob mail\nsuspended in the copy: Job import");
});

test.each([
  ["the host's network", { hostNetwork: true, nodeName: "a" }, {}],
  ["a process", { runtimeClassName: "process" }, { command: ["true"] }],
  ["privileges", {}, { securityContext: { privileged: true } }],
  ["a device", { volumes: [{ name: "usb", hostPath: { path: "/dev/ttyUSB0" } }] }, {}],
  ["a device", {}, { resources: { limits: { "example.org/gpu": "1" } } }],
])("a program with %s stays stopped, also if it is scaled up", (why, spec, container) => {
  const { objects, notes, text } = copy([
    deployment(spec, container),
    object("Pod", "bare", { spec: template(spec, container).spec }),
  ]);
  const nodeSelector = { "revoada.dev/stopped-in-copy": "true" };
  expect(objects).toMatchObject([{ spec: { replicas: 0, template: { spec: { nodeSelector } } } }]);
  expect(text).not.toMatch(/nodeName|ttyUSB/);
  expect(notes).toMatch(new RegExp(`stopped in the copy: Deployment web, because .*${why}.*\n.*Pod bare`));
});

test("a copy mounts nothing that the live app has", () => {
  const volumes = [
    { name: "nfs", nfs: { server: "nas", path: "/media" } },
    { name: "csi", csi: { driver: "example.org" } },
    { name: "path", hostPath: { path: "/srv/photos" } },
    { name: "trick", hostPath: { path: "/etc/ssl/certs/../private" } },
    { name: "time", hostPath: { path: "/etc/localtime" } },
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}`, readOnly: true }));
  const { objects, notes } = copy([deployment({ volumes }, { volumeMounts })]);
  const emptied = volumes.slice(0, -1).map(({ name }) => ({ name, emptyDir: {} }));
  expect(objects[0]).toHaveProperty("spec.template.spec.volumes", [...emptied, volumes.at(-1)]);
  expect(notes).toMatch(/empty directory in place of \/media, its volume csi, \/srv\/photos/);
});

test("a copy's volumes are its own, end with it, and stay out of backups", () => {
  const claimOf = (name: string) =>
    object("PersistentVolumeClaim", name, { spec: { volumeName: `pvc-uid-${name}`, storageClassName: "safe" } });
  const data = claimOf("data");
  const media = claimOf("media");
  const retaining = { ...object("storage.k8s.io/StorageClass", "safe"), reclaimPolicy: "Retain" } as never;
  const pool = asStandbyVolume(localVolume(data, retaining, { node: "a", path: "" }), {
    id: "live-pool",
    primary: "a",
  });
  const saved = volumeEntries([pool], [data]).map((one) => ({ ...one, copy: { bytes: 1, method: "" } }));
  const { objects, volumes, text, notes } = copy([data, media, pool], saved);
  expect(objects.map(kindOf)).toEqual(["PersistentVolumeClaim", "PersistentVolume", "PersistentVolumeClaim"]);
  expect(objects[1]).toMatchObject({
    spec: { persistentVolumeReclaimPolicy: "Delete", claimRef: { namespace: "test", uid: objects[0]?.metadata.uid } },
  });
  expect(text).not.toMatch(/live-pool|uid-|safe/);
  expect(volumes).toMatchObject([{ name: "test/data", volume: objects[1]?.metadata.name, copy: { bytes: 1 } }]);
  expect(volumeEntries(objects.slice(1, 2), objects.slice(0, 1))[0]?.excluded).toMatch(/annotated/);
  expect(notes).toMatch(/^empty in the copy: claim media/);
});

test.each([
  ["Shop_2", {}, /lower-case/],
  ["shop", {}, /another name/],
  ["kube-system", {}, /belongs to the cluster/],
  ["blog", { replace: true }, /blog exists, and is no copy/],
  ["earlier", {}, /earlier copy.*--replace/],
  ["free", { classes: { "*": "safe" } }, /--class do not apply/],
  ["free", {}, /paused.*network-policy enforce/],
])("a copy named %s is refused before the backup is opened", async (as, more, message) => {
  const host = fakeHost();
  const namespaces = { blog: {}, earlier: { "revoada.dev/copy-of": "shop" } };
  for (const [name, labels] of Object.entries(namespaces)) {
    const value = { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
    await host.objects.write({ expect: [], writes: [{ type: "put", ref: { kind: "Namespace", name }, value }] });
  }
  const order = { id: "latest", namespace: "shop", as, ...more };
  await expect(restoreCopy({ host } as Job, order, () => expect.unreachable())).rejects.toThrow(message);
});

test("a copy is refused while a backup runs, and does not cancel it", async () => {
  const self = { id: "id-a", name: "a", isAlive: true, facts: new Map() };
  const formation = () => ({ nodes: new Map([[self.id, { role: "master", replica: "voter" }]]) });
  const host = fakeHost({
    nodes: { list: () => [self], formation },
    transport: { localId: self.id },
    random: { bytes: randomBytes },
    readAppPoint: async () => ({ objects: [deployment()], atMs: 0, node: "a", estimatedBytes: 0 }),
  });
  const enforce = {
    type: "put",
    key: privateKey(workloadKeys, policyModeKey),
    value: Buffer.from("enforced"),
  } as const;
  await host.catalog.txn({ compare: [], then: [enforce], else: [] });
  const held = [{ duty: "revoada.backup", holder: "backup on b" }];
  const grant = () => Promise.reject(new FabricError("CATALOG_DUTY_HELD", "held"));
  const revoke = vi.fn<() => Promise<void>>(async () => undefined);
  Object.assign(host.catalog, { leases: { list: async () => held, duties: () => held, grant, revoke } });
  await using backups = openBackups(host);
  const copying = backups.restore({ id: "1", historyOf: "data", namespace: "shop", as: "test" });
  await expect(copying).rejects.toMatchObject({ code: "BACKUP_BUSY" });
  expect(revoke).not.toHaveBeenCalled();
});
