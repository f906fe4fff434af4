import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { expect, test } from "vitest";
import { type Cidr, formatCidr, parseCidr } from "../src/core/ipv4.ts";
import { readNodes } from "../src/core/nodes.ts";
import { claimPodRange } from "../src/pod-range.ts";

async function cluster(...names: string[]) {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  await objects.write({
    writes: names.map((name) => ({ type: "put", ref: { kind: "Node", name }, value: { metadata: { name } } })),
  });
  return {
    objects,
    claim: (node: string, range = "10.244.0.0/23") =>
      claimPodRange(
        objects,
        { node, range: parseCidr(range) as Cidr, mode: "auto", underlay: "192.0.2.1/24" },
        new AbortController().signal,
      ),
    ranges: async () =>
      Object.fromEntries(
        readNodes((await objects.list({ kind: "Node" })).items).map(({ name, pods }) => [name, formatCidr(pods)]),
      ),
  };
}

test("nodes that claim at once get different ranges, and keep them", async () => {
  const { claim, ranges } = await cluster("a", "b");
  await Promise.all([claim("a"), claim("b")]);
  const first = await ranges();
  expect(Object.values(first)).toEqual(["10.244.0.0/24", "10.244.1.0/24"]);
  await claim("a");
  expect(await ranges()).toEqual(first);
});

test("a full range has room again once a node is removed", async () => {
  const { objects, claim, ranges } = await cluster("a", "b", "c");
  for (const name of ["a", "b"]) await claim(name);
  await expect(claim("c")).rejects.toThrow("no free /24");
  await objects.write({ writes: [{ type: "delete", ref: { kind: "Node", name: "a" } }] });
  await claim("c");
  expect(await ranges()).toEqual({ c: "10.244.0.0/24", b: "10.244.1.0/24" });
});

test("a node with another pod range than the cluster's is refused", async () => {
  const { claim } = await cluster("a", "b");
  await claim("a");
  await expect(claim("b", "10.42.0.0/16")).rejects.toThrow("already uses 10.244.0.0/24");
});
