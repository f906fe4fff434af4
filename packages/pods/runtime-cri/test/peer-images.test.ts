import { Readable } from "node:stream";
import { FabricError } from "@revoada/fabric";
import { expect, test } from "vitest";
import { findPart, openRelay } from "../src/peer-images.ts";

test("the parts of an index are found past the platforms that were not pulled", async () => {
  const blobs = new Map<string, object>([
    ["index", { manifests: [{ digest: "absent" }, { digest: "own" }] }],
    ["own", { config: { digest: "config", size: 2 }, layers: [{ digest: "layer", size: 3 }] }],
  ]);
  const readBlob = async (digest: string) =>
    blobs.has(digest) ? JSON.stringify(blobs.get(digest)) : Promise.reject(new FabricError("CRI_FAILED", "not found"));
  const find = (digest: string) => findPart({ readBlob }, "index", digest);
  expect(await find("index")).toMatchObject({ mediaType: "application/vnd.oci.image.index.v1+json" });
  expect(await find("own")).toMatchObject({ mediaType: "application/vnd.oci.image.manifest.v1+json" });
  expect(await find("layer")).toMatchObject({ size: 3 });
  expect(await find("absent")).toBeUndefined();
});

test("a relay answers only with its password", async () => {
  using relay = await openRelay(async () => ({ mediaType: "text/plain", size: 2, chunks: Readable.from(["ab"]) }));
  const url = `http://${relay.host}/v2/shop/blobs/sha256:1`;
  expect((await fetch(url)).status).toBe(401);
  const authorization = `Basic ${btoa(`${relay.auth.username}:${relay.auth.password}`)}`;
  expect(await (await fetch(url, { headers: { authorization } })).text()).toBe("ab");
});
