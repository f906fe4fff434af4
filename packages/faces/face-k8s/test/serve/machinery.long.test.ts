import { afterAll, beforeAll, expect, test } from "vitest";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { at, listAt, textAt } from "../../src/api/object.ts";
import { revisionOfVersion } from "../../src/api/resource-version.ts";
import { adminClient, type Answer, type Client, clientOf, watch, type WatchEvent } from "../support/client.ts";
import { overtake } from "../support/overtake.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace({ hasControllers: true });
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

const inDefault = "/api/v1/namespaces/default";
const configMaps = `${inDefault}/configmaps`;

async function create(path: string, body: object): Promise<Answer> {
  const answer = await ask(path, { method: "POST", body });
  expect(answer.status, answer.body.toString()).toBe(201);
  return answer;
}

async function take(path: string, count: number): Promise<readonly WatchEvent[]> {
  const events: WatchEvent[] = [];
  for await (const event of watch(face, path)) {
    events.push(event);
    if (events.length === count) break;
  }
  return events;
}

const shown = ({ type, object }: WatchEvent): string => `${type} ${object.metadata.name ?? ""}`;

test("a watch with initial events ends them with a bookmark", async () => {
  for (const name of ["one", "two"]) await create(configMaps, { metadata: { name, labels: { seen: "yes" } } });
  const query = "watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true";
  const events = await take(`${configMaps}?${query}&labelSelector=seen`, 3);
  expect(events.map(shown)).toEqual(["ADDED one", "ADDED two", "BOOKMARK "]);
  expect(events[2]?.object).toMatchObject({
    ...{ kind: "ConfigMap", apiVersion: "v1" },
    metadata: { annotations: { "k8s.io/initial-events-end": "true" } },
  });
  expect(Number(events[2]?.object.metadata.resourceVersion)).toBeGreaterThan(0);
});

test("a watch from a compacted version gets 410 Expired", async () => {
  const { json } = await create(configMaps, { metadata: { name: "newest" } });
  face.catalog.compact(revisionOfVersion(textAt(json, "metadata", "resourceVersion")));
  const [event] = await take("/api/v1/secrets?watch=1&resourceVersion=1", 1);
  expect(event).toMatchObject({ type: "ERROR", object: { kind: "Status", code: 410, reason: "Expired" } });
});

test("pages share one version, and an expired token offers a continuation", async () => {
  const path = `${inDefault}/secrets`;
  for (const name of ["a", "b", "c", "d"]) await create(path, { metadata: { name } });
  const names = ({ json }: Answer): readonly string[] =>
    listAt(json, "items").map((item) => textAt(item, "metadata", "name"));
  const next = ({ json }: Answer): string => `&continue=${encodeURIComponent(textAt(json, "metadata", "continue"))}`;
  const first = await ask(`${path}?limit=2`);
  expect([names(first), at(first.json, "metadata", "remainingItemCount")]).toEqual([["a", "b"], 2]);
  await ask(`${path}/c`, { method: "DELETE" });
  const second = await ask(`${path}?limit=1${next(first)}`);
  expect([names(second), at(second.json, "metadata", "remainingItemCount")]).toEqual([["c"], 1]);
  const { json } = await create(path, { metadata: { name: "e" } });
  face.catalog.compact(revisionOfVersion(textAt(json, "metadata", "resourceVersion")));
  const expired = await ask(`${path}?limit=5${next(second)}`);
  expect([expired.status, expired.json["reason"]]).toEqual([410, "Expired"]);
  expect(names(await ask(`${path}?limit=5${next(expired)}`))).toEqual(["d", "e"]);
});

test("a disruption budget of one grants one eviction", async () => {
  const labels = { app: "guarded" };
  const spec = { containers: [{ name: "main", image: "web:1" }], nodeName: "node-1" };
  for (const name of ["p1", "p2"]) {
    await create(`${inDefault}/pods`, { metadata: { name, labels }, spec });
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    await ask(`${inDefault}/pods/${name}/status`, {
      method: "PATCH",
      headers: { "content-type": "application/merge-patch+json" },
      body: { status },
    });
  }
  const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  await create(budgets, { metadata: { name: "one" }, spec: { minAvailable: 1, selector: { matchLabels: labels } } });
  const status = {
    disruptionsAllowed: 1,
    currentHealthy: 2,
    desiredHealthy: 1,
    expectedPods: 2,
    observedGeneration: 1,
  };
  await ask(`${budgets}/one/status`, {
    method: "PATCH",
    headers: { "content-type": "application/merge-patch+json" },
    body: { status },
  });
  const evict = (name: string): Promise<Answer> =>
    ask(`${inDefault}/pods/${name}/eviction`, { method: "POST", body: { metadata: { name } } });
  expect((await evict("p1")).status).toBe(201);
  expect(listAt((await ask(`${inDefault}/pods/p1`)).json, "status", "conditions")).toContainEqual(
    expect.objectContaining({ type: "DisruptionTarget", status: "True", reason: "EvictionByEvictionAPI" }),
  );
  expect(await evict("p2")).toMatchObject({
    status: 429,
    json: { details: { causes: [{ reason: "DisruptionBudget" }] } },
  });
});

