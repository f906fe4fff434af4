import { expect, test } from "vitest";
import { addedDigest, imageIdOf, matchesPin } from "../src/core/image-identity.ts";
import { parseImage } from "../src/core/image-reference.ts";

const id = `sha256:${"1".repeat(64)}`;
const matches = (...repoDigests: string[]) =>
  matchesPin({ id, repoTags: [], repoDigests }, parseImage("registry.test/shop:1")!, id);

test("a pin by id selects a loaded image that lost its tag, but no spare copy of another repository", () => {
  expect(matches()).toBe(true);
  expect(matches(`docker.io/library/import-2026-01-02@${id}`)).toBe(true);
  expect(matches(`registry.test/shop@${id}`)).toBe(true);
  expect(matches(`registry.test/other@${id}`)).toBe(false);
});

test("after a tag has gained a platform, a run names the new index and not the former manifest", () => {
  const reference = parseImage("registry.test/shop:1")!;
  const [manifest, index] = ["1", "2"].map((digit) => `registry.test/shop@sha256:${digit.repeat(64)}`) as [
    string,
    string,
  ];
  const before = { id, repoTags: [], repoDigests: [manifest] };
  const after = { ...before, repoDigests: [manifest, index] };
  expect(imageIdOf(after, reference, addedDigest([before], after, reference))).toBe(index);
  expect(addedDigest([after], after, reference)).toBeUndefined();
});
