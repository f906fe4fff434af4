import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { HostedNode } from "@revoada/builtin-services";
import { healthChecksKey } from "@revoada/fabric";
import { withGuard } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { connectNode } from "../src/client.ts";
import { bundledTag } from "../src/manifests/traefik.ts";
import { desk } from "./desk.ts";
import { manifestWithoutGuards } from "./processes/traefik-image.ts";

test("health names an older Traefik, and its command updates the image and keeps the owner's edits", async () => {
  const at = await desk();
  const tag = await bundledTag();
  const update = () => at.run("manifest traefik --update");
  expect((await update()).err).toContain("has no Traefik");

  const edited = (await at.run("manifest traefik")).out
    .replace(`traefik:${tag}`, "registry.example/traefik:v3.7.1")
    .replace("--log.level=INFO", "--accesslog=true");
  writeFileSync(join(at.folder, "traefik.yaml"), edited);
  expect(await at.run("apply -f traefik.yaml")).toMatchObject({ code: 0 });
  const health = async () => (await at.run("health")).out;
  await expect.poll(health).toContain("revoada manifest traefik --update");
  // Notifications send these.
  const checks = (at.node as unknown as HostedNode).service(healthChecksKey);
  expect(checks.problems()).toContainEqual(expect.objectContaining({ subject: "ingress", failsHealth: false }));

  const read = async () => {
    const { out } = await at.run("get daemonset traefik -n traefik -o json");
    return JSON.parse(out) as { metadata: { uid: string; generation: number }; spec: object };
  };
  const before = await read();
  expect(await update()).toMatchObject({ code: 0, err: "" });
  const after = await read();
  expect(JSON.stringify(after.spec)).toBe(JSON.stringify(before.spec).replace("v3.7.1", tag));
  expect(after.metadata).toMatchObject({ uid: before.metadata.uid, generation: before.metadata.generation + 1 });
  await expect.poll(health).not.toContain("Traefik");
  expect((await update()).out).toContain("unchanged");
  expect(await at.run("list pods -n traefik")).toMatchObject({ code: 0 });
});

test("an update gives an earlier Traefik what guards need, and the middlewares follow their Services", async () => {
  const at = await desk();
  const apply = async (text: string) => {
    writeFileSync(join(at.folder, "objects.yaml"), text);
    expect(await at.run("apply -f objects.yaml")).toMatchObject({ code: 0 });
  };
  const guard = [{ name: "revoada-guard-1", type: "allow", options: { sourceRange: ["10.0.0.0/30"] } }] as const;
  const service = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "web", namespace: "default" },
    spec: { clusterIP: "None" },
  };
  await using node = await connectNode(join(at.folder, "data"));
  const middlewares = async () => {
    const { items } = await node.face.list({ group: "traefik.io", kind: "Middleware" }, { format: "json" });
    return items.map(({ body }) => JSON.parse(Buffer.from(body).toString()).spec);
  };
  await apply(manifestWithoutGuards((await at.run("manifest traefik")).out));
  await apply(JSON.stringify(withGuard(service, guard)));
  expect((await at.run("manifest traefik --update")).out).toContain("for logins and allow lists");
  expect((await at.run("get daemonset traefik -n traefik -o json")).out).toContain("--providers.kubernetescrd");
  expect((await at.run("manifest traefik --update")).out).toContain("unchanged");
  await expect.poll(middlewares).toEqual([{ ipAllowList: { sourceRange: ["10.0.0.0/30"] } }]);

  const status = { addresses: [{ type: "InternalIP", address: "10.0.0.3" }] };
  await apply(JSON.stringify({ apiVersion: "v1", kind: "Node", metadata: { name: "later" }, status }));
  await expect.poll(middlewares).toEqual([{ ipAllowList: { sourceRange: ["10.0.0.0/31", "10.0.0.2/32"] } }]);

  const asking = (name: string, address: string) => ({ name, type: "forward-auth", options: { address } }) as const;
  const own = "http://web.default.svc.cluster.local./";
  const steps = [asking("revoada-guard-2", own), asking("revoada-guard-3", "http://web.other.svc.cluster.local./")];
  await apply(JSON.stringify(withGuard(service, steps)));
  await expect.poll(middlewares).toEqual([{ forwardAuth: { address: own } }]);
  await apply(JSON.stringify(service));
  await expect.poll(middlewares).toEqual([]);
});

test("masters add the kinds that Traefik lacks, and leave an owner's own as they are", async () => {
  const at = await desk();
  const manifest = (await at.run("manifest traefik")).out;
  expect(manifest).not.toContain("CustomResourceDefinition");
  const schema = { openAPIV3Schema: { type: "object", description: "of the chart" } };
  const own = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "tlsstores.traefik.io" },
    spec: {
      group: "traefik.io",
      scope: "Namespaced",
      names: { kind: "TLSStore", plural: "tlsstores" },
      versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
    },
  };
  for (const text of [JSON.stringify(own), manifest]) {
    writeFileSync(join(at.folder, "objects.yaml"), text);
    expect(await at.run("apply -f objects.yaml")).toMatchObject({ code: 0 });
  }
  const listed = async () => (await at.run("list customresourcedefinitions")).out.match(/s\.traefik\.io/g);
  await expect.poll(listed).toHaveLength(10);
  expect((await at.run("get customresourcedefinition tlsstores.traefik.io -o json")).out).toContain("of the chart");
});

test("the allow list of published ports leaves out a node that joins later", async () => {
  const at = await desk();
  const apply = async (object: object) => {
    writeFileSync(join(at.folder, "object.json"), JSON.stringify({ apiVersion: "v1", ...object }));
    expect(await at.run("apply -f object.json")).toMatchObject({ code: 0 });
  };
  const ranges = async () => JSON.parse((await at.run("get service ports -o json")).out).spec.loadBalancerSourceRanges;
  const addNode = (name: string, address: string) =>
    apply({ kind: "Node", metadata: { name }, status: { addresses: [{ type: "InternalIP", address }] } });
  const metadata = { name: "ports", namespace: "default", annotations: { "revoada.dev/allow": "10.0.0.0/30" } };
  const spec = { type: "LoadBalancer", ports: [{ port: 5432 }], loadBalancerSourceRanges: ["10.0.0.0/30"] };
  await apply({ kind: "Service", metadata, spec });
  await addNode("later", "10.0.0.3");
  await expect.poll(ranges).toEqual(["10.0.0.0/31", "10.0.0.2/32"]);
});
