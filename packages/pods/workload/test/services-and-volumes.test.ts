import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { localVolume } from "../src/contract/local-volume.ts";
import { containerOf } from "../src/core/agent/container-spec.ts";
import { refOf } from "../src/helpers/objects.ts";
import type { Node, Secret } from "../src/types/core.ts";
import type { Service } from "../src/types/service.ts";
import type { PersistentVolume } from "../src/types/storage.ts";
import type { PersistentVolumeClaim } from "../src/types/volume.ts";
import { TestCluster } from "./support.ts";

const object = (kind: string, name: string, spec: object) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "default" },
  spec,
});
const service = (name: string, type: string) => object("Service", name, { type, ports: [{ port: 80 }] });
const claim = (spec = {}) =>
  object("PersistentVolumeClaim", "data", { resources: { requests: { storage: "2Gi" } }, ...spec });
const consumer = object("Pod", "db", {
  containers: [{ name: "main", command: ["db"] }],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
});

async function started(): Promise<TestCluster> {
  const cluster = new TestCluster([{ name: "a" }, { name: "b" }]);
  await cluster.takeDuty();
  await cluster.register();
  await cluster.clock.advanceAsync(50);
  return cluster;
}

async function apply<Type extends KubernetesObject>(cluster: TestCluster, applied: KubernetesObject): Promise<Type> {
  await cluster.apply(applied);
  await cluster.clock.advanceAsync(50);
  return (await cluster.get(refOf(applied))) as Type;
}

async function remove(cluster: TestCluster, removed: KubernetesObject): Promise<void> {
  await cluster.objects.write({ writes: [{ type: "delete", ref: refOf(removed) }] });
  await cluster.clock.advanceAsync(50);
}

test("a Service keeps its address and node port when applied again, and frees them when deleted", async () => {
  await using cluster = await started();
  const first = await apply<Service>(cluster, service("web", "NodePort"));
  expect(first.spec).toMatchObject({
    clusterIP: expect.stringMatching(/^10\.96\./),
    ports: [{ nodePort: expect.any(Number) }],
  });
  expect((await apply<Service>(cluster, service("web", "NodePort"))).spec).toEqual(first.spec);
  expect(await cluster.list("IPAddress")).toHaveLength(1);
  await remove(cluster, first);
  expect(await cluster.list("IPAddress")).toEqual([]);
});

test("an unnamed port has the empty name in its EndpointSlice", async () => {
  await using cluster = await started();
  await apply(cluster, object("Service", "web", { selector: { app: "web" }, ports: [{ port: 80 }] }));
  await apply(cluster, consumer);
  await cluster.change<Pod>(refOf(consumer), (pod) => ({
    ...pod,
    metadata: { ...pod.metadata, labels: { app: "web" } },
    status: { podIP: "10.244.0.2" },
  }));
  await cluster.clock.advanceAsync(50);
  expect(await cluster.list("EndpointSlice")).toMatchObject([{ ports: [{ name: "", port: 80 }] }]);
});

test("a load balancer waits until its port on the nodes is free", async () => {
  await using cluster = await started();
  await cluster.change<Node>({ kind: "Node", name: "a" }, (node) => ({
    ...node,
    metadata: { ...node.metadata, annotations: { "revoada.dev/pod-network": "auto" } },
    status: { ...node.status, addresses: [{ type: "InternalIP", address: "192.0.2.1" }] },
  }));
  const first = await apply<Service>(cluster, service("first", "LoadBalancer"));
  const second = await apply<Service>(cluster, service("second", "LoadBalancer"));
  expect(first.status).toMatchObject({ loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } });
  expect(second.status?.conditions?.[0]?.message).toBe("port 80/TCP of the nodes is used by Service default/first");
  expect((await apply<Service>(cluster, service("first", "LoadBalancer"))).status).toEqual(first.status);
  await remove(cluster, first);
  expect((await cluster.get<Service>(refOf(second)))?.status).toEqual(first.status);
});

test("a claim binds to the smallest volume that fits, and its pod goes to that node", async () => {
  await using cluster = await started();
  for (const [storage, node] of [
    ["1Gi", "a"],
    ["9Gi", "b"],
    ["3Gi", "b"],
  ] as const) {
    const { spec: { claimRef: _, ...spec } = {}, ...volume } = localVolume(
      claim({ resources: { requests: { storage } } }),
      undefined,
      { node, path: "/data" },
    );
    await apply(cluster, { ...volume, metadata: { name: storage.toLowerCase() }, spec } as PersistentVolume);
  }
  const boundVolume = async () => (await cluster.get<PersistentVolumeClaim>(refOf(claim())))?.spec?.volumeName;
  await apply(cluster, claim());
  expect(await boundVolume()).toBeUndefined();
  expect((await apply<Pod>(cluster, consumer)).spec.nodeName).toBe("b");
  expect(await boundVolume()).toBe("3gi");
  for (const one of [consumer, claim()]) await remove(cluster, one);
  for (const one of [claim(), consumer]) await apply(cluster, one);
  expect(await boundVolume()).toBe("9gi");
  expect((await cluster.list<PersistentVolume>("PersistentVolume")).map(({ status }) => status?.phase)).toEqual([
    "Available",
    "Released",
    "Bound",
  ]);
});

