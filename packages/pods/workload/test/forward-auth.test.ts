import { expect, test } from "vitest";
import { ownMiddlewaresAnnotation } from "../src/contract/access-record.ts";
import { forwardAuthFault } from "../src/contract/forward-auth.ts";
import { withGuard } from "../src/contract/guards.ts";
import type { Node } from "../src/types/core.ts";
import type { Service } from "../src/types/service.ts";

const service = (namespace: string, name: string, spec: NonNullable<Service["spec"]>): Service => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { namespace, name },
  spec,
});

/** A project whose service `web` has a host at port 9091, beside a database. */
function project(namespace: string, { isGuarded = false, annotations = {} } = {}) {
  const labels = { "compose.revoada.dev/project": namespace, "compose.revoada.dev/service": "web" };
  const paths = [{ backend: { service: { name: "http", port: { number: 9091 } } } }];
  const backend = service(namespace, "http", { clusterIP: "10.96.0.7", selector: { name: "web" } });
  return {
    services: [
      ...["web", "db"].map((name) => service(namespace, name, { clusterIP: "None", selector: { name } })),
      withGuard(backend, isGuarded ? [{ name: "revoada-guard-0", type: "closed", options: {} }] : []),
    ],
    ingress: {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { namespace, name: "web", labels, annotations },
      spec: { rules: [{ http: { paths } }] },
    },
  };
}

const projects = [
  project("shop"),
  project("sso"),
  project("bank", { isGuarded: true }),
  project("diary", { annotations: { [ownMiddlewaresAnnotation]: "login@file" } }),
];
const cluster = {
  nodes: [{ apiVersion: "v1", kind: "Node", metadata: { name: "a" }, spec: { podCIDR: "10.244.0.0/24" } } as Node],
  services: [
    ...projects.flatMap(({ services }) => services),
    service("shop", "alias", { type: "ExternalName", externalName: "web.bank.svc.cluster.local" }),
  ],
  ingresses: projects.map(({ ingress }) => ingress),
};

test.each([
  "http://db.shop.svc.cluster.local.:1234/",
  "http://web.sso.svc.cluster.local.:9091/verify?rd=1",
  "https://auth.example.org/",
  "http://192.0.2.5:9091/",
])("forward auth may ask %s", (address) => {
  expect(forwardAuthFault(address, "shop", cluster)).toBeUndefined();
});

test.each([
  ["http://web.bank.svc.cluster.local.:9091/", "does not let everybody visit"],
  ["http://web.diary.svc.cluster.local.:9091/", "does not let everybody visit"],
  ["http://web.sso.svc.cluster.local.:9092/", "does not let everybody visit"],
  ["http://db.sso.svc.cluster.local.:9091/", "does not let everybody visit"],
  ["http://alias.shop.svc.cluster.local.:9091/", "only another name"],
  ["http://later.shop.svc.cluster.local./", "has no service"],
  ["http://10.244.0.9:9091/", "inside the cluster"],
  ["http://10.96.0.7:9091/", "inside the cluster"],
  ["http://127.0.0.1:8000/", "inside the cluster"],
  ["http://[::1]:8000/", "without TLS"],
  ["http://web.bank:9091/", "without TLS"],
  ["http://auth.example.org/", "without TLS"],
  ["http://0x7f.1/", "no plain HTTP URL"],
  ["undefined", "no plain HTTP URL"],
])("forward auth must not ask %s", (address, why) => {
  expect(forwardAuthFault(address, "shop", cluster)).toContain(why);
});
