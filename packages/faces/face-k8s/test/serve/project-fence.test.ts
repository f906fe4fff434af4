import { afterEach, expect, test, vi } from "vitest";
import { textAt } from "../../src/api/object.ts";
import { adminClient, type Call, type Client, created, mergePatch } from "../support/client.ts";
import { overtake } from "../support/overtake.ts";
import { startTestFace } from "../support/test-face.ts";

afterEach(() => void vi.restoreAllMocks());

const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
const lease = `${leases}/revoada-compose`;
const maps = "/api/v1/namespaces/default/configmaps";
const fence = "?composeOperation=default/first";
const past = "2001-01-01T00:00:00.000000Z";
const spec = { holderIdentity: "first", acquireTime: past, renewTime: past };
const writes: readonly (readonly [string, string, Call])[] = [
  ["new", `${maps}${fence}`, { method: "POST", body: { metadata: { name: "new" } } }],
  ["old", `${maps}/old${fence}`, mergePatch({ data: { version: "2" } })],
  ["old", `${maps}/old${fence}`, { method: "DELETE" }],
];

async function hold(ask: Client): Promise<void> {
  await created(ask, maps, { metadata: { name: "old" } });
  await created(ask, leases, { metadata: { name: "revoada-compose" }, spec });
}

test("a write whose operation loses the lease just before the commit is refused, and so is each later one", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  await hold(ask);
  const before = (await ask(maps)).json["items"];
  for (const [name, path, call] of writes) {
    await ask(lease, mergePatch({ spec }));
    overtake(face, name, () => ask(lease, mergePatch({ spec: { holderIdentity: "second" } })));
    expect((await ask(path, call)).status, "two holders").toBe(409);
  }
  await ask(lease, { method: "DELETE" });
  for (const [, path, call] of writes) expect((await ask(path, call)).json["message"]).toContain("no longer has");
  expect((await ask(maps)).json["items"]).toEqual(before);
});

test("a renewal just before the commit fails no write", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  await hold(ask);
  for (const [seconds, [name, path, call]] of writes.entries()) {
    overtake(face, name, () => ask(lease, mergePatch({ spec: { leaseDurationSeconds: seconds + 1 } })));
    expect((await ask(path, call)).status).toBeLessThan(300);
  }
  expect((await ask(`${maps}/new?composeOperation=first`, { method: "DELETE" })).status).toBe(400);
});

test("a project's lease gets the cluster's time, and other leases keep theirs", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  await hold(ask);
  const since = textAt((await ask(lease)).json, "spec", "acquireTime");
  const { json } = await ask(lease, mergePatch({ spec }));
  expect([textAt(json, "spec", "acquireTime"), textAt(json, "spec", "renewTime") >= since]).toEqual([since, true]);
  expect(since).not.toBe(past);
  expect(await created(ask, leases, { metadata: { name: "other" }, spec })).toMatchObject({ spec });
});
