import type { Translation } from "@revoada/compose";
import type { ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { addressOfAnnotation, apiAddressReason, type Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { ProjectApi } from "../src/deploy/api/project-api.ts";
import type { Workload } from "../src/deploy/cluster/workloads.ts";
import { withFollowers } from "../src/deploy/deployment/plan.ts";
import { awaitAddress, type ExposedObject, seesClients } from "../src/deploy/network/addresses.ts";
import { asPublished, publish } from "../src/deploy/network/client-address.ts";
import { certificateProblem } from "../src/deploy/network/hosts.ts";
import { checkLoopbackPorts, warnIfTaken } from "../src/deploy/network/loopback-ports.ts";
import { whyPartial } from "../src/deploy/network/visit.ts";
import { unstableDependenciesOf } from "../src/migrations/pods.ts";
import { publishedName } from "../src/names.ts";
import { callerWith } from "./callers.ts";
import { after, convert, find, podOf, port, volume, warningsOf } from "./projects.ts";

type Assign = (service: ExposedObject) => NonNullable<ExposedObject["status"]>;

const at = (...addresses: string[]) => ({ loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } });
const floating = (reason: string) => ({
  ...at("192.0.2.100"),
  conditions: [{ type: "FloatingAddress", status: "True", reason } as const],
});
const unserved = (message: string) => ({
  conditions: [{ type: "FloatingAddress", status: "False", message } as const],
});
const besideTraefik: Assign = (service) =>
  seesClients(service) ? unserved("it already follows the pods of Traefik") : floating(apiAddressReason);

/** A cluster that has only the load balancer, and assigns its address at once. */
function clusterThat(assign: Assign) {
  const cluster: { live?: ExposedObject | undefined } = {};
  const call: ClusterClient["call"] = async (_path, { method, body }) => {
    if (method === "DELETE") cluster.live = undefined;
    if (method === "PATCH") cluster.live = { ...(body as ExposedObject), status: assign(body as ExposedObject) };
    if (cluster.live === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", "absent");
    return cluster.live as never;
  };
  const caller = callerWith();
  return { cluster, caller, api: new ProjectApi({ call } as ClusterClient, "shop", caller) };
}

const nodes = (length: number) => Array.from({ length }, () => ({}) as Node);
const git = { ports: [port("2222", 22)] };
const stateless = () => convert({ git });
const withData = () => convert({ git: { ...git, volumes: [volume("rows")] } }, { top: { volumes: { rows: {} } } });
const withHost = () => convert({ git }, { flags: { host: ["git:80=example.org"] } });

test.each<[string, Assign, () => Translation, number]>([
  ["an address of its own", () => floating("AddressAssigned"), stateless, 3],
  ["the APIs' address on a single machine", () => floating(apiAddressReason), stateless, 1],
  ["a single machine without a pool", () => at("192.0.2.11"), stateless, 1],
  ["data and no pool", () => at("192.0.2.11", "192.0.2.12"), withData, 2],
])("with %s, the ports see their clients", async (_, assign, translated, count) => {
  const { api, cluster, caller } = clusterThat(assign);
  const translation = translated();
  await publish(api, translation, nodes(count));
  expect(seesClients(cluster.live)).toBe(true);
  expect(await asPublished(api, translation)).toBe(translation);
  expect(caller.events).toEqual([]);
});

test.each<[string, Assign, () => Translation, number, string]>([
  ["Traefik's address", besideTraefik, stateless, 1, "for this project alone"],
  ["the APIs' address on three machines", () => floating(apiAddressReason), withData, 3, "for this project alone"],
  ["the last address, which its host needs", () => floating(apiAddressReason), withHost, 1, "for this project alone"],
  ["neither data nor a pool", () => at("192.0.2.11", "192.0.2.12"), stateless, 2, "without a floating address"],
])("with %s, they do not, and this up and the next say why", async (_, assign, translated, count, why) => {
  const { api, cluster, caller } = clusterThat(assign);
  const translation = translated();
  await publish(api, translation, nodes(count));
  expect(cluster.live?.spec?.externalTrafficPolicy).toBe("Cluster");
  const applied = await asPublished(api, translation);
  expect(seesClients(find(applied, "Service", publishedName))).toBe(false);
  expect(JSON.stringify(caller.events)).toContain(why);
  const next = convert({ git }, { cluster: after(applied) });
  expect(seesClients(find(next, "Service", publishedName))).toBe(false);
  expect(warningsOf(next)).toContain(why);
});

test.each<[string, Assign, number, string]>([
  ["Traefik's address", besideTraefik, 1, "get no address"],
  ["the APIs' address on three machines", () => floating(apiAddressReason), 3, "for this project alone"],
  ["neither data nor a pool", () => at("192.0.2.11", "192.0.2.12"), 2, "without a floating address"],
])("with %s, a mail port is refused, and is not left open", async (_, assign, count, why) => {
  const { api, cluster } = clusterThat(assign);
  await expect(publish(api, convert({ mail: { ports: [port("25", 25)] } }), nodes(count))).rejects.toThrow(why);
  expect(cluster.live).toBeUndefined();
});

test("the repeat of a first up that failed keeps the clients' addresses on a single machine", async () => {
  const { api, cluster } = clusterThat(() => floating(apiAddressReason));
  await publish(api, stateless(), nodes(1));
  await publish(api, stateless(), nodes(1));
  expect(seesClients(cluster.live)).toBe(true);
});

test("without a pool, up says that a failover changes the address of ports that see their clients", async () => {
  const { api, caller } = clusterThat(() => at("192.0.2.12"));
  await publish(api, withData(), nodes(2));
  expect(await awaitAddress(api, withData())).toBe("192.0.2.12");
  expect(caller.events).toEqual([{ type: "warning", text: expect.stringContaining("a failover changes") }]);
});

test("ports that have seen their clients are refused an address on which they would not", async () => {
  const { api, cluster } = clusterThat(besideTraefik);
  const again = convert({ git }, { cluster: after(stateless()) });
  await expect(publish(api, again, nodes(1))).rejects.toThrow("keep-client-address: false");
  expect(cluster.live).toBeUndefined();
});

test("an up that leaves out the services with ports promises nothing about their clients", async () => {
  const whole = stateless();
  const objects = whole.objects.filter(({ metadata }) => metadata.name !== publishedName);
  const applied = await asPublished(clusterThat(besideTraefik).api, { ...whole, objects });
  expect(convert({ git }, { cluster: after(applied) }).clientAddress?.isPromised).toBe(false);
});

test("a port on loopback that another project has on the same machine is refused", async () => {
  const services = { proxy: { network_mode: "host" }, web: { ports: [port("8080", 80)] } };
  const check = (namespace: string, node: string[]) => {
    const translation = convert(services, { flags: { node } });
    const rival = { metadata: { namespace, name: "web" }, spec: { ...podOf(translation).spec, nodeName: "attic" } };
    const client = { call: async () => ({ items: [rival] }) } as unknown as ClusterClient;
    return checkLoopbackPorts(new ProjectApi(client, "shop", callerWith()), translation, []);
  };
  for (const node of [[], ["attic"]])
    await expect(check("wiki", node)).rejects.toThrow("127.0.0.1:8080, which the pod wiki/web has on node attic");
  await check("wiki", ["cellar"]);
  await check("shop", ["attic"]);
});

test.for([
  ["0100007F:1538", 1],
  ["00000000:1538", 1],
  ["00000000000000000000000000000000:1538", 1],
  ["0000000000000000FFFF00000100007F:1538", 1],
  ["3500007F:1538", 0],
  ["00000000000000000000000001000000:1538", 0],
  ["0100007F:0050", 0],
] as const)("a program of the host at %s gives %d warnings about 127.0.0.1:5432", async ([socket, count]) => {
  const translation = convert({ app: { network_mode: "host" }, db: { ports: [port("5432", 80)] } });
  const running = ["app", "db"].map((name) => {
    const pod = { ...podOf(translation, name), status: { phase: "Running" } } as Pod;
    return { workload: find(translation, "Deployment", name) as Workload, pods: [pod], oldPods: [] };
  });
  const frames = [
    { channel: "stdout", bytes: Buffer.from(`  sl  local_address\n   0: ${socket} 00000000:0000 0A \n`) },
    { channel: "exit" },
  ];
  const exec = async () => ({ receive: () => frames, [Symbol.dispose]: () => undefined });
  const caller = callerWith();
  await warnIfTaken(new ProjectApi({ exec } as unknown as ClusterClient, "shop", caller), running);
  const warning = { type: "warning", text: expect.stringMatching(/listens at 127.0.0.1:5432.*instead of db/) };
  expect(caller.events).toEqual(Array.from({ length: count }, () => warning));
});

test("a pod from before its dependency had a stable address follows that one's update, and a later pod does not", () => {
  const translation = convert({ api: {}, front: { depends_on: { api: {} } } });
  const [api, front] = ["api", "front"].map((name) => find(translation, "Deployment", name)) as [Workload, Workload];
  const live = { workload: front, pods: [{ metadata: { creationTimestamp: "2027-01-02" } } as Pod], oldPods: [] };
  const restarts = (isChanged: boolean, ...reserved: string[]) => {
    const services = reserved.map((creationTimestamp) => ({
      metadata: { creationTimestamp, annotations: { [addressOfAnnotation]: "api" } },
    }));
    const unstableDependencies = unstableDependenciesOf(live, services as unknown as KubernetesObject[]);
    return withFollowers([
      { workload: api, live: undefined, isChanged },
      { workload: front, live, isChanged: false, unstableDependencies },
    ])[1]?.isChanged;
  };
  expect([restarts(true), restarts(true, "2027-01-03")]).toEqual([true, true]);
  expect([restarts(false), restarts(true, "2027-01-02")]).toEqual([false, false]);
});

function machine(address: string, external?: string): Node {
  const addresses = [{ type: "InternalIP", address }, ...(external ? [{ type: "ExternalIP", address: external }] : [])];
  const metadata = { name: address, annotations: { "revoada.dev/pod-network": "auto" } };
  return { apiVersion: "v1", kind: "Node", metadata, status: { addresses, runtimeHandlers: [{ name: "cri" }] } };
}

test.each<[string, readonly Node[], readonly string[], () => Translation]>([
  ["rented servers", [machine("203.0.113.11"), machine("203.0.113.12")], ["203.0.113.11", "203.0.113.12"], stateless],
  [
    "one public machine in a VPN",
    [machine("192.0.2.11"), machine("192.0.2.12", "203.0.113.11")],
    ["203.0.113.11"],
    withData,
  ],
])(
  "on %s, the ports answer wherever their pods run, and up advises DNS records instead of a pool",
  async (_, machines, addresses, translated) => {
    const { api, cluster, caller } = clusterThat(() => at(...addresses));
    const translation = translated();
    await publish(api, translation, machines);
    expect(cluster.live?.spec?.externalTrafficPolicy).toBe("Cluster");
    const applied = await asPublished(api, translation, machines);
    await awaitAddress(api, translation, machines);
    const said = JSON.stringify(caller.events) + warningsOf(convert({ git }, { cluster: after(applied) }));
    expect(said).toContain("DNS record");
    expect(said).not.toContain("pool");
  },
);

test("a host that fails at one of its public addresses is in doubt, and one that fails at a master in a LAN is not", () => {
  const visits = [{ type: "answers" }, { type: "fails", why: "no connection" }] as const;
  expect(whyPartial(["198.51.100.11", "203.0.113.12"], visits)).toBe(
    "some visitors may fail, at 203.0.113.12: no connection",
  );
  expect(whyPartial(["192.0.2.11", "192.0.2.12"], visits)).toBeUndefined();
});

test("a failing certificate is named with its next attempt, and the command that brings that forward", () => {
  const status = {
    secret: "web",
    hosts: ["a.example.org"],
    state: "failing",
    message: "no DNS",
    nextTry: "2027-01-05T12:00:00Z",
  };
  const annotations = { "kubernetes.io/tls-acme": "true", "revoada.dev/https": JSON.stringify([status]) };
  const ingress = { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { name: "web", annotations } };
  expect(certificateProblem(ingress, "a.example.org")).toMatch(/no DNS .*2027-01-05T12:00:00Z.*revoada https retry/);
});
