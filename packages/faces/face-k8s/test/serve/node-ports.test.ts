import { afterEach, expect, test, vi } from "vitest";
import { at, listAt } from "../../src/api/object.ts";
import { adminClient, type Client, created, eventually, mergePatch } from "../support/client.ts";
import { overtake } from "../support/overtake.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

afterEach(() => void vi.restoreAllMocks());

const services = "/api/v1/namespaces/default/services";
const service = (name: string, ports: readonly Record<string, string | number>[]) => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name, namespace: "default" },
  spec: { type: "NodePort", ports },
});
const portsOf = (object: unknown) => listAt(object, "spec", "ports").map((port) => at(port, "nodePort"));
const post = (ask: Client, name: string, nodePort: number) =>
  ask(services, { method: "POST", body: service(name, [{ port: 80, nodePort }]) });

/** Stores a Service as `revoada apply` does. */
function store({ context }: TestFace, name: string, nodePort: number) {
  const ref = { kind: "Service", namespace: "default", name };
  return context.objects.write({ writes: [{ type: "put", ref, value: service(name, [{ port: 80, nodePort }]) }] });
}

test("a port that another API server allocates first is refused", async () => {
  await using face = await startTestFace();
  await using other = await startTestFace({ catalog: face.catalog });
  await post(await adminClient(face), "unrelated", 30_001);
  overtake(face, "late", async () => post(await adminClient(other), "early", 30_080));
  const { status, json } = await post(await adminClient(face), "late", 30_080);
  expect([status, json["message"]]).toEqual([422, expect.stringContaining("provided port is already allocated")]);
});

test("a port that the controller allocates first is refused", async () => {
  await using face = await startTestFace({ hasControllers: true });
  const ask = await adminClient(face);
  // The controller derives the port from the name.
  const allocate = async () => {
    await store(face, "early", 0);
    await eventually(ask, `${services}/early`).toHaveProperty("spec.clusterIP");
    return portsOf((await ask(`${services}/early`)).json)[0] as number;
  };
  const port = await allocate();
  await ask(`${services}/early`, { method: "DELETE" });
  overtake(face, "late", allocate);
  expect((await post(ask, "late", port)).status).toBe(422);
  expect(portsOf((await ask(`${services}/early`)).json)).toEqual([port]);
});

test("a chosen port that is taken before the commit is replaced by a free one", async () => {
  await using face = await startTestFace();
  await using other = await startTestFace({ catalog: face.catalog });
  const ask = await adminClient(face);
  await created(ask, services, { metadata: { name: "late" }, spec: { ports: [{ port: 80 }] } });
  vi.spyOn(face.context.random, "uint32").mockReturnValue(0);
  overtake(face, "late", async () => post(await adminClient(other), "early", 30_000));
  const { json } = await ask(`${services}/late`, mergePatch({ spec: { type: "NodePort" } }));
  expect(portsOf(json)).toEqual([30_001]);
});

test("a port is free again after its Service changes the port or the type", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  await post(ask, "web", 30_080);
  await ask(`${services}/web`, mergePatch({ spec: { ports: [{ port: 80, nodePort: 30_081 }] } }));
  expect((await post(ask, "second", 30_080)).status).toBe(201);
  expect((await post(ask, "third", 30_081)).status).toBe(422);
  await ask(`${services}/web`, mergePatch({ spec: { type: "ClusterIP" } }));
  expect((await post(ask, "third", 30_081)).status).toBe(201);
});

test("a Service that already shares a port can be updated, and no third one gets the port", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  for (const name of ["one", "two"]) await store(face, name, 30_080);
  expect((await ask(`${services}/one`, mergePatch({ metadata: { labels: { a: "b" } } }))).status).toBe(200);
  expect((await post(ask, "third", 30_080)).status).toBe(422);
});
