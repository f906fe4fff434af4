import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { jsonObjectCodec, seededRandom } from "@revoada/fabric/memory";
import { objectCatalog, updateObject } from "@revoada/fabric/objects";
import { timestamp, valueOf, withRuntimeProblem } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { expect, onTestFinished, test } from "vitest";
import { VolumeOperator } from "../src/standby/operator.ts";
import { Storage, writerPod } from "../src/standby/storage.ts";
import { noWorkloadTotals } from "../src/workloads/totals.ts";
import { WorkloadWorld } from "../src/workloads/world.ts";

test.for([0, 60_000])(
  "a primary that returns without its runtime gives way, with a maxLoss of %i ms",
  async (maxLossMs) => {
    const directory = mkdtempSync(join(tmpdir(), "revoada-stuck-"));
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const machines = ["a", "b", "c"].map((name) => ({ name, zone: "a", isMaster: true, memoryGiB: 8 }));
    const world = new WorkloadWorld({ random: seededRandom(1), totals: noWorkloadTotals(), directory, machines });
    world.isCalm = true;
    const storage = new Storage(world);
    world.startVolumes = (parts) => storage.start(parts);
    const operator = new VolumeOperator(world);
    operator.maxLossMs = maxLossMs;
    await world.boot();
    await world.pass(2_000);
    await operator.apply();
    await world.pass(30_000);
    const writer = () => world.members.find(({ name }) => world.runs(writerPod, name));
    const primary = writer()!;

    primary.powerOff();
    await world.pass(1_000);
    primary.boot();
    await world.do(() => primary.stopAgent());
    const objects = objectCatalog(world.operator.catalog, jsonObjectCodec());
    await world.do(() =>
      updateObject(objects, { kind: "Node", name: primary.name }, (stored) =>
        valueOf(withRuntimeProblem(objectOf(stored!), "containerd does not answer", timestamp(0))),
      ),
    );
    await world.pass(60_000);
    if (maxLossMs === 0) {
      expect(writer()).toBeUndefined();
      expect((await operator.record())?.problems[0]?.message).toContain("revoada volume failover");
      storage.hasConsent = true;
      await operator.acceptLoss();
      await world.pass(30_000);
    }
    expect([undefined, primary.name]).not.toContain(writer()?.name);
  },
);
