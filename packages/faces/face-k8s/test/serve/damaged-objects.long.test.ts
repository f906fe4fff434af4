import { silentLogger } from "@revoada/fabric";
import { seededRandom } from "@revoada/fabric/memory";
import { damageInTurn } from "@revoada/mutants";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import type { Json } from "../../src/api/object.ts";
import { builtinKinds } from "../../src/kinds/builtin.ts";
import { shapeBody } from "../../src/schema/index.ts";
import { adminClient, clientOf, created, eventually, watch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const rbac = "rbac.authorization.k8s.io";
const admission = "admissionregistration.k8s.io/v1";
const rules = [{ apiGroups: ["example.test"], apiVersions: ["v1"], operations: ["CREATE"], resources: ["none"] }];
const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "a", image: "a" }] } };
const version = { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } };
const webhook = {
  name: "a.example.test",
  clientConfig: { url: "https://127.0.0.1:1" },
  failurePolicy: "Ignore",
  rules,
};

const victims: readonly (readonly [apiVersion: string, kind: string, content: object])[] = [
  ["v1", "Pod", { spec: template.spec, status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] } }],
  ["v1", "ConfigMap", { data: { a: "b" } }],
  ["v1", "Secret", { data: { a: "Yg==" } }],
  ["v1", "Service", { spec: { type: "NodePort", clusterIP: "10.96.0.77", ports: [{ port: 80, nodePort: 30_077 }] } }],
  ["v1", "Namespace", { spec: { finalizers: ["kubernetes"] } }],
  ["v1", "LimitRange", { spec: { limits: [{ type: "Container", default: { cpu: "1" } }] } }],
  [
    "v1",
    "ResourceQuota",
    { spec: { hard: { secrets: "9" } }, status: { hard: { secrets: "9" }, used: { secrets: "1" } } },
  ],
  ["apps/v1", "Deployment", { spec: { replicas: 1, selector: { matchLabels: { a: "b" } }, template } }],
  ["autoscaling/v2", "HorizontalPodAutoscaler", { spec: { maxReplicas: 2, scaleTargetRef: { kind: "A", name: "a" } } }],
  ["scheduling.k8s.io/v1", "PriorityClass", { value: 1, globalDefault: true }],
  [
    `${rbac}/v1`,
    "ClusterRole",
    { rules: [{ verbs: ["get"] }], aggregationRule: { clusterRoleSelectors: [{ matchLabels: { a: "b" } }] } },
  ],
  [
    `${rbac}/v1`,
    "ClusterRoleBinding",
    { roleRef: { kind: "ClusterRole", name: "victim" }, subjects: [{ kind: "User", name: "ann" }] },
  ],
  [admission, "ValidatingWebhookConfiguration", { webhooks: [webhook] }],
  [
    admission,
    "ValidatingAdmissionPolicy",
    { spec: { matchConstraints: { resourceRules: rules }, validations: [{ expression: "true" }] } },
  ],
  [admission, "ValidatingAdmissionPolicyBinding", { spec: { policyName: "victim", validationActions: ["Warn"] } }],
  [
    "apiregistration.k8s.io/v1",
    "APIService",
    { spec: { group: "a.test", version: "v1", groupPriorityMinimum: 1, versionPriority: 1 } },
  ],
  [
    "apiextensions.k8s.io/v1",
    "CustomResourceDefinition",
    { spec: { group: "example.test", scope: "Cluster", names: { plural: "as", kind: "A" }, versions: [version] } },
  ],
];

function kindOf(name: string): (typeof builtinKinds)[number] {
  return builtinKinds.find(({ kind }) => kind === name)!;
}

test("with a damaged object of any kind, its list can be decoded, and other objects are authorized, admitted and discovered", async () => {
  const errors: unknown[] = [];
  await using face = await startTestFace({ logger: { ...silentLogger, error: (...line) => errors.push(line) } });
  const admin = await adminClient(face);
  const ann = await clientOf(face, { name: "ann", groups: [] });
  const { objects } = face.context;
  const binding = {
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "edit" },
    subjects: [{ kind: "User", name: "ann" }],
  };
  await created(admin, `/apis/${rbac}/v1/clusterrolebindings`, { metadata: { name: "ann" }, ...binding });
  const stored = [];
  for (const [apiVersion, kind, content] of victims) {
    const metadata = { name: "victim", labels: { c: "d" }, ...(kindOf(kind).isNamespaced && { namespace: "default" }) };
    const object = { apiVersion, kind, metadata, ...content };
    await objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
    stored.push((await objects.get(refOf(object)))!);
  }
  await eventually(ann, "/api/v1/namespaces/default/pods").toMatchObject({ kind: "PodList" });
  const table = { headers: { accept: "application/json;as=Table;v=v1;g=meta.k8s.io" } };
  const create = (plural: string, spec: object): Promise<{ status: number; json: Json }> =>
    ann(`/api/v1/namespaces/default/${plural}?dryRun=All`, { method: "POST", body: { metadata: { name: "a" }, spec } });

  const options = { catalog: face.catalog, objects, random: seededRandom(1), mutantsPerObject: 2 };
  for await (const damage of damageInTurn(stored, options)) {
    const { group, version: own, plural, type } = kindOf(/[A-Z]\w+/.exec(damage)![0]);
    const path = `${group === "" ? "/api" : `/apis/${group}`}/${own}/${plural}`;
    const list = await admin(path);
    const others = [await admin(path, table), await ann("/apis"), await create("services", { ports: [{ port: 80 }] })];
    const pod = await create("pods", template.spec);
    expect(
      [list, ...others].map(({ status }) => status),
      damage,
    ).toEqual([200, 200, 200, 201]);
    // A valid quota or range may refuse it.
    expect(pod.status, damage).toBeOneOf(/Quota|Range/.test(damage) ? [201, 403, 422] : [201]);
    for (const item of list.json["items"] as Json[]) shapeBody(type, item);
  }
  expect(errors).toEqual([]);
});

test("an object that a client could not decode is left out with a warning and an event, and watches see it go", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  const path = "/api/v1/namespaces/default/configmaps";
  const { metadata } = await created(admin, path, { metadata: { name: "a" } });
  const ref = { kind: "ConfigMap", namespace: "default", name: "a" };
  await face.context.objects.write({ writes: [{ type: "put", ref, value: { data: { port: 8080 } } }] });
  const list = await admin(path);
  expect([list.json["items"], list.headers["warning"]]).toEqual([[], expect.stringContaining("is left out")]);
  expect((await admin(`${path}/a`)).json["data"]).toEqual({ port: 8080 });
  await eventually(admin, "/api/v1/namespaces/default/events").toMatchObject({ items: [{ reason: "InvalidObject" }] });
  for await (const { type } of watch(face, `${path}?watch=true&resourceVersion=${metadata.resourceVersion}`)) {
    expect(type).toBe("DELETED");
    break;
  }
});

test("a review that needs no role is refused before it is parsed if it is larger than 64 KiB", async () => {
  await using face = await startTestFace();
  const ann = await clientOf(face, { name: "ann", groups: [] });
  const call = { method: "POST", body: "[".repeat(70_000) };
  expect((await ann("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", call)).status).toBe(413);
  expect((await ann("/api/v1/namespaces/default/pods", call)).status).toBe(403);
});
