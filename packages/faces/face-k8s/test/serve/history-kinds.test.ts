import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { adminClient, type Client, clientOf, mergePatch } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let admin: Client;

const pathOf = (rest: string, namespace = "default"): string =>
  `/apis/history.revoada.dev/v1/namespaces/${namespace}/${rest}`;
const requestOf = (spec: object | undefined, more: object = {}) => ({
  method: "POST",
  body: {
    apiVersion: "history.revoada.dev/v1",
    kind: "HistoryRequest",
    metadata: { generateName: "test-" },
    spec,
    ...more,
  },
});
const rollback = { action: "rollback", to: 3 };

beforeAll(async () => {
  face = await startTestFace({ hasControllers: true });
  admin = await adminClient(face);
  await vi.waitUntil(async () => (await admin(pathOf("historyrequests"))).status === 200, 10_000);
});
afterAll(() => face[Symbol.asyncDispose]());

async function userWith(role: string): Promise<Client> {
  const name = `of-${role}`;
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role };
  const body = { metadata: { name }, roleRef, subjects: [{ kind: "User", name }] };
  await admin("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", { method: "POST", body });
  const user = await clientOf(face, { name, groups: [] });
  await expect.poll(async () => (await user(pathOf("apphistories"))).status).toBe(200);
  return user;
}

test("view reads the history of its namespace, and makes no request", async () => {
  const user = await userWith("view");
  expect((await user(pathOf("historyrequests"))).status).toBe(200);
  expect((await user(pathOf("historyrequests"), requestOf(rollback))).status).toBe(403);
  expect((await user(pathOf("apphistories", "kube-public"))).status).toBe(403);
});

test.for(["edit", "admin"])(
  "%s makes requests in its own name and namespace, and writes no status and no history",
  async (role) => {
    const user = await userWith(role);
    const status = { phase: "Running" };
    const posing = { ...rollback, user: { name: "somebody", groups: ["system:masters"] } };
    const created = await user(pathOf("historyrequests"), requestOf(posing, { metadata: { name: role }, status }));
    expect(created.status).toBe(201);
    expect(created.json).toMatchObject({ spec: { user: { name: `of-${role}`, groups: ["system:authenticated"] } } });
    expect(created.json).not.toHaveProperty("status");
    expect((await user(pathOf(`historyrequests/${role}/status`), mergePatch({ status }))).status).toBe(403);
    expect((await user(pathOf("apphistories"), { method: "POST", body: {} })).status).toBe(403);
    expect((await user(pathOf("historyrequests", "kube-public"), requestOf(rollback))).status).toBe(403);
  },
);

test.for([
  [undefined, "spec: Required"],
  [{ action: "forget" }, "Unsupported value"],
  [{ action: "take" }, "take needs reason"],
  [{ action: "take", reason: "manual", dryRun: true }, "take needs reason"],
  [{ action: "take", reason: "schedule" }, "Unsupported value"],
  [{ action: "rollback" }, "rollback needs to"],
  [{ action: "rollback", to: -1 }, "greater than or equal to 0"],
] as const)("the order %j is refused", async ([spec, message]) => {
  const { status, body } = await admin(pathOf("historyrequests"), requestOf(spec));
  expect([status, body.toString()]).toEqual([422, expect.stringContaining(message)]);
});

test("a dry run cannot be changed into a rollback", async () => {
  await admin(pathOf("historyrequests"), requestOf({ ...rollback, dryRun: true }, { metadata: { name: "dry" } }));
  const { body } = await admin(pathOf("historyrequests/dry"), mergePatch({ spec: { dryRun: false } }));
  expect(body.toString()).toContain("a request cannot be changed");
});

const pods = "/api/v1/namespaces/default/pods";
const viewing = { annotations: { "revoada.dev/history-point": "3" } };
const podOf = (metadata: object, nodeName?: string) => ({
  method: "POST",
  body: { metadata, spec: { nodeName, containers: [{ name: "look", image: "look" }] } },
});

test("a pod that has the live files cannot become a viewer", async () => {
  await admin(pods, podOf({ name: "live" }));
  const { body } = await admin(`${pods}/live`, mergePatch({ metadata: viewing }));
  expect(body.toString()).toContain("revoada.dev/history-point decides how the pod runs");
});
