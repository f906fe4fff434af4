import { expect, test } from "vitest";
import { layoutOf, misfitOf } from "../src/btrfs/tree-nodes.ts";

test.each([
  [4_096, "5.10.0-28-amd64", 4_096, 4_096],
  [16_384, "6.1.0-rpi7-rpi-2712", 4_096, 16_384],
  [65_536, "5.19.0", 4_096, 65_536],
  [65_536, "5.10.27", 65_536, 65_536],
])("pages of %i bytes on Linux %s give sectors of %i and nodes of %i", (pageBytes, kernel, sectorBytes, nodeBytes) => {
  expect(layoutOf("small", pageBytes, kernel)).toEqual({ sectorBytes, nodeBytes });
});

test("only a clone that the kernel calls invalid points to the size of the sectors", () => {
  expect(misfitOf(new Error("btrfs: failed to clone extents to a/b: Invalid argument"))).toBe("sectors");
  expect(misfitOf(new Error("btrfs: failed to clone extents to a/b: No space left on device"))).toBeUndefined();
});