test("deleting a Node succeeds if the node controller deletes it first", async () => {
  await create("/api/v1/nodes", { metadata: { name: "leaving" } });
  const ref = { kind: "Node", name: "leaving" };
  overtake(face, "leaving", () => face.context.objects.write({ writes: [{ type: "delete", ref }] }));
  const remove = async (): Promise<number> => (await ask("/api/v1/nodes/leaving", { method: "DELETE" })).status;
  expect([await remove(), await remove()]).toEqual([200, 404]);
});

test("create-on-update requires the create permission", async () => {
  const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
  const lease = { metadata: { name: "leader" }, spec: { holderIdentity: "me" } };
  expect((await ask(`${leases}/leader`, { method: "PUT", body: lease })).status).toBe(201);
  expect((await ask(`${configMaps}/none`, { method: "PUT", body: { metadata: { name: "none" } } })).status).toBe(404);
});

test("applying a new object requires the create permission", async () => {
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const rules = [{ verbs: ["get", "patch", "update"], apiGroups: [""], resources: ["configmaps"] }];
  await create(`${rbac}/roles`, { metadata: { name: "patcher" }, rules });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "patcher" };
  await create(`${rbac}/rolebindings`, {
    ...{ metadata: { name: "patcher" }, roleRef },
    subjects: [{ kind: "User", name: "pat" }],
  });
  const pat = await clientOf(face, { name: "pat", groups: [] });
  const apply = (name: string): Promise<Answer> =>
    pat(`${configMaps}/${name}?fieldManager=pat`, {
      method: "PATCH",
      headers: { "content-type": "application/apply-patch+yaml" },
      body: { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { a: "1" } },
    });
  await create(configMaps, { metadata: { name: "there" } });
  expect([(await apply("there")).status, (await apply("missing")).status]).toEqual([200, 403]);
});

test("an approved request becomes a client certificate", async () => {
  const { request } = await face.access.request("erin", ["writers"]);
  const path = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
  const spec = { signerName: "kubernetes.io/kube-apiserver-client", usages: ["client auth"] };
  const created = await create(path, {
    metadata: { name: "erin" },
    spec: { ...spec, request: Buffer.from(request).toString("base64") },
  });
  expect(created.json).toMatchObject({ spec: { username: "admin" } });
  const conditions = [{ type: "Approved", status: "True", reason: "Checked", message: "" }];
  await ask(`${path}/erin/approval`, { method: "PUT", body: { ...created.json, status: { conditions } } });
  for await (const { object } of watch(face, `${path}?watch=1`)) {
    const certificate = Buffer.from(textAt(object, "status", "certificate"), "base64").toString();
    if (certificate === "") continue;
    expect(certificate).toContain("BEGIN CERTIFICATE");
    break;
  }
  const masters = await face.access.request("mallory", ["system:masters"]);
  const refused = await ask(path, {
    method: "POST",
    body: { metadata: { name: "all" }, spec: { ...spec, request: Buffer.from(masters.request).toString("base64") } },
  });
  expect(refused.status).toBe(403);
});

test("readyz reports each check", async () => {
  expect((await ask("/readyz?verbose")).body.toString()).toBe("[+]ping ok\n[+]catalog ok\nreadyz check passed\n");
  expect((await ask("/livez/catalog")).status).toBe(404);
});

test("an oversized or deeply nested body is refused, and the server keeps serving", async () => {
  const long = { metadata: { name: "long" }, data: { a: "x".repeat(4 * 1024 * 1024) } };
  const refused = await ask(configMaps, { method: "POST", body: long });
  expect([refused.status, refused.json["reason"]]).toEqual([413, "RequestEntityTooLarge"]);
  const deep = `{"metadata":{"name":"deep"},"data":${"[".repeat(200_000)}${"]".repeat(200_000)}}`;
  expect((await ask(configMaps, { method: "POST", body: deep })).status).toBe(400);
  const yaml = { "content-type": "application/yaml" };
  const bomb = `a: &a [x,x,x,x,x,x,x,x,x]\n${"bcdefghij".replaceAll(/./g, (name, index: number) => `${name}: &${name} [${`*${"abcdefghij"[index]},`.repeat(9)}]\n`)}`;
  expect((await ask(configMaps, { method: "POST", headers: yaml, body: bomb })).status).toBe(400);
  expect((await ask(`${configMaps}?limit=1`)).status).toBe(200);
});

