import { expect, test } from "vitest";
import { adminClient } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

test("a definition waits only for names in its own group, and is served once they are free", async () => {
  await using face = await startTestFace();
  const ask = await adminClient(face);
  const define = (group: string, plural: string) => {
    const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
    const spec = { group, scope: "Cluster", names: { plural, kind: "Widget" }, versions };
    return ask(definitions, { method: "POST", body: { metadata: { name: `${plural}.${group}` }, spec } });
  };
  const paths = ["a.example/v1/first", "a.example/v1/second", "b.example/v1/first", "b.example"];
  const statuses = () => Promise.all(paths.map(async (path) => (await ask(`/apis/${path}`)).status));
  await define("a.example", "first");
  await define("b.example", "first");
  await expect.poll(statuses).toEqual([200, 404, 200, 200]);
  await define("a.example", "second");
  await expect
    .poll(async () => (await ask(`${definitions}/second.a.example`)).body.toString())
    .toContain("NameConflict");
  await ask(`${definitions}/first.a.example`, { method: "DELETE" });
  await expect.poll(statuses).toEqual([404, 200, 200, 200]);
  await ask(`${definitions}/first.b.example`, { method: "DELETE" });
  await expect.poll(statuses).toEqual([404, 200, 404, 404]);
});
