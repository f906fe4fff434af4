import { afterAll, beforeAll, expect, test } from "vitest";
import { at, textAt } from "../../src/api/object.ts";
import {
  adminClient,
  type Answer,
  type Client,
  clientOf,
  clientWith,
  eventually,
  mergePatch,
} from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;

beforeAll(async () => {
  face = await startTestFace({ hasControllers: true });
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

const rbac = "/apis/rbac.authorization.k8s.io/v1";
const inDefault = "/api/v1/namespaces/default";
const whoAmI = "/apis/authentication.k8s.io/v1/selfsubjectreviews";

const userOf = ({ json }: Answer): unknown => at(json, "status", "userInfo");

async function create(path: string, body: object): Promise<Answer> {
  const answer = await ask(path, { method: "POST", body });
  expect(answer.json, path).toMatchObject({ metadata: {} });
  expect(answer.status, answer.body.toString()).toBe(201);
  return answer;
}

/** Gives a user a role in the namespace `default`. */
async function bind(user: string, role: string, kind: "ClusterRole" | "Role" = "ClusterRole"): Promise<void> {
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind, name: role };
  const subjects = [{ kind: "User", name: user }];
  const metadata = { name: `${user}-${role}` };
  await create(`${rbac}/namespaces/default/rolebindings`, { metadata, roleRef, subjects });
}

test("a client certificate authenticates its user and groups", async () => {
  const credentials = await face.access.client({ name: "carol", groups: ["writers"] });
  const answer = await clientWith(face, credentials)(whoAmI, { method: "POST", body: {} });
  expect(userOf(answer)).toEqual({ username: "carol", groups: ["writers", "system:authenticated"] });
});

test("an aggregated role follows the labels of other roles, and access ends with the binding", async () => {
  await bind("erin", "edit");
  const erin = await clientOf(face, { name: "erin", groups: [] });
  const gadgets = `/apis/authorization.k8s.io/v1/selfsubjectaccessreviews`;
  const resourceAttributes = { namespace: "default", verb: "get", group: "example.com", resource: "gadgets" };
  const mayRead = async (): Promise<unknown> =>
    at((await erin(gadgets, { method: "POST", body: { spec: { resourceAttributes } } })).json, "status", "allowed");
  const created = await erin(`${inDefault}/configmaps`, { method: "POST", body: { metadata: { name: "of-erin" } } });
  expect([created.status, await mayRead()]).toEqual([201, false]);
  const labels = { "rbac.authorization.k8s.io/aggregate-to-edit": "true" };
  const rules = [{ verbs: ["get"], apiGroups: ["example.com"], resources: ["gadgets"] }];
  await create(`${rbac}/clusterroles`, { metadata: { name: "gadgets-edit", labels }, rules });
  expect(await mayRead()).toBe(true);
  await ask(`${rbac}/clusterroles/gadgets-edit`, {
    method: "PUT",
    body: { metadata: { name: "gadgets-edit" }, rules },
  });
  await expect.poll(mayRead).toBe(false);
  await ask(`${rbac}/namespaces/default/rolebindings/erin-edit`, { method: "DELETE" });
  await expect.poll(async () => (await erin(`${inDefault}/configmaps/of-erin`)).status).toBe(403);
});

test("granting permissions that the user lacks is refused", async () => {
  const own = [
    { verbs: ["create", "update"], apiGroups: ["rbac.authorization.k8s.io"], resources: ["roles", "rolebindings"] },
    { verbs: ["get"], apiGroups: [""], resources: ["pods"] },
  ];
  await create(`${rbac}/namespaces/default/roles`, { metadata: { name: "giver" }, rules: own });
  await bind("dave", "giver", "Role");
  const dave = await clientOf(face, { name: "dave", groups: [] });
  const role = (name: string, verbs: readonly string[], resources: readonly string[]): Promise<Answer> =>
    dave(`${rbac}/namespaces/default/roles`, {
      method: "POST",
      body: { metadata: { name }, rules: [{ verbs, apiGroups: [""], resources }] },
    });
  expect((await role("pods", ["get"], ["pods"])).status).toBe(201);
  const refused = await role("secrets", ["get", "list"], ["secrets"]);
  expect(refused.status).toBe(403);
  expect(refused.json["message"]).toBe(
    'roles.rbac.authorization.k8s.io "secrets" is forbidden: user "dave" (groups=["system:authenticated"]) is attempting to grant RBAC permissions not currently held:\n{APIGroups:[""], Resources:["secrets"], Verbs:["get" "list"]}',
  );
  const binding = await dave(`${rbac}/namespaces/default/rolebindings`, {
    method: "POST",
    body: {
      metadata: { name: "all" },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "User", name: "dave" }],
    },
  });
  expect(binding.status).toBe(403);
});

