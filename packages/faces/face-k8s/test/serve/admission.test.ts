import { once } from "node:events";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type Json, mapAt, textAt } from "../../src/api/object.ts";
import { adminClient, type Answer, type Client } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;
let server: Server;
/** What the test's webhook is asked, and how it answers. */
const asked: Json[] = [];
let respond: (request: Json) => object;

beforeAll(async () => {
  face = await startTestFace();
  ask = await adminClient(face);
  const { certificate: cert, privateKey: key } = await face.access.serverCertificate(["127.0.0.1"]);
  server = createServer({ cert, key }, (incoming, outgoing) => {
    void json(incoming).then((review) => {
      const request = mapAt(review, "request");
      asked.push(request);
      const response = { uid: request["uid"], ...respond(request) };
      outgoing.end(JSON.stringify({ apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response }));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
});
afterAll(async () => {
  server.close();
  await face[Symbol.asyncDispose]();
});

const group = "/apis/admissionregistration.k8s.io/v1";
const configMaps = "/api/v1/namespaces/default/configmaps";
const rules = [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] }];

async function create(path: string, body: object): Promise<Answer> {
  return ask(path, { method: "POST", body });
}

/** Has the webhook asked for as long as the returned object lives. It sees only objects with the label `app: NAME`. */
async function withWebhook(type: "mutating" | "validating", name: string, more: object = {}): Promise<AsyncDisposable> {
  const caBundle = Buffer.from(await face.access.certificateAuthority()).toString("base64");
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const webhook = {
    ...{ name: `${name}.example.com`, sideEffects: "None", admissionReviewVersions: ["v1"], rules },
    objectSelector: { matchLabels: { app: name } },
    clientConfig: { url, caBundle },
    ...more,
  };
  const path = `${group}/${type}webhookconfigurations`;
  const created = await create(path, { metadata: { name }, webhooks: [webhook] });
  expect(created.status, created.body.toString()).toBe(201);
  asked.length = 0;
  return {
    [Symbol.asyncDispose]: async () => {
      await ask(`${path}/${name}`, { method: "DELETE" });
    },
  };
}

const labelled = (name: string, app = name): object => ({ metadata: { name, labels: { app } }, data: { a: "1" } });

test("a mutating webhook patches selected objects, and unknown fields are pruned", async () => {
  await using _ = await withWebhook("mutating", "change");
  const patch = [
    { op: "add", path: "/data/b", value: "2" },
    { op: "add", path: "/nonsense", value: 1 },
  ];
  respond = () => ({
    allowed: true,
    patchType: "JSONPatch",
    patch: Buffer.from(JSON.stringify(patch)).toString("base64"),
  });
  const changed = await create(configMaps, labelled("change"));
  expect(changed.json["data"]).toEqual({ a: "1", b: "2" });
  expect(changed.json).not.toHaveProperty("nonsense");
  expect(asked).toMatchObject([
    { operation: "CREATE", name: "change", userInfo: { username: "admin" }, oldObject: null },
  ]);
  await create(configMaps, labelled("untouched", "other"));
  expect(asked).toHaveLength(1);
});

test("a webhook's denial carries its message, code and warnings", async () => {
  await using _ = await withWebhook("validating", "deny");
  respond = () => ({ allowed: false, warnings: ["careful"], status: { code: 403, message: "not on a Monday" } });
  const denied = await create(configMaps, labelled("deny"));
  expect(denied).toMatchObject({
    status: 403,
    json: { message: 'admission webhook "deny.example.com" denied the request: not on a Monday' },
  });
  expect((await ask(`${configMaps}/deny`)).status).toBe(404);
});

test("an unreachable webhook fails the request unless its failure policy is Ignore", async () => {
  const clientConfig = { service: { namespace: "default", name: "nowhere", path: "/" } };
  {
    await using _ = await withWebhook("validating", "broken", { clientConfig });
    const refused = await create(configMaps, labelled("broken"));
    expect(refused.status).toBe(500);
    expect(textAt(refused.json, "message")).toContain('failed calling webhook "broken.example.com"');
  }
  await using _ = await withWebhook("validating", "broken", { clientConfig, failurePolicy: "Ignore" });
  expect((await create(configMaps, labelled("broken"))).status).toBe(201);
});

test("a webhook that has side effects is refused", async () => {
  const made = withWebhook("validating", "effects", { sideEffects: "Some" });
  await expect(made).rejects.toThrow('webhooks[0].sideEffects: Unsupported value: \\"Some\\"');
});

test("a bound policy is evaluated with its variables and parameters", async () => {
  await create(configMaps, { metadata: { name: "limits" }, data: { most: "3" } });
  const policy = {
    metadata: { name: "few-replicas" },
    spec: {
      paramKind: { apiVersion: "v1", kind: "ConfigMap" },
      matchConstraints: {
        resourceRules: [
          { operations: ["CREATE", "UPDATE"], apiGroups: ["apps"], apiVersions: ["v1"], resources: ["deployments"] },
        ],
      },
      variables: [{ name: "most", expression: "int(params.data.most)" }],
      validations: [
        {
          expression: "object.spec.replicas <= variables.most",
          messageExpression: "'at most ' + string(variables.most) + ' replicas'",
        },
      ],
    },
  };
  expect((await create(`${group}/validatingadmissionpolicies`, policy)).status).toBe(201);
  const deployment = (name: string, replicas: number): object => ({
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: "main", image: "web:1" }] } },
    },
  });
  const deployments = "/apis/apps/v1/namespaces/default/deployments";
  expect((await create(deployments, deployment("before", 5))).status).toBe(201);
  const paramRef = { name: "limits", namespace: "default", parameterNotFoundAction: "Deny" };
  const spec = { policyName: "few-replicas", paramRef, validationActions: ["Deny"] };
  await create(`${group}/validatingadmissionpolicybindings`, { metadata: { name: "everywhere" }, spec });
  expect((await create(deployments, deployment("few", 3))).status).toBe(201);
  const denied = await create(deployments, deployment("many", 4));
  expect([denied.status, denied.json["message"]]).toEqual([
    422,
    "deployments.apps \"many\" is forbidden: ValidatingAdmissionPolicy 'few-replicas' with binding 'everywhere' denied request: at most 3 replicas",
  ]);
});

