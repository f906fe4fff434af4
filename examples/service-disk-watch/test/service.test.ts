import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { diskWatchKey, nodeService } from "@example/disk-watch/service";
import { Cluster, createNode, prescribedSolo, solo } from "@revoada/cluster";
import { expect, onTestFinished, test } from "vitest";

test("a program that gives the service to a node reads its measurement by the key", async () => {
  const path = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  await using node = await createNode({
    directory: join(path, "node"),
    listen: "127.0.0.1:0",
    bootstrap: true,
    declaration: Cluster.builder().facePureRaft("raw").strategy(prescribedSolo()).topology(solo()).declaration(),
    services: [nodeService({ path })],
  });
  const freePercent = node.service(diskWatchKey).freePercent();
  expect(node.status().services).toMatchObject([
    { name: "disk-watch", summary: `${freePercent} % of ${path} is free` },
  ]);
});

test("a misspelled setting is refused", () => {
  expect(() => nodeService({ path: "/srv", pth: "/" })).toThrow("disk-watch.pth");
});