test.for([
  [{ storageClassName: "gp3" }, 'needs storageclass "gp3"'],
  [{ storageClassName: "" }, "matches no available persistentvolume"],
  [{ volumeMode: "Block" }, "needs a block device"],
] as const)("a pod with the claim %j waits and says why", async ([spec, reason]) => {
  await using cluster = await started();
  await apply(cluster, claim(spec));
  expect((await apply<Pod>(cluster, consumer)).status?.conditions?.[0]?.message).toContain(reason);
});

test("pull secrets yield their credentials, and missing or malformed ones are skipped", () => {
  const texts = { good: JSON.stringify({ auths: { "registry.test": { auth: btoa("ann:a:b") } } }), malformed: "{" };
  const secrets = new Map<string, Secret>(
    Object.entries(texts).map(([name, text]) => [
      name,
      { ...object("Secret", name, {}), data: { ".dockerconfigjson": btoa(text) } },
    ]),
  );
  const pod = {
    ...consumer,
    spec: { containers: [], imagePullSecrets: ["missing", "malformed", "good"].map((name) => ({ name })) },
  };
  expect(containerOf(pod, { name: "main" }, { secrets, configMaps: new Map() }).credentials).toEqual([
    { registry: "registry.test", username: "ann", password: "a:b" },
  ]);
});

/** Makes a node serve load balancers at `192.0.2.N`, and report the ports that its programs use. */
function reportPorts(cluster: Awaited<ReturnType<typeof started>>, name: "a" | "b", used: string) {
  const address = name === "a" ? "192.0.2.1" : "192.0.2.2";
  return cluster.change<Node>({ kind: "Node", name }, (node) => ({
    ...node,
    metadata: { ...node.metadata, annotations: { "revoada.dev/pod-network": "auto", "revoada.dev/used-ports": used } },
    status: { ...node.status, addresses: [{ type: "InternalIP", address }] },
  }));
}

test("a new load balancer waits while a program uses its port, and a serving one loses only that node", async () => {
  await using cluster = await started();
  await reportPorts(cluster, "a", "192.0.2.1:80/tcp");
  await reportPorts(cluster, "b", "192.0.2.2:80/udp =192.0.2.2:80/tcp 198.51.100.1:80/tcp");
  const web = await apply<Service>(cluster, service("web", "LoadBalancer"));
  const conditions = [{ reason: "PortInUse", message: "port 80/TCP is used by a program on node a" }];
  expect(web.status).toMatchObject({ loadBalancer: { ingress: [] }, conditions });
  const statusAfter = async (used: string) => {
    await reportPorts(cluster, "a", used);
    await cluster.clock.advanceAsync(50);
    return (await cluster.get<Service>(refOf(web)))?.status;
  };
  expect(await statusAfter("")).toMatchObject({ loadBalancer: { ingress: [{}, {}] }, conditions: [] });
  expect(await statusAfter("192.0.2.1:80/tcp")).toMatchObject({
    loadBalancer: { ingress: [{ ip: "192.0.2.2" }] },
    conditions,
  });
});

test("a load balancer that keeps clients' addresses is only at its pod's node, also while that fails its probe", async () => {
  await using cluster = await started();
  for (const name of ["a", "b"] as const) await reportPorts(cluster, name, "");
  const spec = { type: "LoadBalancer", externalTrafficPolicy: "Local", ports: [{ port: 80 }] };
  const web = await apply<Service>(cluster, object("Service", "web", spec));
  for (const [nodeName, ip] of [
    ["b", "192.0.2.2"],
    ["a", "192.0.2.1"],
  ]) {
    await cluster.apply({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: "own", namespace: "default", labels: { "kubernetes.io/service-name": "web" } },
      endpoints: [{ addresses: ["10.244.0.2"], nodeName, conditions: { ready: true, serving: false } }],
    } as KubernetesObject);
    await cluster.clock.advanceAsync(50);
    expect((await cluster.get<Service>(refOf(web)))?.status).toMatchObject({ loadBalancer: { ingress: [{ ip }] } });
  }
});

