import { afterEach, expect, test, vi } from "vitest";
import { textAt } from "../../src/api/object.ts";
import { adminClient, created, mergePatch, watch } from "../support/client.ts";
import { overtake } from "../support/overtake.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

afterEach(() => void vi.restoreAllMocks());

const scope = "/api/v1/namespaces/default";
const ref = { kind: "ResourceQuota", namespace: "default", name: "q" };

function setQuota({ context }: TestFace, hard: Record<string, string>, used: Record<string, string>) {
  const value = { apiVersion: "v1", kind: ref.kind, metadata: { name: "q" }, spec: { hard }, status: { hard, used } };
  return context.objects.write({ writes: [{ type: "put", ref, value }] });
}

/** Makes stale reads of quotas miss all later changes. */
async function freezeQuotas({ context: { objects } }: TestFace) {
  const list = objects.list.bind(objects);
  const old = await list({ group: "", kind: ref.kind });
  vi.spyOn(objects, "list").mockImplementation(async (selector, options) =>
    selector.kind === ref.kind && options?.consistency === "stale" ? old : list(selector, options),
  );
}

test.each([
  { stale: "2", newest: "0", status: 201, after: "1" },
  { stale: "0", newest: "1", status: 201, after: "2" },
  { stale: "0", newest: "2", status: 403, after: "2" },
])(
  "with $newest of 2 used and $stale in a stale copy, a create is a $status",
  async ({ stale, newest, status, after }) => {
    await using face = await startTestFace();
    const ask = await adminClient(face);
    await setQuota(face, { secrets: "2" }, { secrets: stale });
    await freezeQuotas(face);
    await setQuota(face, { secrets: "2" }, { secrets: newest });
    expect((await ask(`${scope}/secrets`, { method: "POST", body: { metadata: { name: "a" } } })).status).toBe(status);
    expect((await ask(`${scope}/resourcequotas/q`)).json).toHaveProperty("status.used.secrets", after);
  },
);

test("a dry run and a create of an existing name charge nothing", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  const body = { metadata: { name: "a" } };
  await setQuota(face, { secrets: "2" }, { secrets: "0" });
  await created(ask, `${scope}/secrets?dryRun=All`, body);
  await created(ask, `${scope}/secrets`, body);
  expect((await ask(`${scope}/secrets`, { method: "POST", body })).json["reason"]).toBe("AlreadyExists");
  expect((await ask(`${scope}/resourcequotas/q`)).json).toHaveProperty("status.used.secrets", "1");
});

test("an update reads the quota only if it adds usage", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  await setQuota(face, { "services.nodeports": "0" }, { "services.nodeports": "0" });
  await created(ask, `${scope}/services`, { metadata: { name: "a" }, spec: { ports: [{ port: 80 }] } });
  const list = vi.spyOn(face.context.objects, "list");
  expect((await ask(`${scope}/services/a`, mergePatch({ metadata: { labels: { a: "b" } } }))).status).toBe(200);
  expect(list).not.toHaveBeenCalled();
  expect((await ask(`${scope}/services/a`, mergePatch({ spec: { type: "NodePort" } }))).status).toBe(403);
});

test("a count that conflicts with a charge is stored with that charge added", async () => {
  await using face = await startTestFace({ hasControllers: true });
  const ask = await adminClient(face);
  await setQuota(face, { secrets: "9" }, { secrets: "0" });
  await created(ask, `${scope}/secrets`, { metadata: { name: "a" } });
  // No Secret backs this charge, so counting again would give 0.
  overtake(face, "q", () => setQuota(face, { secrets: "9" }, { secrets: "4" }));
  const events = watch(face, `${scope}/resourcequotas?watch=1&resourceVersion=${face.catalog.revision()}`);
  await ask(`${scope}/secrets/a`, { method: "DELETE" });
  const used: string[] = [];
  for await (const { object } of events) if (used.push(textAt(object, "status", "used", "secrets")) === 2) break;
  expect(used).toEqual(["4", "3"]);
});
