import { seededRandom } from "@revoada/fabric/memory";
import { type NetworkObject, readServices, ServiceIndex } from "@revoada/pod-network";
import { expect, test } from "vitest";
import { service, slice } from "./objects.ts";

function indexOf(...objects: NetworkObject[][]): ServiceIndex {
  const index = new ServiceIndex();
  for (const object of objects.flat()) index.replace(undefined, object);
  return index;
}

test("after random changes, including slices that move between Services, the index equals a full read", () => {
  const random = seededRandom(1);
  const index = new ServiceIndex();
  const stored = new Map<string, NetworkObject>();
  for (let step = 0; step < 2_000; step++) {
    const name = ["a", "a-b", "b", "c", "not valid"][random.below(5)] as string;
    const { ref, value } = slice(name, [`10.0.0.${step % 250}`], 80);
    const object = [
      service(name, { clusterIP: `10.96.0.${step % 250}` })[0],
      { ref: { ...ref, name: `slice-${random.below(4)}` }, value },
      {
        ref: { kind: "Endpoints", namespace: "shop", name },
        value: { subsets: [{ addresses: [{ ip: "10.0.1.1" }] }] },
      },
    ][random.below(3)] as NetworkObject;
    const key = JSON.stringify(object.ref);
    const next = random.below(3) === 0 ? undefined : object;
    index.replace(stored.get(key), next);
    stored.delete(key);
    if (next !== undefined) stored.set(key, next);
    if (step % 3 === 0) expect(index.list()).toEqual(readServices([...stored.values()]));
  }
});

test("a change keeps the identity of other Services and leaves an earlier list unchanged", () => {
  const index = indexOf(service("db", {}), service("web", {}));
  const before = index.list();
  index.replace(undefined, slice("web", ["10.0.0.1"], 81));
  expect(index.list()[0]).toBe(before[0]);
  expect([before, index.list()].map((list) => list[1]?.endpoints.length)).toEqual([0, 1]);
});

test("a Service that is stored without its address keeps the previous one, and follows its endpoints", () => {
  const objects = service("web", {});
  const index = indexOf(objects);
  index.list();
  for (const [at, next] of service("web", { clusterIP: "" }, ["10.0.0.1"]).entries()) index.replace(objects[at], next);
  expect(index.list()).toMatchObject([{ clusterIp: "10.96.0.20", endpoints: [{ address: "10.0.0.1" }] }]);
});

test("readChanges stops at its limit", () => {
  const index = indexOf(service("a", {}), service("b", {}), service("c", {}));
  expect([index.readChanges(2), index.readChanges(2)]).toEqual([false, true]);
});
