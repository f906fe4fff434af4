import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { SessionLease } from "@revoada/workload/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { VolumeOperator } from "../src/standby/operator.ts";
import { Storage, writerPod } from "../src/standby/storage.ts";
import { noWorkloadTotals } from "../src/workloads/totals.ts";
import { WorkloadWorld } from "../src/workloads/world.ts";

test("a paused pod fails over if its daemon keeps crashing before it has a session", async () => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-crash-loop-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const world = new WorkloadWorld({ random: seededRandom(1), totals: noWorkloadTotals(), directory });
  const operator = new VolumeOperator(world);
  expect(operator.maxLossMs).toBeGreaterThanOrEqual(60_000);
  const storage = new Storage(world, operator.maxLossMs);
  world.startVolumes = (parts) => storage.start(parts);
  await world.found();
  await operator.apply();
  await world.pass(25_000);
  const writers = () => world.members.filter(({ name }) => world.runs(writerPod, name));
  const [crashing] = writers();

  const start = vi.spyOn(SessionLease.prototype, "start").mockReturnValue(undefined);
  onTestFinished(() => start.mockRestore());
  for (let crash = 0; crash < 11; crash += 1) {
    crashing?.killDaemon();
    await world.pass(3_000);
    crashing?.startDaemon();
    await world.pass(2_000);
  }
  expect(writers()).toHaveLength(1);
  expect(writers()).not.toContain(crashing);
});
