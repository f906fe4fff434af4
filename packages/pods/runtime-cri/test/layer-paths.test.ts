import { expect, test } from "vitest";
import { shortenLayerPaths } from "../src/core/layer-paths.ts";

const directory = "/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/";
const optionsOf = (ids: readonly number[]) => [
  "index=off",
  `lowerdir=${ids.map((id) => `${directory}${id}/fs`).join(":")}`,
];

test("layers become relative to their directory, in their order, also if their numbers begin alike", () => {
  expect(shortenLayerPaths(optionsOf([121, 12, 1]))).toEqual({
    directory,
    shortened: ["index=off", "lowerdir=121/fs:12/fs:1/fs"],
  });
});

test("127 layers fit into a page on a machine that has made a billion snapshots", () => {
  const ids = Array.from({ length: 127 }, (_, index) => 1e9 + index);
  expect(shortenLayerPaths(optionsOf(ids)).shortened.join().length).toBeLessThan(4000);
});

test("layers without a common directory are relative to the root", () => {
  expect(shortenLayerPaths(["lowerdir=/a/1:/b/2"])).toEqual({ directory: "/", shortened: ["lowerdir=a/1:b/2"] });
});

test("a bind mount, as of an image with one layer, stays as it is", () => {
  expect(shortenLayerPaths(["ro", "rbind"])).toEqual({ shortened: ["ro", "rbind"] });
});