test("the verbs escalate and bind allow granting any permission", async () => {
  const rules = [
    { verbs: ["create", "escalate"], apiGroups: ["rbac.authorization.k8s.io"], resources: ["roles"] },
    { verbs: ["create"], apiGroups: ["rbac.authorization.k8s.io"], resources: ["rolebindings"] },
    { verbs: ["bind"], apiGroups: ["rbac.authorization.k8s.io"], resources: ["clusterroles"], resourceNames: ["view"] },
  ];
  await create(`${rbac}/namespaces/default/roles`, { metadata: { name: "trusted" }, rules });
  await bind("olga", "trusted", "Role");
  const olga = await clientOf(face, { name: "olga", groups: [] });
  const wide = { metadata: { name: "wide" }, rules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"] }] };
  expect((await olga(`${rbac}/namespaces/default/roles`, { method: "POST", body: wide })).status).toBe(201);
  const bindTo = async (name: string): Promise<number> => {
    const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name };
    const body = { metadata: { name }, roleRef, subjects: [] };
    return (await olga(`${rbac}/namespaces/default/rolebindings`, { method: "POST", body })).status;
  };
  expect([await bindTo("view"), await bindTo("edit")]).toEqual([201, 403]);
});

test("deleting a service account revokes its tokens", async () => {
  await create(`${inDefault}/serviceaccounts`, { metadata: { name: "robot" } });
  const request = { spec: { expirationSeconds: 3600 } };
  const issued = await create(`${inDefault}/serviceaccounts/robot/token`, request);
  const robot = clientWith(face, { token: textAt(issued.json, "status", "token") });
  expect(userOf(await robot(whoAmI, { method: "POST", body: {} }))).toMatchObject({
    username: "system:serviceaccount:default:robot",
    groups: ["system:serviceaccounts", "system:serviceaccounts:default", "system:authenticated"],
  });
  await ask(`${inDefault}/serviceaccounts/robot`, { method: "DELETE" });
  expect((await robot(whoAmI, { method: "POST", body: {} })).status).toBe(401);
});

test("impersonation requires permission for the user and each group", async () => {
  const rules = [{ verbs: ["impersonate"], apiGroups: [""], resources: ["users"], resourceNames: ["carol"] }];
  await create(`${rbac}/clusterroles`, { metadata: { name: "as-carol" }, rules });
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "as-carol" };
  const subjects = [{ kind: "User", name: "frank" }];
  await create(`${rbac}/clusterrolebindings`, { metadata: { name: "as-carol" }, roleRef, subjects });
  const frank = await clientOf(face, { name: "frank", groups: [] });
  const as = (headers: Record<string, string>): Promise<Answer> => frank(whoAmI, { method: "POST", headers, body: {} });
  expect(userOf(await as({ "impersonate-user": "carol" }))).toMatchObject({ username: "carol" });
  expect((await as({ "impersonate-user": "erin" })).status).toBe(403);
  expect((await as({ "impersonate-user": "carol", "impersonate-group": "system:masters" })).status).toBe(403);
});

