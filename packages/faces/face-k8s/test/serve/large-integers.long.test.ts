import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { ObjectValue, ResourceRef } from "@revoada/fabric";
import { readJson } from "@revoada/format";
import { stringifyJson } from "@revoada/utils";
import { afterAll, beforeEach, expect, onTestFinished, test } from "vitest";
import { at, type Json, listAt, textAt } from "../../src/api/object.ts";
import { decodeProtobuf } from "../../src/schema/protobuf-decode.ts";
import { encodeProtobuf } from "../../src/schema/protobuf-encode.ts";
import { adminClient, eventually } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const max = 2n ** 63n - 1n;
const min = -(2n ** 63n);
/** The first integer that is no double. */
const odd = 2n ** 53n + 1n;

const face = await startTestFace({ nodes: ["node-1", "node-2"] });
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

async function send(method: string, path: string, body?: unknown, type = "json"): Promise<Json> {
  const headers = { "content-type": `application/${type}` };
  const answer = await ask(path, { method, headers, body: typeof body === "object" ? stringifyJson(body) : body });
  return readJson(answer.body.toString()) as Json;
}

async function read(path: string, accept = "application/json"): Promise<string> {
  return (await ask(path, { headers: { accept } })).body.toString();
}

const integer = { type: "integer", format: "int64" };
const properties = {
  size: integer,
  ratio: { type: "number", "x-kubernetes-validations": [{ rule: "self + 0.5 != 0.0" }] },
  free: { "x-kubernetes-preserve-unknown-fields": true },
  any: { ...integer, minimum: min, maximum: max },
  small: { ...integer, maximum: 2 ** 53 },
  even: { ...integer, multipleOf: 2 },
  choice: { ...integer, enum: [max], default: max },
  checked: { ...integer, "x-kubernetes-validations": [{ rule: `self != ${max - 1n}` }] },
  ids: { type: "array", items: integer, "x-kubernetes-list-type": "set" },
};
const definition = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
await send("POST", definition, {
  metadata: { name: "topics.example.org" },
  spec: {
    group: "example.org",
    scope: "Cluster",
    names: { plural: "topics", kind: "Topic" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        selectableFields: [{ jsonPath: ".spec.size" }],
        additionalPrinterColumns: [{ name: "Size", type: "integer", jsonPath: ".spec.size" }],
        schema: { openAPIV3Schema: { type: "object", properties: { spec: { type: "object", properties } } } },
      },
    ],
  },
});
const topics = "/apis/example.org/v1/topics";
const pods = "/api/v1/namespaces/default/pods";
beforeEach(() => eventually(ask, topics).toHaveProperty("items"));

const topic = (name: string, spec: object) => ({
  apiVersion: "example.org/v1",
  kind: "Topic",
  metadata: { name },
  spec,
});
const pod = (name: string, spec: object) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "default" },
  spec: { containers: [{ name: "a", image: "a" }], ...spec },
});
const tolerating = (tolerationSeconds: number | bigint) => ({
  tolerations: [{ key: "a", operator: "Exists", effect: "NoExecute", tolerationSeconds }],
});
const topicRef = (name: string): ResourceRef => ({ group: "example.org", kind: "Topic", name });
const podRef = (name: string): ResourceRef => ({ kind: "Pod", namespace: "default", name });

