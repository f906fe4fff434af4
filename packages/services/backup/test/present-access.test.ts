import {
  type AccessEntry,
  accessObject,
  emptyAccess,
  guardOf,
  type GuardStep,
  openEntry,
  parseAccess,
  type Service,
  withGuard,
  withPortList,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { withPresentAccess } from "../src/core/present-access.ts";

const login = (name: string): GuardStep[] => [
  { name: `revoada-guard-${name}`, type: "login", options: { secret: name } },
];

/** What `compose up` writes for a service with a host and two published ports. */
function app(
  service: string,
  host: string,
  guard: readonly GuardStep[] = [],
  namespace = "shop",
): readonly KubernetesObject[] {
  const labels = { "compose.revoada.dev/project": namespace, "compose.revoada.dev/service": service };
  const object = (kind: string, name: string, spec: object) => ({
    apiVersion: "v1",
    kind,
    metadata: { name, namespace, labels },
    spec,
  });
  const ports = [3000, 22].map((number) => ({ name: `t${number}`, containerPort: number }));
  const paths = [{ backend: { service: { name: `http-${service}`, port: { number: 3000 } } } }];
  return [
    withGuard(object("Service", `http-${service}`, {}), guard),
    object("Service", "revoada-published", { ports: ports.map(({ name }) => ({ targetPort: name })) }),
    object("Ingress", service, { rules: [{ host, http: { paths } }] }),
    object("Deployment", service, { template: { spec: { containers: [{ name: service, ports }] } } }),
  ];
}

const recordOf = (name: string, entry: Partial<AccessEntry>, more: object = {}) =>
  accessObject("shop", { ...emptyAccess, services: { [name]: { ...openEntry, ...entry } }, ...more });
const restored = (saved: readonly KubernetesObject[], present: readonly KubernetesObject[]) =>
  withPresentAccess("shop", { saved, present, newUid: () => "uid" });
const guardAfter = (saved: readonly KubernetesObject[], present: readonly KubernetesObject[]) =>
  restored(saved, present).flatMap(guardOf);

test.each([
  ["the same names", "web", "a.example.org"],
  ["another name", "app", "a.example.org"],
  ["another name and host", "app", "b.example.org"],
])("a service that has %s now gets its present guard and annotations, whatever it had", (_, name, host) => {
  const present = [recordOf(name, { hosts: [host], guard: login("2"), annotations: { note: "mine" } })];
  for (const before of [[], login("1")]) {
    const objects = restored(app("web", "a.example.org", before), present);
    expect(objects.flatMap(guardOf)).toEqual(login("2"));
    expect(objects.find(({ kind }) => kind === "Ingress")).toMatchObject({
      metadata: { annotations: { note: "mine" } },
      spec: { ingressClassName: "traefik" },
    });
  }
});

test("a service that has left since gets the guard of the project", () => {
  const present = [accessObject("shop", { ...emptyAccess, project: { ...openEntry, guard: login("2") } })];
  expect(guardAfter(app("web", "a.example.org"), present)).toEqual(login("2"));
});

test("a saved guard stays, unless the owner has opened the service since", () => {
  const saved = app("web", "a.example.org", login("1"));
  expect(restored(saved, [])).toEqual(saved);
  expect(guardAfter(saved, [recordOf("web", { annotations: { note: "mine" } })])).toEqual(login("1"));
  expect(guardAfter(saved, [recordOf("web", { isOpened: true })])).toEqual([]);
  expect(guardAfter(saved, [recordOf("blog", { hosts: ["a.example.org"], isOpened: true })])).toEqual(login("1"));
});

test("the record of a project that was down comes back, also over one that was made anew", () => {
  const saved = [recordOf("web", { hosts: ["a.example.org"], guard: login("1") })];
  const records = restored(saved, [recordOf("web", { annotations: { note: "mine" } })]).map(parseAccess);
  expect(records).toMatchObject([{ services: { web: { guard: login("1"), annotations: { note: "mine" } } } }]);
});

test("a host that another project guards now comes back closed", () => {
  const present = app("web", "a.example.org", login("2"), "store");
  expect(guardAfter(app("web", "a.example.org"), present)).toMatchObject([{ type: "closed" }]);
});

test("the published ports keep their allow list, and none leads past the guard", () => {
  const present = [
    recordOf("web", { guard: login("2"), hiddenPorts: [] }, { portNetworks: ["10.0.0.0/8"], portList: "lan" }),
  ];
  const published = restored(app("web", "a.example.org"), present).find(
    (one) => one.metadata.name === "revoada-published",
  );
  expect(published?.metadata.annotations).toEqual({ "revoada.dev/allow": "lan" });
  expect((published as Service).spec).toEqual({
    ports: [{ targetPort: "t22" }],
    loadBalancerSourceRanges: ["10.0.0.0/8"],
  });
});

test("ports that a service has given up since do not come back without its allow list", () => {
  const guard: GuardStep[] = [{ name: "revoada-guard-1", type: "allow", options: { sourceRange: ["lan"] } }];
  const entry = { ...openEntry, guard, portList: "lan" };
  const saved = app("web", "a.example.org");
  const published = (objects: readonly KubernetesObject[]) =>
    objects.find((one) => one.metadata.name === "revoada-published");
  for (const present of [recordOf("web", entry), accessObject("shop", { ...emptyAccess, project: entry })]) {
    expect(published(restored(saved, [present]))).toBeUndefined();
    const listed = saved.map((one) => withPortList(one, { portNetworks: ["10.0.0.0/8"], portList: "lan" }));
    expect(published(restored(listed, [present]))).toEqual(published(listed));
  }
  const stillPublished = recordOf("web", entry, { portNetworks: ["10.0.0.0/8"], portList: "lan" });
  expect((published(restored(saved, [stillPublished])) as Service).spec?.ports).toHaveLength(2);
  expect(published(restored(saved, [recordOf("web", { guard })]))).toEqual(published(saved));
});

test.each([
  [[3000, 22], [{ ports: [{ protocol: "TCP", port: 22 }] }]],
  [[3000], []],
])("other projects' pods do not get past the guard at the formerly published ports %j", (numbers, left) => {
  const saved = app("web", "a.example.org");
  const ports = numbers.map((port) => ({ protocol: "TCP", port }));
  const routed = { from: [{ namespaceSelector: {} }], ports };
  const policyOf = (service: string) => ({
    ...app(service, "")[2],
    kind: "NetworkPolicy",
    spec: { ingress: [routed, { ports }] },
  });
  const policies = [policyOf("web"), policyOf("other")] as KubernetesObject[];
  const after = restored([...saved, ...policies], [recordOf("web", { guard: login("2"), hiddenPorts: [] })]);
  expect(after.filter(({ kind }) => kind === "NetworkPolicy")).toEqual([
    { ...policies[0], spec: { ingress: [routed, ...left] } },
    policies[1],
  ]);
});

test("where later guards cannot be known, an open host comes back closed, and a guarded one as it was", () => {
  const saved = [...app("web", "a.example.org"), ...app("admin", "b.example.org", login("1"))];
  const objects = withPresentAccess("shop", { saved, present: [], isUncertain: true, newUid: () => "uid" });
  expect(objects.flatMap(guardOf).map(({ type }) => type)).toEqual(["closed", "login"]);
});