test("alternative spellings of a path do not bypass authorization", async () => {
  await bind("gina", "view");
  const gina = await clientOf(face, { name: "gina", groups: [] });
  const statusOf = async (path: string, method = "GET"): Promise<number> => (await gina(path, { method })).status;
  expect(await statusOf(`${inDefault}/configmaps`)).toBe(200);
  const tricks = [
    `${inDefault}/secrets`,
    `${inDefault}/secrets/`,
    `${inDefault}/%73ecrets`,
    `${inDefault}/SECRETS`,
    `${inDefault}/configmaps/../secrets`,
    `${inDefault}/configmaps/..%2Fsecrets`,
    `/api/v1/watch/namespaces/default/secrets`,
    `/api//v1/namespaces/default/secrets`,
    `/api/v1/secrets`,
  ];
  for (const path of tricks) expect([path, await statusOf(path)]).toEqual([path, expect.toSatisfy((it) => it >= 400)]);
  expect(await statusOf(`${inDefault}/configmaps`, "DELETE")).toBe(403);
});

async function userWith(name: string, rule: object): Promise<Client> {
  await create(`${rbac}/namespaces/default/roles`, { metadata: { name }, rules: [{ apiGroups: [""], ...rule }] });
  await bind(name, name, "Role");
  return clientOf(face, { name, groups: [] });
}

test("the watch permission does not allow writes under the /watch prefix", async () => {
  await create(`${inDefault}/configmaps`, { metadata: { name: "kept" } });
  const watcher = await userWith("watcher", { resources: ["configmaps"], verbs: ["watch"] });
  for (const call of [{ method: "DELETE" }, mergePatch({ data: { a: "b" } })])
    expect((await watcher("/api/v1/watch/namespaces/default/configmaps/kept", call)).status).toBe(403);
});

test("a permission for one name does not extend to other objects by selector or by apply", async () => {
  const user = await userWith("named", {
    resources: ["secrets"],
    resourceNames: ["own"],
    verbs: ["list", "patch", "create"],
  });
  const list = (selector: string) => user(`${inDefault}/secrets?fieldSelector=${encodeURIComponent(selector)}`);
  expect((await list("metadata.name=own")).status).toBe(200);
  expect((await list(String.raw`type!=x\,metadata.name=own`)).status).toBe(403);
  const body = { apiVersion: "v1", kind: "Secret", metadata: { name: "other" } };
  const headers = { "content-type": "application/apply-patch+yaml" };
  expect((await user(`${inDefault}/secrets/own?fieldManager=m`, { method: "PATCH", headers, body })).status).toBe(400);
});

test("read access to all resources allows neither exec nor any patch type", async () => {
  const reader = await userWith("reader-of-all", { resources: ["*"], verbs: ["get"] });
  expect((await reader(`${inDefault}/pods/p/exec?command=id`)).json["message"]).toContain("cannot create");
  for (const type of ["merge-patch+json", "json-patch+json", "strategic-merge-patch+json", "apply-patch+yaml"])
    expect(
      (
        await reader(`${inDefault}/pods/p`, {
          method: "PATCH",
          headers: { "content-type": `application/${type}` },
          body: {},
        })
      ).status,
    ).toBe(403);
});

test("binding a role that does not exist requires the bind permission", async () => {
  const binder = await userWith("binder-only", {
    apiGroups: ["rbac.authorization.k8s.io"],
    resources: ["rolebindings"],
    verbs: ["create"],
  });
  const body = { metadata: { name: "early" }, roleRef: { kind: "ClusterRole", name: "future" } };
  expect((await binder(`${rbac}/namespaces/default/rolebindings`, { method: "POST", body })).status).toBe(404);
});

test("a service account token Secret is filled, and deleting it revokes the token", async () => {
  const metadata = { name: "legacy", annotations: { "kubernetes.io/service-account.name": "default" } };
  const path = `${inDefault}/secrets/legacy`;
  await create(`${inDefault}/secrets`, { metadata, type: "kubernetes.io/service-account-token" });
  await eventually(ask, path).toHaveProperty("data.token");
  const client = clientWith(face, { token: atob(textAt((await ask(path)).json, "data", "token")) });
  expect((await client("/api")).status).toBe(200);
  await ask(path, { method: "DELETE" });
  expect((await client("/api")).status).toBe(401);
});
