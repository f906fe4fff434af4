import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { ClusterId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { node } from "./support.ts";

test("a chain file of the first promised version verifies from the cluster id alone, to the same head", () => {
  const file = gunzipSync(readFileSync(join(import.meta.dirname, "testdata/formed.chain.gz")));
  const clusterId = "8a86eaca47bf504c06e400bc28b05a99498534051410a044e4dabc6450638604" as ClusterId;
  const head = { height: 10, hash: "4dc19550576afaae53f4012e3e10d60e7878d5e0463c49af60cedf32393afc7f" };
  expect(node("a").verifyChain(file, clusterId)).toMatchObject({ ok: true, generation: 10, head, sealed: head });
});
