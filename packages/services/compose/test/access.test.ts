import type { Translation } from "@revoada/compose";
import type { ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { admittedNetworks, type Node, parseAccess } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { ProjectApi } from "../src/deploy/api/project-api.ts";
import { checkGuards } from "../src/deploy/network/guards.ts";
import { publishedName } from "../src/names.ts";
import type { Flags } from "../src/types.ts";
import { deleted, node, optionsOf, publishedOf, running, stepsOf, user } from "./access-world.ts";
import { callerWith } from "./callers.ts";
import { allOf, convert, find, port, refusals } from "./projects.ts";

const at = (host: string, settings: object = {}) => ({ "x-revoada": { host: `${host}.example.org:80`, ...settings } });
const web = at("a");
const guards = { login: [`web=${user}`], allow: ["web=lan"] };
const home = [node("attic", "192.168.1.3/24")];

describe("who may visit", () => {
  test("is said by flags or keys, for the project or a service", () => {
    const services = { web, own: at("b", { allow: ["100.64.0.0/10", "lan"] }), blog: at("c", { public: true }) };
    for (const options of [
      { flags: { login: [user], allow: ["lan"] } },
      { top: { "x-revoada": { login: user, allow: "lan" } } },
    ]) {
      const result = convert(services, options);
      expect(["web", "own", "blog"].map((name) => stepsOf(result, name))).toEqual([
        ["allow", "login"],
        ["allow", "login"],
        [],
      ]);
      expect(optionsOf(result, "own")[0]).toEqual({ sourceRange: ["100.64.0.0/10", "lan"] });
      expect(JSON.stringify(allOf(result, "ConfigMap"))).not.toContain("{SHA}");
    }
  });

  test.each<[Flags, object, string]>([
    [{ login: ["web=me:hunter2"] }, web, "expected USER:HASH"],
    [{}, at("a", { login: "me:hunter2" }), "expected USER:HASH"],
    [{ allow: ["192.168.1.0/33"] }, web, "expected lan or networks"],
    [{ allow: ["wbe=lan"] }, web, '"wbe" is not among'],
    [{ public: ["web"], allow: ["web=lan"] }, web, "cannot be public"],
    [{}, at("a", { public: true, allow: "lan" }), "contradicts"],
  ])("is refused as %j with %j, and no password is repeated", (flags, service, why) => {
    expect(refusals({ web: service }, { flags })).toContain(why);
    expect(refusals({ web: service }, { flags })).not.toContain("hunter2");
  });

  test("is refused for a misspelt service of the file, and for one that this up leaves alone", () => {
    expect(refusals({ web }, { top: { "x-revoada": { services: { wbe: { allow: "lan" } } } } })).toContain("wbe");
    expect(refusals({ web, db: {} }, { flags: { allow: ["lan"] }, untouched: ["web"] })).toContain(
      "Name it in this command",
    );
  });

  test("gives the project's record a version that earlier releases refuse", () => {
    expect(find(convert({ web }, { flags: guards }), "ConfigMap", "revoada-compose")).toMatchObject({
      data: { version: "3" },
    });
  });

  test("is not recorded for a project that says nothing", () => {
    expect(allOf(convert({ web }), "ConfigMap")).toHaveLength(1);
  });
});

describe("the flags, and an owner's annotations", () => {
  const note = { "traefik.ingress.kubernetes.io/router.middlewares": "mine@file" };
  const annotated = ({ objects }: Translation) =>
    objects.map((one) => (one.kind === "Ingress" ? { ...one, metadata: { ...one.metadata, annotations: note } } : one));
  const first = convert({ web }, { flags: guards });
  const second = convert({ web }, { cluster: running(first, annotated(first)) });

  test.each<[string, string, Record<string, object>, object]>([
    ["down", "web", { web }, { cluster: running(second, []) }],
    ["down --purge", "web", { web }, { cluster: deleted(second) }],
    ["a new host", "web", { web: at("b") }, { cluster: running(second) }],
    ["a new name", "app", { app: web }, { cluster: running(second) }],
    ["both", "app", { app: at("b") }, { cluster: deleted(second) }],
    ["the host's move to another service", "front", { web: {}, front: web }, { cluster: running(second) }],
    ["a new name of the project", "web", { web: at("b") }, { cluster: deleted(second), top: { name: "store" } }],
  ])("outlast %s", (_, name, services, options) => {
    const result = convert(services, options);
    expect(optionsOf(result, name)).toEqual(optionsOf(first));
    expect(find(result, "Ingress", name).metadata.annotations).toMatchObject(note);
    const next = convert(services, { ...options, cluster: running(result) });
    expect(optionsOf(next, name)).toEqual(optionsOf(first));
  });

  test("outlast an up without the host", () => {
    const cluster = running(convert({ web: {} }, { cluster: running(second) }));
    expect(stepsOf(convert({ web }, { cluster }))).toEqual(["allow", "login"]);
  });

  test("end when the owner removes them", () => {
    const open = convert({ web }, { cluster: running(second, first.objects), flags: { public: ["web"] } });
    const next = convert({ web }, { cluster: running(open, []) });
    expect(stepsOf(next)).toEqual([]);
    expect(find(next, "Ingress", "web").metadata.annotations).not.toMatchObject(note);
    expect(stepsOf(convert({ web }, { cluster: running(second), flags: { login: ["web=none"] } }))).toEqual(["allow"]);
  });

  test("are not dropped where a new service may continue one of several", () => {
    const both = convert({ web, blog: at("b") });
    const cluster = running(convert({ web, blog: at("b") }, { cluster: running(both, annotated(both)) }), []);
    expect(refusals({ app: at("c") }, { cluster })).toContain("--rename OLD=app");
    expect(convert({ app: at("c") }, { cluster, flags: { public: ["app"] } }).urls).toHaveLength(1);
  });

  test("cannot hand a guarded host to another controller", () => {
    const open = convert({ web });
    const annotations = { "kubernetes.io/ingress.class": "nginx" };
    const live = allOf(open, "Ingress").map((one) => ({ ...one, metadata: { ...one.metadata, annotations } }));
    expect(refusals({ web }, { cluster: running(open, live) })).toBe("");
    expect(refusals({ web }, { cluster: running(open, live), flags: guards })).toContain("its guard needs Traefik");
  });

  test("of another project do not reach a host that is served here", () => {
    const theirs = running(convert({ web }, { flags: guards, top: { name: "theirs" } }));
    const ours = convert({ web });
    const cluster = { ...running(ours), access: { records: theirs.access?.records ?? [], live: ours.objects } };
    expect(stepsOf(convert({ web }, { cluster }))).toEqual([]);
  });
});

test("--public lapses when the project gets a guard, but not when that changes its password", () => {
  const open = convert({ web }, { flags: { public: ["web"] } });
  expect(stepsOf(convert({ web }, { cluster: running(open), flags: { login: [user] } }))).toEqual(["login"]);
  const cluster = running(convert({ web }, { flags: { public: ["web"], login: [user] } }));
  expect(stepsOf(convert({ web }, { cluster, flags: { login: [user.replace("me", "you")] } }))).toEqual([]);
});

test.each([
  ["login", { login: user }],
  ["allow", { allow: "lan" }],
] as const)("a file that has lost its %s is refused, until a flag consents", (key, settings) => {
  const guarded = convert({ web: at("a", settings) });
  for (const cluster of [running(guarded), deleted(guarded)]) {
    expect(refusals({ web }, { cluster })).toContain(`--${key} web=none`);
    expect(refusals({ app: at("b") }, { cluster })).toContain(`--${key} app=none`);
    expect(refusals({ web: { ports: [port("81", 80)] } }, { cluster })).toContain("would be published without");
  }
  const open = convert({ web }, { cluster: running(guarded), flags: { [key]: ["web=none"] } });
  expect(stepsOf(convert({ web }, { cluster: running(open) }))).toEqual([]);
});

describe("a renamed service that has only ports", () => {
  const app = { ports: [port("81", 80)] };

  test("keeps the allow list of a flag, and is refused if the file has lost one", () => {
    const cluster = running(convert({ web: app }, { flags: { allow: ["web=192.0.2.0/24"] } }));
    expect(publishedOf(convert({ app }, { cluster }))?.loadBalancerSourceRanges).toEqual(["192.0.2.0/24"]);
    const inFile = convert({ web: { ...app, "x-revoada": { allow: "192.0.2.0/24" } } });
    expect(refusals({ app }, { cluster: deleted(inFile) })).toContain("--allow app=none");
  });

  test("does not publish the port that a login has hidden", () => {
    const before = { web: { ...web, ...app }, blog: { ports: [port("82", 80)] } };
    const cluster = running(convert(before, { flags: { login: guards.login } }));
    expect(refusals({ app }, { cluster })).toContain("past the guard of app");
    const others = { blog: { ports: [port("82", 80)] }, db: { ports: [port("5432", 5432)] } };
    expect(publishedOf(convert(others, { cluster }))?.ports).toHaveLength(2);
  });
});

describe("an allow list", () => {
  const lan = [
    "192.168.1.0/31",
    "192.168.1.2/32",
    "192.168.1.4/30",
    "192.168.1.8/29",
    "192.168.1.16/28",
    "192.168.1.32/27",
    "192.168.1.64/26",
    "192.168.1.128/25",
  ];

  test("has the nodes' private subnets for lan, and no address of a node or a pod", () => {
    expect(admittedNetworks(["lan"], [...home, node("rented", "203.0.113.5/24")], [])).toEqual(lan);
    expect(admittedNetworks(["10.244.0.0/23", "10.0.0.0/31"], home, ["10.0.0.1"])).toEqual([
      "10.244.1.0/24",
      "10.0.0.0/32",
    ]);
    expect(admittedNetworks(["192.168.1.3", "fd00::/8"], home, [])).toEqual(["192.168.1.3/32", "fd00::/8"]);
  });

  test("holds for the published ports, which can have only one", () => {
    const cluster = { claims: [], access: { records: [], live: [], nodes: home } };
    const services = { web: { ports: [port("81", 80)] }, db: { ports: [port("5432", 5432)] } };
    expect(publishedOf(convert(services, { cluster, flags: { allow: ["lan"] } }))?.loadBalancerSourceRanges).toEqual(
      lan,
    );
    expect(find(convert(services, { cluster, flags: { allow: ["lan"] } }), "Service", publishedName)).toMatchObject({
      metadata: { annotations: { "revoada.dev/allow": "lan" } },
    });
    expect(refusals(services, { cluster, flags: { allow: ["db=lan"] } })).toContain("one allow list");
    expect(refusals(services, { flags: { allow: ["lan"] } })).toContain("needs the list of nodes");
  });

  test("is recorded for the ports that a rollback may bring back", () => {
    const services = { web, open: at("b", { "public-ports": true }) };
    const record = parseAccess(find(convert(services, { flags: { allow: ["lan"] } }), "ConfigMap", "revoada-access"));
    const entries = [record?.project, record?.services["web"], record?.services["open"]];
    expect(entries.map((entry) => entry?.portList)).toEqual(["lan", "lan", undefined]);
  });
});

describe("a cluster", () => {
  const classOf = (name: string, controller: string) => ({
    apiVersion: "v1",
    kind: "IngressClass",
    metadata: { name },
    spec: { controller },
  });
  const traefik = classOf("traefik", "traefik.io/ingress-controller");
  const fine = {
    nodes: home,
    classes: [traefik] as readonly KubernetesObject[],
    hasKinds: true,
    args: ["--providers.kubernetescrd"],
    policy: "Local",
    translation: convert({ web }, { flags: guards }),
  };

  function check(changes: Partial<typeof fine>): Promise<void> {
    const { nodes, classes, hasKinds, args, policy, translation } = { ...fine, ...changes };
    const call = async (path: string) => {
      if (path.includes("traefik.io") && !hasKinds) throw new FabricError("FACE_RESOURCE_NOT_FOUND", "absent");
      return { items: [], spec: { externalTrafficPolicy: policy, template: { spec: { containers: [{ args }] } } } };
    };
    const api = new ProjectApi({ call } as unknown as ClusterClient, "shop", callerWith());
    return checkGuards(api, translation, nodes, classes);
  }

  test.each([{}, { classes: [], hasKinds: false }])("with %j gets a guarded app", async (changes) => {
    await expect(check(changes)).resolves.toBeUndefined();
  });

  const asking = (address: string) => {
    const labels = {
      "traefik.http.routers.a.middlewares": "sso",
      "traefik.http.middlewares.sso.forwardauth.address": address,
    };
    return { translation: convert({ web: { ...web, labels }, auth: {} }) };
  };
  test.each(["http://auth:9091", "https://auth.example.org"])("lets forward auth ask %s", async (address) => {
    await expect(check(asking(address))).resolves.toBeUndefined();
  });

  const elsewhere = convert({ web }, { flags: guards, top: { "x-revoada": { "ingress-namespace": "proxy" } } });
  const earlier: Node = { ...node("old", "192.168.1.4/24"), status: { nodeInfo: { architecture: "arm64" } } };
  test.each<[string, Partial<typeof fine>, string]>([
    ["another controller", { classes: [classOf("nginx", "k8s.io/ingress-nginx")] }, "needs Traefik"],
    ["a Traefik without its kinds", { hasKinds: false }, "--update"],
    ["a Traefik that does not read them", { args: ["--providers.kubernetesingress"] }, "--update"],
    ["a node of an earlier release that runs no pods", { nodes: [...home, earlier] }, "old. Upgrade"],
    ["a Service that hides clients", { policy: "Cluster" }, "would not see"],
    [
      "only a worker in public",
      { nodes: [...home, node("vps", "192.168.1.9/24", { external: "203.0.113.9", isWorker: true })] },
      "come in at vps",
    ],
    ["such a Service in another namespace", { policy: "Cluster", translation: elsewhere }, "proxy/traefik hides"],
    ["no project to ask", asking("http://auth.sso.svc.cluster.local:9091"), "sso has no service auth"],
    ["a name that could lead anywhere", asking("http://auth.example.org"), "Use https"],
    ["no LAN", { nodes: [node("rented", "203.0.113.5/24")] }, "admits nobody"],
  ])("with %s is refused one", async (_, changes, why) => {
    await expect(check(changes)).rejects.toThrow(why);
  });
});