test("a custom resource keeps its digits in reads, lists, tables, watches and selectors", async () => {
  const spec = { size: max - 1n, ratio: odd, any: max, free: ["olá ☃", min], ids: [max, max - 1n] };
  expect((await send("POST", topics, topic("a", spec)))["spec"]).toEqual({ ...spec, choice: max });
  const only = `${topics}?fieldSelector=spec.size=${max - 1n}`;
  for (const path of [`${topics}/a`, `${topics}/a?pretty=1`, topics, only, `${topics}?watch=1&timeoutSeconds=1`])
    expect(await read(path)).toMatch(new RegExp(`"size": ?${max - 1n}`));
  expect(await read(topics, "application/yaml")).toContain(`size: ${max - 1n}\n`);
  expect(await read(topics, "application/json;as=Table;v=v1;g=meta.k8s.io")).toContain(`["a",${max - 1n}]`);
  expect(await read(`${topics}?fieldSelector=spec.size=${max}&limit=${max}`)).toContain('"items":[]');
  for (const path of [definition, "/openapi/v2", "/openapi/v3/apis/example.org/v1"])
    expect(/"enum":\[\d+/.exec(await read(path))?.[0]).toBe(`"enum":[${max}`);
});

test("every type of patch sees and changes the last digit", async () => {
  const path = `${topics}/b?fieldManager=one`;
  const apply = (spec: object, to = path): Promise<Json> => send("PATCH", to, topic("b", spec), "apply-patch+yaml");
  const applied = await apply({ size: max, ids: [odd] });
  expect(await apply({ size: max, ids: [odd] })).toEqual(applied);
  expect(await apply({ size: max - 1n }, `${topics}/b?fieldManager=two`)).toHaveProperty("reason", "Conflict");
  expect(await apply({ ids: [odd - 1n] }, `${topics}/b?fieldManager=two`)).toHaveProperty("spec.ids.length", 2);
  const yaml = `apiVersion: example.org/v1\nkind: Topic\nmetadata: {name: b}\nspec: {size: ${min}}`;
  expect(await send("PATCH", path, yaml, "apply-patch+yaml")).toHaveProperty("spec.size", min);
  expect(await send("PATCH", path, { spec: { size: odd } }, "merge-patch+json")).toHaveProperty("spec.size", odd);
  const replace = (value: bigint): Promise<Json> => {
    const operations = [
      { op: "test", path: "/spec/size", value },
      { op: "copy", from: "/spec/size", path: "/spec/any" },
    ];
    return send("PATCH", path, operations, "json-patch+json");
  };
  expect(await replace(odd - 1n)).toHaveProperty("code", 422);
  expect(await replace(odd)).toHaveProperty("spec.any", odd);
  await send("POST", pods, pod("b", tolerating(max)));
  const merged = await send("PATCH", `${pods}/b`, { spec: tolerating(max - 1n) }, "strategic-merge-patch+json");
  expect(merged["spec"]).toMatchObject(tolerating(max - 1n));
});

test.each([
  [`"size": ${max + 1n}`, 'must be of type integer: "number"'],
  [`"size": ${min - 1n}`, 'must be of type integer: "number"'],
  [`"size": 1e30`, 'must be of type integer: "number"'],
  [`"ratio": 1e999`, "is larger than a double can be"],
  [`"small": ${odd}`, `${odd}: spec.small in body should be less than or equal to ${odd - 1n}`],
  [`"even": ${odd}`, "should be a multiple of 2"],
  [`"choice": ${max - 1n}`, `Unsupported value: ${max - 1n}`],
  [`"checked": ${max - 1n}`, "failed rule"],
  [`"ids": [${max}, ${max}]`, `Duplicate value: ${max}`],
])("a custom resource with %s is refused", async (field, message) => {
  const body = stringifyJson(topic("c", { FIELD: 0 })).replace('"FIELD":0', field);
  expect((await send("POST", topics, body))["message"]).toContain(message);
});

test("beyond int64 a number is a double, and writing it again changes nothing", async () => {
  const body = topic("d", { ratio: max + 1n, free: [1e30, max + 1n], checked: max });
  const applied = await send("PATCH", `${topics}/d?fieldManager=one`, body, "apply-patch+yaml");
  expect(applied["spec"]).toMatchObject({ ratio: 2 ** 63, free: [1e30, max] });
  expect(await send("PATCH", `${topics}/d?fieldManager=one`, body, "apply-patch+yaml")).toEqual(applied);
});

test.each([
  [tolerating(max + 1n), "of type int64"],
  [tolerating(min - 1n), "of type int64"],
  [{ priority: max }, `cannot unmarshal number ${max} into Go struct field PodSpec.spec.priority of type int32`],
  [{ activeDeadlineSeconds: max }, `${max}: must be between 1 and 2147483647`],
  [{ securityContext: { runAsUser: min } }, `${min}: must be between 0 and 2147483647`],
])("a pod with %o is refused", async (spec, message) => {
  expect((await send("POST", pods, pod("e", spec)))["message"]).toContain(message);
});

test("label selectors compare integers exactly", async () => {
  await send("POST", topics, { ...topic("n", {}), metadata: { name: "n", labels: { n: String(max) } } });
  expect(await send("GET", `${topics}?labelSelector=n>${max - 1n}`)).toHaveProperty("items.length", 1);
});

test("protobuf carries all of int64", async () => {
  const body = pod("f", { ...tolerating(min), terminationGracePeriodSeconds: max });
  expect(decodeProtobuf(encodeProtobuf(body) as Uint8Array)).toEqual(body);
  await send("POST", pods, body);
  const answer = await ask(`${pods}/f`, { headers: { accept: "application/vnd.kubernetes.protobuf" } });
  expect(decodeProtobuf(answer.body)).toMatchObject(body);
});

test("the longest grace period gives a time that can be read, and can be shortened", async () => {
  await send("POST", pods, pod("g", { nodeName: "node-1", terminationGracePeriodSeconds: max }));
  const deletionTimestamp = expect.stringMatching(/^2\d{3}-/);
  for (const [query, seconds] of [
    ["", max],
    [`?gracePeriodSeconds=${max - 1n}`, max - 1n],
    ["?gracePeriodSeconds=5", 5],
  ] as const) {
    const { metadata } = await send("DELETE", `${pods}/g${query}`);
    expect(metadata).toMatchObject({ deletionTimestamp, deletionGracePeriodSeconds: seconds });
  }
  expect((await send("DELETE", `${pods}/g?gracePeriodSeconds=${max + 1n}`))["message"]).toContain("out of range");
});

test("webhooks and policies read and write exact integers", async () => {
  const { certificate: cert, privateKey: key } = await face.access.serverCertificate(["127.0.0.1"]);
  const server = createServer({ cert, key }, (incoming, outgoing) => {
    void text(incoming).then((review) => {
      const request = at(readJson(review), "request");
      const value = (at(request, "object", "spec", "size") as bigint) - 1n;
      const patch = btoa(stringifyJson([{ op: "add", path: "/spec/any", value }]));
      const response = { uid: textAt(request, "uid"), allowed: true, patchType: "JSONPatch", patch };
      outgoing.end(JSON.stringify({ apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response }));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const group = "/apis/admissionregistration.k8s.io/v1";
  const metadata = { name: "exact" };
  const objectSelector = { matchLabels: metadata };
  const rules = [{ operations: ["CREATE"], apiGroups: ["example.org"], apiVersions: ["v1"], resources: ["topics"] }];
  const clientConfig = {
    url: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
    caBundle: btoa(await face.access.certificateAuthority()),
  };
  const webhook = { name: "a.example.org", admissionReviewVersions: ["v1"], sideEffects: "None" };
  await send("POST", `${group}/mutatingwebhookconfigurations`, {
    metadata,
    webhooks: [{ ...webhook, clientConfig, rules, objectSelector }],
  });
  const expression = "[JSONPatch{op: 'add', path: '/spec/free', value: object.spec.size - 2}]";
  const mutations = [{ patchType: "JSONPatch", jsonPatch: { expression } }];
  await send("POST", `${group}/mutatingadmissionpolicies`, {
    metadata,
    spec: { matchConstraints: { resourceRules: rules, objectSelector }, reinvocationPolicy: "Never", mutations },
  });
  await send("POST", `${group}/mutatingadmissionpolicybindings`, { metadata, spec: { policyName: "exact" } });
  const body = { ...topic("h", { size: max }), metadata: { name: "h", labels: metadata } };
  await expect
    .poll(() => send("POST", `${topics}?dryRun=All`, body), { timeout: 15_000 })
    .toMatchObject({ spec: { size: max, any: max - 1n, free: max - 2n } });
});

test("what an earlier release has stored rounded is served within int64, and can be written back", async () => {
  const spec = { size: 2 ** 63, any: -1e30, ratio: 2 ** 63, free: [-(2 ** 63), 1e18], choice: 2 ** 63 };
  await face.context.objects.write({
    writes: [
      { type: "put", ref: topicRef("old"), value: topic("old", spec) as ObjectValue },
      { type: "put", ref: podRef("old"), value: pod("old", tolerating(-(2 ** 63))) },
    ],
  });
  const stored = await send("GET", `${topics}/old`);
  expect(stored["spec"]).toEqual({ size: max, any: min, ratio: 2 ** 63, free: [min, 10n ** 18n], choice: max });
  expect(await send("PUT", `${topics}/old`, stored)).toHaveProperty("spec", stored["spec"]);
  const [listed] = listAt(await send("GET", `${pods}?fieldSelector=metadata.name=old`), "items");
  expect(at(listed, "spec")).toMatchObject(tolerating(min));
});
