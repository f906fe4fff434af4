import { expect, test } from "vitest";
import { byNamespace, spread } from "../src/policies.ts";

const refs = Array.from({ length: 900 }, (_, index) => ({
  group: "",
  kind: "Lamp",
  namespace: "shop",
  name: `l${index}`,
}));

test("spread keeps the routes that stored resources depend on, in any order of members", () => {
  expect(
    refs
      .slice(0, 20)
      .map(spread(["a", "b", "c"]))
      .join(""),
  ).toBe("ccaaabacccabaaabcabb");
  expect(refs.map(spread(["c", "a", "b"]))).toEqual(refs.map(spread(["a", "b", "c"])));
});

test("a third member of a spread takes a third of the routes, and no other route changes", () => {
  const before = spread(["a", "b"]);
  const after = spread(["a", "b", "c"]);
  const moved = refs.filter((ref) => before(ref) !== after(ref));
  expect(new Set(moved.map(after))).toEqual(new Set(["c"]));
  expect(moved.length / refs.length).toBeCloseTo(1 / 3, 1);
});

test("spread by namespace keeps a namespace on one member", () => {
  expect(new Set(refs.map(spread(["a", "b"], { by: "namespace" }))).size).toBe(1);
});

test("byNamespace matches whole names, and refuses routes that could never match", () => {
  const policy = byNamespace({ shop: "a" }, "b");
  const routes = ["shop", "shop-2", "constructor"].map((namespace) =>
    policy({ group: "", kind: "Lamp", name: "l", namespace }),
  );
  expect(routes).toEqual(["a", "b", "b"]);
  expect(() => byNamespace({ "shop-*": "a" })).toThrow("shop-*");
  expect(() => byNamespace({ "": "a" })).toThrow("default");
});
