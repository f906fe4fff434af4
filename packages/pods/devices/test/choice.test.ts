import { expect, test } from "vitest";
import { choose } from "../src/core/choice.ts";

test("the devices that a pod holds come before those that the plugin prefers", () => {
  expect(choose({ free: ["a", "b", "c"], required: ["b"] }, ["c", "a"], 2)).toEqual(["b", "c"]);
});

test("a preference for a taken device, or for one device twice, is filled up with free ones", () => {
  expect(choose({ free: ["a", "b", "c"], required: [] }, ["taken", "c", "c"], 2)).toEqual(["c", "a"]);
});
