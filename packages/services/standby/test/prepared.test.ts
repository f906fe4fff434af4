import { FabricError, type LeaseId, silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { asStandbyVolume, refOf, valueOf } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import type { CommandContext } from "../src/commands/context.ts";
import { discardPool } from "../src/commands/discard.ts";
import { replicatePool, sweepPools } from "../src/commands/prepare.ts";
import type { ControllerContext } from "../src/controller/context.ts";
import type { Observer } from "../src/controller/observer.ts";
import { advancePreparation } from "../src/controller/prepared.ts";
import type { Preparation, VolumeRecord } from "../src/core/record.ts";
import { noPool } from "../src/core/report.ts";
import { readRecord, recordRef, recordValue } from "../src/records.ts";
import { primary, recordWith, situation } from "./situations.ts";

const prepared = (change: Partial<Preparation> = {}, id = "new") =>
  recordWith({
    id,
    standbys: [],
    preparation: { lease: 7 as LeaseId, className: "standby", isFilled: false, ...change },
  });

function advance(record: VolumeRecord, { isRunning = true, wallMs = 0 } = {}): Promise<VolumeRecord> {
  const timeToLive = async () => {
    if (!isRunning) throw new FabricError("CATALOG_LEASE_NOT_FOUND", "gone");
  };
  const context = {
    catalog: { leases: { timeToLive } },
    clock: { wallMs: () => wallMs },
  } as unknown as ControllerContext;
  const observe = async () => situation({ a: primary(1), b: noPool }, { attachedTo: undefined, hasPods: false });
  return advancePreparation(context, { observe } as unknown as Observer, record, record.preparation as Preparation);
}

test("a prepared pool gets a standby only once it is filled, and no line in health", async () => {
  expect(await advance(prepared())).toMatchObject({ standbys: [], problems: [] });
  expect(await advance(prepared({ isFilled: true }))).toMatchObject({ standbys: [{ node: "b" }], problems: [] });
});

test("the leader deletes a prepared pool a minute after its restore has ended", async () => {
  const abandoned = await advance(prepared(), { isRunning: false, wallMs: 1_000 });
  expect(await advance(abandoned, { wallMs: 60_000 })).toMatchObject({ isDeleted: false });
  expect(await advance(abandoned, { wallMs: 61_000 })).toMatchObject({ isDeleted: true, retired: ["a"] });
});

test("the next restore deletes an abandoned pool, and neither a committed nor a former one", async () => {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const plain = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "pvc-1" } };
  const volume = asStandbyVolume(plain, { id: "committed", primary: "a" });
  const records = [prepared({}, "abandoned"), prepared({ isFilled: true }, "committed"), recordWith({ id: "former" })];
  await objects.write({
    writes: [
      { type: "put", ref: refOf(volume), value: valueOf(volume) },
      ...records.map((one) => ({ type: "put", ref: recordRef(one.id), value: recordValue(one) }) as const),
    ],
  });
  const context = { objects, nodes: { list: () => [] }, clock: virtualClock(), logger: silentLogger };
  await sweepPools(context as unknown as CommandContext);
  expect(await Promise.all(records.map(({ id }) => readRecord(objects, id)))).toMatchObject([
    { isDeleted: true },
    { isDeleted: false, preparation: undefined },
    { isDeleted: false },
  ]);
});

async function clusterWith(...records: readonly VolumeRecord[]): Promise<CommandContext> {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  await objects.write({
    writes: records.map((one) => ({ type: "put", ref: recordRef(one.id), value: recordValue(one) }) as const),
  });
  const peers = { reports: async () => new Map() };
  return { objects, peers, nodes: { list: () => [] }, clock: virtualClock() } as unknown as CommandContext;
}

test("a pool cannot be discarded while a restore may commit it", async () => {
  const context = await clusterWith(prepared({ isFilled: true }));
  await expect(discardPool(context, "new")).rejects.toThrow("a restore is preparing the pool new");
  expect(await readRecord(context.objects, "new")).toMatchObject({ isDeleted: false });
});

test("the points of a restored pool are numbered after those of the former one", async () => {
  const context = await clusterWith(
    { ...prepared(), final: "1-1-00000000" },
    recordWith({ id: "former", lastPoint: 12 }),
  );
  await replicatePool(context, { id: "new", formerId: "former", dataBytes: 0 });
  expect(await readRecord(context.objects, "new")).toMatchObject({ lastPoint: 12 });
});