test("a Service says which of its node ports and external IPs programs use", async () => {
  await using cluster = await started();
  const given = service("web", "NodePort");
  const spec = { ...given.spec, externalIPs: ["192.0.2.2"], ports: [{ port: 22, nodePort: 30_022 }] };
  const web = await apply<Service>(cluster, { ...given, spec } as Service);
  await reportPorts(cluster, "a", "192.0.2.1:22/tcp 192.0.2.1:30022/tcp");
  await reportPorts(cluster, "b", "192.0.2.2:22/tcp");
  await cluster.clock.advanceAsync(50);
  expect((await cluster.get<Service>(refOf(web)))?.status?.conditions).toMatchObject([
    {
      message:
        "node port 30022/TCP is used by a program on node a; port 22/TCP of 192.0.2.2 is used by a program on node b",
    },
  ]);
});

/** Registers a node of the pod network with this `publicAddress`. */
function setPublicAddress(
  cluster: Awaited<ReturnType<typeof started>>,
  name: "a" | "b",
  given: string | undefined,
  used = "",
) {
  const internal = { type: "InternalIP", address: name === "a" ? "192.0.2.1" : "192.0.2.2" };
  const external = given === undefined || given === "none" ? [] : [{ type: "ExternalIP", address: given }];
  const annotations = {
    ...{ "revoada.dev/pod-network": "auto", "revoada.dev/used-ports": used },
    ...(given === "none" && { "revoada.dev/public-address": "none" }),
  };
  return cluster.change<Node>({ kind: "Node", name }, (node) => ({
    ...node,
    metadata: { ...node.metadata, annotations },
    status: { ...node.status, addresses: [internal, ...external] },
  }));
}

/** Its addresses, and the messages of its conditions. */
async function shown(cluster: Awaited<ReturnType<typeof started>>, given: Service): Promise<string> {
  await cluster.clock.advanceAsync(50);
  const { status } = (await cluster.get<Service>(refOf(given))) ?? {};
  const { ingress = [] } = (status?.loadBalancer ?? {}) as { ingress?: readonly { ip: string }[] };
  return [...ingress.map(({ ip }) => ip), ...(status?.conditions ?? []).map(({ message }) => message)].join(" ");
}

test("a load balancer follows the nodes' public addresses", async () => {
  await using cluster = await started();
  const web = await apply<Service>(cluster, service("web", "LoadBalancer"));
  for (const [a, b, expected] of [
    ["203.0.113.11", undefined, "203.0.113.11"],
    ["203.0.113.11", "203.0.113.12", "203.0.113.11 203.0.113.12"],
    ["203.0.113.11", "203.0.113.11", "203.0.113.11"],
    ["none", "none", "no node takes visitors: give one a --public-address"],
    ["none", undefined, "192.0.2.2"],
  ] as const) {
    await setPublicAddress(cluster, "a", a);
    await setPublicAddress(cluster, "b", b);
    expect(await shown(cluster, web)).toBe(expected);
  }
});

test("only the ports in use at a public address keep a load balancer waiting", async () => {
  await using cluster = await started();
  await setPublicAddress(cluster, "a", "203.0.113.11", "203.0.113.11:80/tcp");
  await setPublicAddress(cluster, "b", undefined, "192.0.2.2:80/tcp");
  const web = await apply<Service>(cluster, service("web", "LoadBalancer"));
  expect(await shown(cluster, web)).toBe("port 80/TCP is used by a program on node a");
  await setPublicAddress(cluster, "a", "203.0.113.11");
  expect(await shown(cluster, web)).toBe("203.0.113.11");
});

test.for([
  [{}, "visitors come in at a, where the Service has no pod: run one there, or set externalTrafficPolicy to Cluster"],
  [{ "revoada.dev/forward-without-local-pod": "true" }, "203.0.113.11"],
] as const)(
  "with the policy Local, a pod at home and the annotations %j, a load balancer shows: %s",
  async ([annotations, expected]) => {
    await using cluster = await started();
    await setPublicAddress(cluster, "a", "203.0.113.11");
    await setPublicAddress(cluster, "b", undefined);
    const given = object("Service", "web", {
      type: "LoadBalancer",
      externalTrafficPolicy: "Local",
      ports: [{ port: 80 }],
    });
    const web = await apply<Service>(cluster, { ...given, metadata: { ...given.metadata, annotations } });
    await cluster.apply({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: "own", namespace: "default", labels: { "kubernetes.io/service-name": "web" } },
      endpoints: [{ addresses: ["10.244.0.2"], nodeName: "b", conditions: { ready: true } }],
    } as KubernetesObject);
    expect(await shown(cluster, web)).toBe(expected);
  },
);