test("a policy can use the authorizer, and warnings accompany a denial", async () => {
  const validations = [
    { expression: "authorizer.requestResource.check('delete').allowed()", message: "may not delete" },
    { expression: "authorizer.serviceAccount('default', 'none').group('').resource('pods').check('get').allowed()" },
    { expression: "object.data.missing == ''" },
  ];
  const spec = { failurePolicy: "Fail", matchConstraints: { resourceRules: rules }, validations };
  expect((await create(`${group}/validatingadmissionpolicies`, { metadata: { name: "asks" }, spec })).status).toBe(201);
  const matchResources = { objectSelector: { matchLabels: { app: "asks" } } };
  for (const action of ["Deny", "Warn"]) {
    const binding = { policyName: "asks", matchResources, validationActions: [action] };
    const metadata = { name: `asks-${action.toLowerCase()}` };
    const made = await create(`${group}/validatingadmissionpolicybindings`, { metadata, spec: binding });
    expect(made.status, made.body.toString()).toBe(201);
  }
  const refused = await create(configMaps, { metadata: { name: "asks", labels: { app: "asks" } }, data: { a: "b" } });
  const expression = validations[1]?.expression;
  expect(refused.json["message"]).toBe(
    `configmaps "asks" is forbidden: ValidatingAdmissionPolicy 'asks' with binding 'asks-deny' denied request: failed expression: ${expression}`,
  );
  expect(String(refused.headers["warning"])).toContain("resulted in error: no such key: missing");
});

