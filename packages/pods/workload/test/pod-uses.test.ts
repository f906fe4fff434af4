import { silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import { PodUses } from "@revoada/workload/rights";
import { expect, onTestFinished, test, vi } from "vitest";

function setUp() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const users = new PodUses({ objects, clock: systemClock(), logger: silentLogger, signal: stop.signal });
  const ref = (name: string) => ({ kind: "Pod", namespace: "shop", name });
  return {
    objects,
    put: (name: string, spec: any) =>
      objects.write({ writes: [{ type: "put", ref: ref(name), value: { metadata: { name }, spec } }] }),
    remove: (name: string) => objects.write({ writes: [{ type: "delete", ref: ref(name) }] }),
    mayRead: (node: string, name: string, namespace = "shop") =>
      users.isUsedOn(node, { kind: "Secret", namespace, name }),
  };
}

const specOf = (nodeName: string, name: string) => ({ nodeName, containers: [{ envFrom: [{ secretRef: { name } }] }] });

test("a node may read a Secret from the binding of its first user to the deletion of its last", async () => {
  const { put, remove, mayRead } = setUp();
  expect(await mayRead("a", "db")).toBe(false);
  await put("one", specOf("a", "db"));
  expect(await mayRead("a", "db")).toBe(true);
  await put("two", specOf("a", "db"));
  await remove("one");
  expect(await mayRead("a", "db")).toBe(true);
  await remove("two");
  expect(await mayRead("a", "db")).toBe(false);
});

test("a pod grants only its current Secrets, in its namespace and to its current node", async () => {
  const { put, mayRead } = setUp();
  await put("one", specOf("a", "old"));
  expect(await mayRead("a", "old")).toBe(true);
  await put("one", specOf("b", "db"));
  const answers = [mayRead("b", "db"), mayRead("a", "old"), mayRead("a", "db"), mayRead("b", "db", "other")];
  expect(await Promise.all(answers)).toEqual([true, false, false, false]);
});

test("a malformed pod does not affect the others on its node", async () => {
  const { put, mayRead } = setUp();
  await put("bad", { nodeName: "a", containers: 7 });
  await put("good", specOf("a", "db"));
  expect(await mayRead("a", "db")).toBe(true);
});

test("after the first check, none lists all pods", async () => {
  const { objects, put, mayRead } = setUp();
  await mayRead("a", "db");
  const list = vi.spyOn(objects, "list");
  await put("one", specOf("a", "db"));
  await Promise.all([mayRead("a", "db"), mayRead("a", "other")]);
  expect(list.mock.calls.map(([, options]) => options?.limit)).toEqual([1, 1, 1]);
});
