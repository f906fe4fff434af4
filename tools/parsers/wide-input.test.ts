import { expect, test } from "vitest";
import { parseManifest } from "../../packages/content-p2p/src/registry/oci.ts";
import { parseCall } from "../../packages/face-bare-metal/src/api/xml-rpc.ts";

test("a manifest with too many values is refused before it is parsed", () => {
  expect(() => parseManifest(Buffer.from(`[${"0,".repeat(100_000)}`))).toThrow("more than 100000 values");
});

test("an XML-RPC call with too many tags is refused before it is parsed", () => {
  expect(() => parseCall(`<methodCall>${"<a/>".repeat(100_000)}`)).toThrow("more than 100000 tags");
});
