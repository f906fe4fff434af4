import { silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { volumeDirectory, type VolumeNode } from "@revoada/pod-host/internal/volumes";
import { expect, test, vi } from "vitest";
import { localSeeds } from "../src/node/seeds.ts";

test("a former directory that cannot be deleted is logged, and does not hold up its volume", async () => {
  const warn = vi.fn();
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  // No path leads through a file, not even for root.
  const host = { objects, directory: import.meta.filename, logger: { ...silentLogger, warn } } as unknown as VolumeNode;
  const directory = `${volumeDirectory(host, "claims")}/shop_data_1`;
  await localSeeds(host).release(directory);
  expect(warn.mock.calls).toMatchObject([[expect.any(String), { directory, error: { code: "ENOTDIR" } }]]);
});
