import {
  adjustedParameters,
  asStandbyVolume,
  type ConfigMap,
  limitBytesOf,
  localVolume,
  noLimitBytes,
  standbyIdOf,
  standbyParametersOf,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { planClaim } from "../src/core/claim-plan.ts";
import { planNamespace } from "../src/core/namespace-plan.ts";
import { restoreOrder } from "../src/core/orders.ts";
import { type Need, type NodeRoom, whyNoRoom } from "../src/core/room.ts";
import { bytesOf, expectsCopy, storagesFor } from "../src/core/storage.ts";
import type { RestoreOrder } from "../src/core/types.ts";
import type { Job } from "../src/job.ts";
import { parseOrder } from "../src/requests.ts";
import { planTargets } from "../src/targets.ts";
import { object } from "./objects.ts";

type Objects = readonly KubernetesObject[];

const bytesFor = (dataBytes: number) => dataBytes + bytesOf("128Mi");
const directory = (name: string, files: string): Need => ({ name, fileBytes: bytesOf(files), isStaged: true });
const pool = (name: string, files: string, limit = "256Ti", isLimitGiven = false): Need => ({
  ...directory(name, files),
  pool: { diskBytes: bytesFor(bytesOf(files)), limitBytes: bytesOf(limit), isLimitGiven },
  isStaged: false,
});
const poolRoom = (spare: string) => ({ spareBytes: bytesOf(spare), sharesDisk: true });
const nodeWith = (spare: string, ...needs: Need[]): NodeRoom => ({
  node: "a",
  needs,
  freeBytes: bytesOf(spare),
  pools: poolRoom(spare),
});

test.for([
  ["the disk lacks room for the data", nodeWith("1Gi", pool("db", "2Gi")), /1.0 GiB.*2.1 GiB for db.*revoada df$/],
  ["two pools fit only one by one", nodeWith("2Gi", pool("db", "1Gi"), pool("files", "1Gi")), /2.3 GiB for db, files/],
  [
    "a pool and a directory fit only one by one",
    nodeWith("2Gi", pool("db", "1Gi"), directory("logs", "1Gi")),
    /2.1 GiB/,
  ],
  ["staged files take the room of their pool", nodeWith("2Gi", { ...pool("db", "1Gi"), isStaged: true }), /2.1 GiB/],
  [
    "the node has no Btrfs",
    { ...nodeWith("9Gi", pool("db", "1Mi")), pools: { ...poolRoom("0"), obstacle: "no btrfs" } },
    /no btrfs.*--class db=local-path$/,
  ],
] as const)("a restore is refused if %s", ([, room, message]) => {
  expect(whyNoRoom([room])).toMatch(message);
});

test.for([
  ["1200Mi", "128Mi", false],
  ["20Mi", "16Mi", true],
] as const)(
  "files of %s are refused for a limit of %s, and fit with the one that is named",
  ([files, limit, isGiven]) => {
    const refusal = whyNoRoom([nodeWith("20Gi", pool("db", files, limit, isGiven))]);
    const [, named] = /It fits with --size db=(\w+)$/.exec(refusal ?? "") ?? [];
    expect(named).toBeDefined();
    expect(whyNoRoom([nodeWith("20Gi", pool("db", files, named, true))])).toBeUndefined();
  },
);

test("a claim that was a little overfull is restored as it was", () => {
  expect(whyNoRoom([nodeWith("9Gi", pool("db", "200Mi", "128Mi"))])).toBeUndefined();
});

const labels = { "compose.revoada.dev/project": "shop" };
const standbyClass = object("storage.k8s.io/StorageClass", "compose-standby-60s", {
  provisioner: "revoada.dev/standby",
  parameters: { maxLoss: "60s" },
});
const record = object(
  "ConfigMap",
  "shop/revoada-compose",
  { data: { flags: '{"size":"1Gi","max-loss":"1m"}' } },
  { labels },
);
const entry = { name: "shop/data", volume: "pvc-data", uid: "", node: "a", copy: { bytes: 1_000, method: "" } };

function project(storage: string, storageClassName = "compose-standby-60s"): Objects {
  const spec = { volumeName: "pvc-data", storageClassName, resources: { requests: { storage } } };
  const claim = object("PersistentVolumeClaim", "shop/data", { spec }, { labels });
  const local = localVolume(claim, undefined, { node: "a", path: "/old" });
  const placement = { id: "old", primary: "a", parameters: { maxLoss: "60s" } };
  return [record, claim, storageClassName === "local-path" ? local : asStandbyVolume(local, placement), standbyClass];
}

const composeClass = object("storage.k8s.io/StorageClass", "compose", {
  provisioner: "revoada.dev/standby",
  parameters: { copies: "auto", adjustable: "true" },
});

/** A project with Compose's default class. Its request limits nothing. */
function adjustable(limit?: string, maxLoss?: string): Objects {
  const annotations = {
    ...(limit && { "revoada.dev/size-limit": limit }),
    ...(maxLoss && { "revoada.dev/max-loss": maxLoss }),
  };
  const spec = { volumeName: "pvc-data", storageClassName: "compose", resources: { requests: { storage: "5Gi" } } };
  const claim = object("PersistentVolumeClaim", "shop/data", { spec }, { labels, annotations });
  const parameters = adjustedParameters({ copies: "auto", adjustable: "true" }, claim);
  const local = localVolume(claim, undefined, { node: "a", path: "/old" });
  return [record, claim, asStandbyVolume(local, { id: "old", primary: "a", parameters }), composeClass];
}

describe.for(["namespace", "claim"])("the restore of a %s", (scope) => {
  function restore(saved: Objects, present: Objects, order: Partial<RestoreOrder> = {}) {
    const view = { saved: scope === "claim" ? [] : saved, present, replacesAll: false };
    const storage = storagesFor([entry], view, order).get(entry.name);
    const place = { node: "a", path: storage?.parameters ? "standby:new" : "/new", storage };
    const given = { present, newUid: () => "uid", wallMs: 0 };
    const { groups } =
      scope === "claim"
        ? planClaim(entry.name, place, given)
        : planNamespace("shop", { ...given, saved, nodes: new Map(), places: new Map([[entry.name, place]]) });
    const find = (kind: string) => groups.flat().find((one) => one.kind === kind);
    const flags: unknown = JSON.parse(((find("ConfigMap") ?? record) as ConfigMap).data?.["flags"] ?? "");
    return { claim: find("PersistentVolumeClaim"), volume: find("PersistentVolume") as KubernetesObject, flags };
  }
  const ofSize = (storage: string) => ({
    claim: { spec: { resources: { requests: { storage } } } },
    volume: { spec: { capacity: { storage } } },
  });

  test("gives a claim a smaller size, and the project's settings too", () => {
    const restored = restore(project("1Gi"), project("1Gi"), { sizes: { "*": "256Mi" } });
    expect(restored).toMatchObject({ ...ofSize("256Mi"), flags: { size: "256Mi", "max-loss": "1m" } });
    expect(restored.volume.metadata.annotations).toMatchObject({ "revoada.dev/replaced-pool": "old" });
  });

  test("leaves a claim the size that it has grown to", () => {
    const restored = restore(project("1Gi"), project("4Gi"));
    expect(restored).toMatchObject(ofSize("4Gi"));
    if (scope === "namespace") expect(restored.flags).toMatchObject({ size: "4Gi" });
  });

  test("makes a standby volume local, and takes max-loss from the project's settings", () => {
    const { claim, volume, flags } = restore(project("1Gi"), project("1Gi"), { classes: { "*": "local-path" } });
    expect(claim).toMatchObject({ spec: { storageClassName: "local-path" } });
    expect(volume).toMatchObject({ spec: { storageClassName: "local-path", local: { path: "/new" } } });
    expect(standbyIdOf(volume)).toBeUndefined();
    expect(flags).toMatchObject({ "max-loss": "none", "storage-class": "local-path" });
  });

  test("into a local volume does not turn a claim's request into a size, which a later conversion would enforce", () => {
    const { flags } = restore(adjustable("1Gi"), adjustable("1Gi"), { classes: { "*": "local-path" } });
    expect(flags).toMatchObject({ size: "1Gi", "storage-class": "local-path" });
  });

  test("makes a local volume a standby volume", () => {
    const local = project("1Gi", "local-path");
    const { volume, flags } = restore(local, local, { classes: { "shop/data": "compose-standby-60s" } });
    expect(volume).toMatchObject({ spec: { flexVolume: { options: { id: "new", maxLoss: "60s" } } } });
    expect(flags).toMatchObject({ "max-loss": "60s" });
  });

  test.for([
    [undefined, undefined, noLimitBytes],
    ["20Gi", "60s", bytesOf("20Gi")],
  ] as const)("keeps the limit %s and the maxLoss %s of a claim", ([limit, maxLoss, limitBytes]) => {
    const { claim, volume, flags } = restore(adjustable(limit, maxLoss), adjustable(limit, maxLoss));
    expect([limitBytesOf(volume), standbyParametersOf(volume)["maxLoss"]]).toEqual([limitBytes, maxLoss]);
    expect(claim?.metadata.annotations?.["revoada.dev/size-limit"]).toBe(limit);
    expect(flags).toEqual({ size: "1Gi", "max-loss": "1m" });
  });

  test.for([
    ["64Mi", bytesOf("64Mi")],
    ["none", noLimitBytes],
  ] as const)("with the size %s changes the limit of such a claim, and not its request", ([size, limitBytes]) => {
    const restored = restore(adjustable("1Gi"), adjustable("1Gi"), { sizes: { "*": size } });
    expect(restored).toMatchObject({ ...ofSize("5Gi"), flags: { size } });
    expect(limitBytesOf(restored.volume)).toBe(limitBytes);
    expect(restored.claim?.metadata.annotations?.["revoada.dev/size-limit"] ?? "none").toBe(size);
  });

  test("from before a claim's conversion gives it no limit", () => {
    const { volume, flags } = restore(project("1Gi", "local-path"), adjustable());
    expect(limitBytesOf(volume)).toBe(noLimitBytes);
    if (scope === "namespace") expect(flags).toEqual({ size: "none", "max-loss": "none", "storage-class": "compose" });
  });

  test.for([
    [{ sizes: { "*": "none" } }, "needs a size"],
    [{ sizes: { "shop/other": "1Gi" } }, "a volume that is restored: shop/data"],
    [{ classes: { "*": "fast" } }, "there is no storageclass fast"],
  ] as const)("refuses the choice %j", ([order, message]) => {
    expect(() => restore(project("1Gi"), project("1Gi"), order)).toThrow(message);
  });
});

test("a limit that was lowered below the files of the backup goes back, and a maxLoss does not", () => {
  const large = { ...entry, copy: { bytes: bytesOf("2Gi"), method: "" } };
  const view = { saved: adjustable(undefined, "60s"), present: adjustable("1Gi"), replacesAll: false };
  const storage = storagesFor([large], view, {}).get(entry.name);
  expect(storage).toMatchObject({ limit: "none", sizeBytes: noLimitBytes });
  expect(storage?.parameters).toEqual({ copies: "auto", adjustable: "true" });
});

test("a project brings its class, its limit and its maxLoss to a new cluster", () => {
  const saved = adjustable("20Gi", "60s");
  const storage = storagesFor([entry], { saved, present: [], replacesAll: false }, {}).get(entry.name);
  const places = new Map([[entry.name, { node: "b", path: "standby:new", storage }]]);
  const view = { saved, present: [], nodes: new Map(), places, newUid: () => "uid", wallMs: 0 };
  const { groups, notes } = planNamespace("shop", view);
  expect(groups[0]).toEqual([composeClass]);
  expect(notes).toEqual([]);
  const volume = groups.flat().find(({ kind }) => kind === "PersistentVolume") as KubernetesObject;
  expect(standbyParametersOf(volume)).toMatchObject({ limit: "20Gi", maxLoss: "60s" });
});

test("the restore of a cluster leaves a claim the size that it has grown to", () => {
  const view = { saved: project("1Gi"), present: project("4Gi"), replacesAll: true };
  expect(storagesFor([entry], view, {}).get(entry.name)).toMatchObject({ size: "4Gi", formerPool: "old" });
});

test.for(["big", "-1Gi", "1Mi", "1Ei"])("the size %s is refused", async (size) => {
  await expect(parseOrder(restoreOrder, { id: "latest", sizes: { "*": size } })).rejects.toThrow("a size from 16Mi");
});

describe("a restore of a standby volume", () => {
  function plan(spare: string) {
    const ask = async (_node: string, verb: string) => (verb === "room" ? bytesOf("9Gi") : poolRoom(spare));
    const nodes = { list: () => ["a", "b"].map((name) => ({ id: name, name, isAlive: true })) };
    const volumes = { pools: async () => ({ bytesFor }) };
    const storages = storagesFor([entry], { saved: [], present: project("1Gi"), replacesAll: false }, {});
    return planTargets({ ask, host: { nodes, volumes } } as unknown as Job, [entry], storages, {});
  }

  test("needs room for its data only, and fills its pool before the commit", async () => {
    expect((await plan("200Mi")).pooled).toEqual(new Map([[entry.name, entry.copy.bytes]]));
  });

  test("is refused if its node has no room for the pool", async () => {
    await expect(plan("1Mi")).rejects.toMatchObject({ code: "BACKUP_REFUSED" });
  });
});

test.for([
  [{}, 1, true],
  [{ copies: "0" }, 2, false],
  [{ copies: "auto" }, 1, false],
  [{ copies: "auto" }, 2, true],
] as const)("a restore with the parameters %j on %d machines expects a copy: %s", ([parameters, count, expects]) => {
  expect(expectsCopy({ parameters }, count)).toBe(expects);
});