test("a policy that does not compile is refused", async () => {
  const spec = { matchConstraints: { resourceRules: rules }, validations: [{ expression: "object.a == b" }] };
  const refused = await create(`${group}/validatingadmissionpolicies`, { metadata: { name: "bad" }, spec });
  expect(refused.json["message"]).toBe(
    `ValidatingAdmissionPolicy.admissionregistration.k8s.io "bad" is invalid: spec.validations[0].expression: Invalid value: "object.a == b": compilation failed: ERROR: <input>:1:13: undeclared reference to 'b' (in container '')\n | object.a == b\n | ............^`,
  );
});

const patching = (patch: unknown) => () => ({
  allowed: true,
  patchType: "JSONPatch",
  patch: btoa(JSON.stringify(patch)),
});

test("a webhook's patch of null changes nothing", async () => {
  await using _ = await withWebhook("mutating", "nil");
  respond = patching(null);
  expect(await create(configMaps, labelled("nil"))).toMatchObject({ status: 201, json: { data: { a: "1" } } });
});

test("a mutating webhook neither sees nor changes the identity of a new object", async () => {
  await using _ = await withWebhook("mutating", "identity");
  respond = patching([{ op: "add", path: "/metadata/namespace", value: "other" }]);
  expect((await create(configMaps, labelled("identity"))).status).toBe(400);
  expect(asked).not.toHaveProperty("0.object.metadata.creationTimestamp");
  respond = patching([{ op: "add", path: "/metadata", value: { name: "identity" } }]);
  const { json: made } = await create(configMaps, labelled("identity"));
  for (const field of ["namespace", "uid", "creationTimestamp"]) expect(made).toHaveProperty(["metadata", field]);
});

test("a Service that a webhook exposes gets a node port", async () => {
  await using _ = await withWebhook("mutating", "expose", { rules: [{ ...rules[0], resources: ["services"] }] });
  respond = patching([{ op: "add", path: "/spec/type", value: "NodePort" }]);
  const service = { ...labelled("expose"), spec: { ports: [{ port: 80 }] } };
  expect((await create("/api/v1/namespaces/default/services", service)).json).toHaveProperty("spec.ports.0.nodePort");
});

test.each([
  ["pods", "binding", "Binding", { target: { name: "one" } }],
  ["pods", "eviction", "Eviction", {}],
  ["serviceaccounts", "token", "TokenRequest", {}],
])("a webhook reviews %s/%s once, as the creation of a %s", async (resource, name, kind, body) => {
  const path = `/api/v1/namespaces/default/${resource}`;
  await create(path, { metadata: { name }, spec: { containers: [{ name: "main", image: "app" }] } });
  const own = [{ ...rules[0], operations: ["*"], resources: [resource, `${resource}/${name}`] }];
  await using _ = await withWebhook("mutating", name, { rules: own, objectSelector: {} });
  for (const allowed of [false, true]) {
    respond = () => ({ allowed });
    expect((await create(`${path}/${name}/${name}`, body)).status).toBe(allowed ? 201 : 400);
    expect(asked.splice(0)).toMatchObject([{ operation: "CREATE", subResource: name, object: { kind } }]);
  }
});

test("a mutating webhook sees no generated name, and a deletion's options", async () => {
  await using _ = await withWebhook("mutating", "generated", { rules: [{ ...rules[0], operations: ["*"] }] });
  const patch = btoa(JSON.stringify([{ op: "add", path: "/data", value: { a: "1" } }]));
  respond = () => ({ allowed: true, patchType: "JSONPatch", patch });
  const made = await create(configMaps, { metadata: { generateName: "some-", labels: { app: "generated" } } });
  expect(made.json).toMatchObject({ metadata: { name: expect.stringMatching(/^some-./) }, data: { a: "1" } });
  await ask(`${configMaps}/${textAt(made.json, "metadata", "name")}?gracePeriodSeconds=0`, { method: "DELETE" });
  expect(asked).toMatchObject([{ name: "" }, { options: { kind: "DeleteOptions", gracePeriodSeconds: 0 } }]);
  expect(asked[0]).not.toHaveProperty("object.metadata.name");
});
