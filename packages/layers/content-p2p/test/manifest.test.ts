import { expect, test } from "vitest";
import { parseManifest } from "../src/registry/oci.ts";

test("a manifest with too many values is refused before it is parsed", () => {
  expect(() => parseManifest(Buffer.from(`[${"0,".repeat(100_000)}`))).toThrow("more than 100000 values");
});
