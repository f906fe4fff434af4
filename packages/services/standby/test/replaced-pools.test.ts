import { silentLogger } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { objectCatalog } from "@revoada/fabric/objects";
import { expect, onTestFinished, test } from "vitest";
import type { CommandContext } from "../src/commands/context.ts";
import { deleteReplacedPool } from "../src/commands/replaced.ts";
import { ClusterCache } from "../src/controller/cluster-cache.ts";
import { dividePool } from "../src/core/pool-usage.ts";
import type { VolumeRecord } from "../src/core/record.ts";
import { noPool, type Report } from "../src/core/report.ts";
import { readRecord, recordRef, recordValue } from "../src/records.ts";
import { recordWith } from "./situations.ts";

const open: Report = { ...noPool, hasPool: true, directory: "/pool" };

test.for([
  ["goes if no node has more than its files", {}, open, true],
  ["stays with writes that a failover has set aside", {}, { ...open, setAside: ["/pool/set-aside-1"] }, false],
  ["stays while a former primary has yet to set its writes aside", {}, { ...open, live: 1 }, false],
  ["stays while a node does not answer", {}, undefined, false],
  ["stays while a node cannot open it", {}, { ...open, directory: undefined }, false],
  ["stays once its claim is gone", { isReplaced: undefined }, open, false],
] as const)("a replaced pool %s", async ([, change, ofOther, goes]) => {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const record = recordWith({ primary: "a", standbys: [], forks: [{ node: "b" }], isReplaced: true, ...change });
  await objects.write({ writes: [{ type: "put", ref: recordRef(record.id), value: recordValue(record) }] });
  const reports = new Map([
    ["a", { ...open, live: 2 }],
    ...(ofOther === undefined ? [] : [["b", ofOther] as const]),
  ] as [string, Report][]);
  const context = {
    objects,
    nodes: { list: () => [{ name: "a" }, { name: "b" }] },
    peers: { reports: async () => reports },
  };
  expect(await deleteReplacedPool(context as unknown as CommandContext, record.id)).toBe(goes);
  expect((await readRecord(objects, record.id))?.isDeleted).toBe(goes);
});

test("a change of a claim concerns the pools that restores of it have replaced", async () => {
  const objects = objectCatalog(memoryCatalog(), jsonObjectCodec());
  const ref = { kind: "PersistentVolumeClaim", namespace: "shop", name: "db" };
  const records = [
    recordWith({ id: "replaced", isReplaced: true }),
    recordWith({ id: "unused", isUnused: true }),
    recordWith({ id: "other", isReplaced: true, claim: { namespace: "shop", name: "files" } }),
  ];
  await objects.write({
    writes: [
      { type: "put", ref, value: { apiVersion: "v1", kind: ref.kind, metadata: ref, spec: {} } },
      ...records.map((record) => ({ type: "put", ref: recordRef(record.id), value: recordValue(record) }) as const),
    ],
  });
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const cache = new ClusterCache({ objects, clock: systemClock(), logger: silentLogger, signal: stop.signal });
  await cache.informer.synced();
  const claim = cache.informer.get(ref);
  expect(cache.idsAffectedBy(claim!).filter(Boolean)).toEqual(["replaced"]);
});

const withPoint = { history: [{}] } as unknown as Partial<VolumeRecord>;

test.for([
  ["a", withPoint, undefined, { state: "used", dataBytes: 40, historyBytes: 30, spareBytes: 30 }],
  ["a", withPoint, 10, { state: "used", dataBytes: 40, historyBytes: 20, setAsideBytes: 10, spareBytes: 30 }],
  ["a", {}, undefined, { state: "used", dataBytes: 40, spareBytes: 60 }],
  ["b", {}, 10, { state: "used", copyBytes: 60, setAsideBytes: 10, spareBytes: 30 }],
  ["c", { retired: ["c"] }, 10, { state: "used", setAsideBytes: 100 }],
  ["b", { isReplaced: true, isUnused: true }, undefined, { state: "replaced", setAsideBytes: 100 }],
  ["a", { isUnused: true }, undefined, { state: "unused", setAsideBytes: 100 }],
  ["c", {}, undefined, { state: "unused", setAsideBytes: 100 }],
  ["c", { isSearching: true }, undefined, { state: "used", copyBytes: 70, spareBytes: 30 }],
] as const)(
  "on node %s, the pool of a record with %j and set-aside bytes %s is divided",
  ([node, change, setAsideBytes, expected]) => {
    const record = recordWith({ primary: "a", standbys: [{ node: "b" }], ...change });
    const divided = dividePool(record, node, { reservedBytes: 100, usedBytes: 70, fileBytes: 40, setAsideBytes });
    expect(Object.fromEntries(Object.entries(divided).filter(([, value]) => value !== 0))).toEqual(expected);
  },
);
