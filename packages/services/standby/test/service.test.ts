import { existsSync } from "node:fs";
import { join } from "node:path";
import type { MethodAudit } from "@revoada/fabric";
import { standbyVolumes } from "@revoada/standby";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";
import { volumeConvert, volumeDiscard, volumeHistory, volumeRollback } from "../src/methods.ts";
import { controlProtocol, encode } from "../src/protocol.ts";

const claim = { namespace: "shop", name: "db" };

function start(): Promise<TestCluster> {
  return new TestCluster({ services: [standbyVolumes().service], workers: ["w"] }).start();
}

test("a worker may neither ask for volumes nor manage them, and its attempts open no pool", async () => {
  await using cluster = await start();
  const worker = cluster.node("w");
  const request = encode({ verb: "discard-pool", id: "db", sizeBytes: 0 });
  const refusal = { code: "CLUSTER_NODE_RESTRICTED" };
  await expect(worker.host.transport.request(cluster.node("a").id, controlProtocol, request)).rejects.toMatchObject(
    refusal,
  );
  await expect(volumeHistory.call(worker.control, { claim })).rejects.toMatchObject(refusal);
  for (const { host } of cluster.nodes) expect(existsSync(join(host.directory, "standby"))).toBe(false);
});

test("an id that is no safe file name is refused, from a peer and from a command", async () => {
  await using cluster = await start();
  const { host, control } = cluster.node("a");
  const request = encode({ verb: "discard-pool", id: "../db", sizeBytes: 0 });
  const message = "expected the id of a standby volume";
  await expect(host.transport.request(cluster.node("b").id, controlProtocol, request)).rejects.toThrow(message);
  await expect(Array.fromAsync(volumeDiscard.stream(control, { pool: "../db" }))).rejects.toThrow(message);
});

test("a discard that names both a pool and a claim is refused", async () => {
  await using cluster = await start();
  const lines = volumeDiscard.stream(cluster.node("a").control, { pool: "db", claim });
  await expect(Array.fromAsync(lines)).rejects.toThrow("volume.discard.claim: no such field");
});

test.each([
  [volumeConvert.definition, { claim, class: "standby" }, "shop/db standby"],
  [volumeRollback.definition, { claim, to: 3, id: "x", dryRun: true }, "shop/db to point 3 (dry run)"],
])("the audit log names what a command changes: %#", ({ audit }, order, resource) => {
  expect((audit as MethodAudit).input?.(order)).toEqual({ resource });
});
