import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { jsonObjectCodec, seededRandom } from "@revoada/fabric/memory";
import { objectCatalog, updateObject } from "@revoada/fabric/objects";
import { timestamp, valueOf } from "@revoada/workload/internal/objects";
import { SessionLease } from "@revoada/workload/internal/testing";
import { objectOf, type Pod } from "@revoada/workload/objects";
import { expect, onTestFinished, test, vi } from "vitest";
import { VolumeOperator } from "../src/standby/operator.ts";
import { Storage, writerPod } from "../src/standby/storage.ts";
import { noWorkloadTotals } from "../src/workloads/totals.ts";
import { WorkloadWorld } from "../src/workloads/world.ts";

/** A writer on a standby volume whose `maxLoss` lets the controllers wait for its daemon. */
async function start() {
  const directory = mkdtempSync(join(tmpdir(), "revoada-crash-loop-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const world = new WorkloadWorld({ random: seededRandom(1), totals: noWorkloadTotals(), directory });
  const operator = new VolumeOperator(world);
  expect(operator.maxLossMs).toBeGreaterThanOrEqual(60_000);
  const storage = new Storage(world);
  world.startVolumes = (parts) => storage.start(parts);
  await world.found();
  await operator.apply();
  await world.pass(25_000);
  const writers = () => world.members.filter(({ name }) => world.runs(writerPod, name));
  return { world, writers, crashing: writers()[0] };
}

test("a paused pod fails over if its daemon keeps crashing before it has a session", async () => {
  const { world, writers, crashing } = await start();
  const renewals = vi.spyOn(SessionLease.prototype, "start").mockReturnValue(undefined);
  onTestFinished(() => renewals.mockRestore());
  for (let crash = 0; crash < 11; crash += 1) {
    crashing?.killDaemon();
    await world.pass(3_000);
    crashing?.startDaemon();
    await world.pass(2_000);
  }
  expect(writers()).toHaveLength(1);
  expect(writers()).not.toContain(crashing);
});

test("a paused pod that is deleted waits for its daemon, and is then resumed and stopped", async () => {
  const { world, writers, crashing } = await start();
  crashing?.killDaemon();
  await world.pass(13_000);
  const objects = objectCatalog(world.operator.catalog, jsonObjectCodec());
  await world.do(() =>
    updateObject(objects, { kind: "Pod", namespace: "default", name: writerPod }, (current) => {
      const pod = objectOf<Pod>(current as never);
      const deletion = { deletionTimestamp: timestamp(world.time.wallMs() + 30_000), deletionGracePeriodSeconds: 30 };
      return valueOf({ ...pod, metadata: { ...pod.metadata, ...deletion } });
    }),
  );
  await world.pass(7_000);
  crashing?.startDaemon();
  await world.pass(30_000);
  expect(world.totals).toMatchObject({ killedPaused: 0, resumed: 1 });
  expect(writers()).toHaveLength(1);
});