test("a terminating definition refuses new objects and waits for existing ones", async () => {
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const name = "gizmos.example.com";
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  await create(definitions, {
    metadata: { name },
    spec: {
      ...{ group: "example.com", scope: "Cluster", names: { plural: "gizmos", kind: "Gizmo" } },
      versions: [{ name: "v1", served: true, storage: true, schema }],
    },
  });
  const gizmos = "/apis/example.com/v1/gizmos";
  const gizmo = (own: object): object => ({ apiVersion: "example.com/v1", kind: "Gizmo", metadata: own });
  await create(gizmos, gizmo({ name: "held", finalizers: ["example.com/hold"] }));
  await create(gizmos, gizmo({ name: "free" }));
  await ask(`${definitions}/${name}`, { method: "DELETE" });
  const refused = await ask(gizmos, { method: "POST", body: gizmo({ name: "late" }) });
  expect([refused.status, refused.json["reason"]]).toEqual([405, "MethodNotAllowed"]);
  const events = watch(face, `${definitions}?watch=1&fieldSelector=metadata.name%3D${name}`);
  await events.next();
  await ask(`${gizmos}/held`, {
    method: "PATCH",
    headers: { "content-type": "application/merge-patch+json" },
    body: { metadata: { finalizers: null } },
  });
  for await (const { type } of events) if (type === "DELETED") break;
  expect((await ask(gizmos)).status).toBe(404);
});

test("a new claim is Pending regardless of the submitted status", async () => {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const body = { metadata: { name: "data" }, spec, status: { phase: "Bound" } };
  const { json } = await create(`${inDefault}/persistentvolumeclaims`, body);
  expect(json["status"]).toEqual({ phase: "Pending" });
});

test.each(["/api/v1/configmaps", configMaps])(
  "repeated lists of %s show every create, update and delete",
  async (path) => {
    const expectListed = async (names: readonly string[]): Promise<void> => {
      for (const _ of ["scanned", "cached"]) {
        const list: unknown = JSON.parse((await ask(`${path}?labelSelector=relisted`)).body.toString());
        expect(listAt(list, "items").map((item) => textAt(item, "metadata", "name"))).toEqual(names);
      }
    };
    await create(configMaps, { metadata: { name: "relisted-a", labels: { relisted: "yes" } } });
    await expectListed(["relisted-a"]);
    await create(configMaps, { metadata: { name: "relisted-b", labels: { relisted: "yes" } } });
    await expectListed(["relisted-a", "relisted-b"]);
    await ask(`${configMaps}/relisted-a`, { method: "PUT", body: { metadata: { name: "relisted-a" } } });
    await expectListed(["relisted-b"]);
    for (const name of ["a", "b"]) await ask(`${configMaps}/relisted-${name}`, { method: "DELETE" });
    await expectListed([]);
  },
);

test.each([
  ["LoadBalancer", "NodePort"],
  ["LoadBalancer", "ClusterIP"],
  ["NodePort", "ClusterIP"],
])("a Service changes from %s to %s, although it has the defaults of the old type", async (from, type) => {
  const name = `${from}-${type}`.toLowerCase();
  const created = await create(`${inDefault}/services`, {
    metadata: { name },
    spec: { type: from, ports: [{ port: 80 }] },
  });
  const { spec } = JSON.parse(created.body.toString()) as { spec: object };
  const answer = await ask(`${inDefault}/services/${name}`, {
    method: "PUT",
    body: { metadata: { name }, spec: { ...spec, type } },
  });
  expect(answer.status, answer.body.toString()).toBe(200);
});

test("a list that spans several reads is complete and sorted, with a limit, a selector or neither", async () => {
  const all = Array.from({ length: 2_100 }, (_, index) => `many-${index}`);
  const writes = all.map((name) => {
    const value = { metadata: { labels: { last: name.slice(-1) } } };
    return { type: "put", ref: { kind: "PodTemplate", namespace: "default", name }, value } as const;
  });
  await objectCatalog(face.catalog, jsonObjectCodec()).write({ writes });
  const pagesOf = async (query: string) => {
    const pages: { names: string[]; remaining: unknown }[] = [];
    let token = "";
    do {
      const { json } = await ask(`${inDefault}/podtemplates?${query}&continue=${token}`);
      const names = listAt(json, "items").map((item) => textAt(item, "metadata", "name"));
      pages.push({ names, remaining: at(json, "metadata", "remainingItemCount") });
      token = textAt(json, "metadata", "continue");
    } while (token !== "");
    return pages;
  };
  const sorted = all.toSorted();
  expect(await pagesOf("")).toEqual([{ names: sorted }]);
  expect(await pagesOf("limit=1050")).toEqual([
    { names: sorted.slice(0, 1_050), remaining: 1_050 },
    { names: sorted.slice(1_050) },
  ]);
  const selected = sorted.filter((name) => name.endsWith("7"));
  expect(await pagesOf("limit=150&labelSelector=last%3D7")).toEqual([
    { names: selected.slice(0, 150) },
    { names: selected.slice(150) },
  ]);
});
