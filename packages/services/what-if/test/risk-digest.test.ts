import type { VolumeRecord } from "@revoada/standby/internal";
import { expect, test } from "vitest";
import { digestOf } from "../src/risks/digest.ts";
import type { Snapshot } from "../src/snapshot.ts";

const gibibyte = 2 ** 30;
const usual = {
  modRevision: 1,
  isAlive: true,
  freeBytes: 4 * gibibyte,
  ageMs: 1000,
  snapshot: "1-1" as string | undefined,
  hasPool: true,
  maxLossMs: 300_000,
  dataKey: "password",
};

function digest(change: Partial<typeof usual>): string {
  const { modRevision, isAlive, freeBytes, ageMs, snapshot, hasPool, maxLossMs, dataKey } = { ...usual, ...change };
  const state: unknown = {
    formation: { generation: 1 },
    nodes: [{ name: "a", isAlive, facts: new Map() }],
    objects: [{ key: Buffer.from("pod"), modRevision }],
    workloadKeys: [],
    sourceKeys: [],
    dataKeys: new Map([["secret", [dataKey]]]),
    usage: new Map([
      ["a", { availableBytes: freeBytes, pods: new Map([["large", 3 * gibibyte]]) }],
      ["b", { availableBytes: 4 * gibibyte, pods: new Map([["small", gibibyte]]) }],
    ]),
    standbyReports: new Map([["volume", new Map([["b", { ageMs, hasPool }]])]]),
  };
  const record: unknown = {
    id: "volume",
    settings: { intervalMs: 10_000, maxLossMs },
    standbys: [{ node: "b", snapshot }],
  };
  return digestOf(state as Snapshot, [record as VolumeRecord]);
}

test.for([{ freeBytes: 2 * gibibyte }, { ageMs: 20_000 }, { snapshot: "1-2" }])(
  "%o needs no new prediction",
  (change) => {
    expect(digest(change)).toBe(digest({}));
  },
);

test.for([
  { modRevision: 2 },
  { isAlive: false },
  { freeBytes: gibibyte - 1 },
  { ageMs: 280_000 },
  { snapshot: undefined },
  { hasPool: false },
  { dataKey: "renamed" },
])("%o needs a new prediction", (change) => {
  expect(digest(change)).not.toBe(digest({}));
});

test("under a small maxLoss, a copy needs a new prediction only once it is older than its interval", () => {
  const at = (ageMs: number) => digest({ maxLossMs: 30_000, ageMs });
  expect(at(9_000)).toBe(at(1_000));
  expect(at(20_000)).not.toBe(at(1_000));
});
