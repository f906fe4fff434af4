import { asStandbyVolume, type ConfigMap, localVolume, standbyIdOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { planClaim } from "../src/core/claim-plan.ts";
import { planNamespace } from "../src/core/namespace-plan.ts";
import { restoreOrder } from "../src/core/orders.ts";
import { type Need, type NodeRoom, whyNoRoom } from "../src/core/room.ts";
import { bytesOf, replicationStep, storagesFor } from "../src/core/storage.ts";
import type { RestoreOrder } from "../src/core/types.ts";
import type { Job } from "../src/job.ts";
import { parseOrder } from "../src/requests.ts";
import { planTargets } from "../src/targets.ts";
import { object } from "./objects.ts";

type Objects = readonly KubernetesObject[];

const bytesFor = (sizeBytes: number) => 2 * sizeBytes + bytesOf("768Mi");
const pool = (name: string, files: string, size: string, more: Partial<Need> = {}): Need => ({
  name,
  fileBytes: bytesOf(files),
  sizeBytes: bytesOf(size),
  isSizeGiven: false,
  isStaged: false,
  ...more,
});
const directory = (name: string, files: string) => pool(name, files, "0", { sizeBytes: undefined, isStaged: true });
const poolRoom = (spare: string) => ({ spareBytes: bytesOf(spare), sharesDisk: true, formerPools: [] });
const nodeWith = (spare: string, ...needs: Need[]): NodeRoom => ({
  node: "a",
  needs,
  freeBytes: bytesOf(spare),
  pools: poolRoom(spare),
});

/** The needs after the flags of a suggestion. */
function withFlags(room: NodeRoom, flags: string): NodeRoom {
  const needs = room.needs.map((need) => {
    const size = new RegExp(`--size ${need.name}=(\\w+)`).exec(flags)?.[1];
    if (flags.includes(`--class ${need.name}=local-path`)) return directory(need.name, String(need.fileBytes));
    return size === undefined ? need : { ...need, sizeBytes: bytesOf(size), isSizeGiven: true };
  });
  return { ...room, needs };
}

describe("a restore is refused, and fits with each set of flags that the refusal names,", () => {
  test.for([
    ["if the disk lacks room for a second pool", nodeWith("3Gi", pool("db", "1Mi", "2Gi")), /3.0 GiB.*4.8 GiB/],
    [
      "if two pools fit only one by one",
      nodeWith("4Gi", pool("db", "1Mi", "1Gi"), pool("files", "1Mi", "1Gi")),
      /5.5 GiB/,
    ],
    [
      "if a pool and a directory fit only one by one",
      nodeWith("4Gi", pool("db", "1Mi", "1Gi"), directory("logs", "2Gi")),
      /4.8 GiB/,
    ],
    [
      "if staged files take the room of their pool",
      nodeWith("5Gi", pool("db", "500Mi", "2Gi", { isStaged: true })),
      /5.2 GiB/,
    ],
    ["if the files far exceed their claim", nodeWith("20Gi", pool("db", "1200Mi", "128Mi")), /1.2 GiB.*128Mi/],
    [
      "if the files exceed a size that was given",
      nodeWith("20Gi", pool("db", "20Mi", "16Mi", { isSizeGiven: true })),
      /16Mi/,
    ],
    ["if only a directory can hold the files", nodeWith("2Gi", pool("db", "1200Mi", "128Mi")), /It fits with --class/],
    [
      "if the node has no Btrfs",
      { ...nodeWith("9Gi", pool("db", "1Mi", "1Gi")), pools: { ...poolRoom("0"), obstacle: "no btrfs" } },
      /no btrfs/,
    ],
  ] as const)("%s", ([, room, numbers]) => {
    const refusal = whyNoRoom([room], bytesFor) ?? "";
    expect(refusal).toMatch(numbers);
    const choices = /It fits with (.*?)(\. |$)/.exec(refusal)?.[1]?.split(", or ") ?? [""];
    for (const flags of choices) expect(whyNoRoom([withFlags(room, flags)], bytesFor), flags).toBeUndefined();
  });
});

test("a claim that was a little overfull is restored as it was", () => {
  expect(whyNoRoom([nodeWith("9Gi", pool("db", "200Mi", "128Mi"))], bytesFor)).toBeUndefined();
});

test("a refusal that no flag can help names the pools that earlier restores have left", () => {
  const room = { ...nodeWith("1Gi", pool("db", "2Gi", "4Gi")), pools: { ...poolRoom("1Gi"), formerPools: ["old"] } };
  expect(whyNoRoom([room], bytesFor)).toMatch(/for db\)\. Free space.*discard --pool old$/);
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
    expect(flags).toMatchObject({ "max-loss": "none" });
  });

  test("makes a local volume a standby volume", () => {
    const local = project("1Gi", "local-path");
    const { volume, flags } = restore(local, local, { classes: { "shop/data": "compose-standby-60s" } });
    expect(volume).toMatchObject({ spec: { flexVolume: { options: { id: "new", maxLoss: "60s" } } } });
    expect(flags).toMatchObject({ "max-loss": "60s" });
  });

  test.for([
    [{ sizes: { "shop/other": "1Gi" } }, "a volume that is restored: shop/data"],
    [{ classes: { "*": "fast" } }, "there is no storageclass fast"],
  ] as const)("refuses the choice %j", ([order, message]) => {
    expect(() => restore(project("1Gi"), project("1Gi"), order)).toThrow(message);
  });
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

  test("fills its pool before the commit", async () => {
    expect((await plan("9Gi")).pooled).toEqual(new Set([entry.name]));
  });

  test("is refused if its node has no room for the pool", async () => {
    await expect(plan("1Mi")).rejects.toMatchObject({ code: "BACKUP_REFUSED" });
  });
});

test.for([
  [{}, "copying shop/db to its standby"],
  [{ copies: "0" }, "finishing the pool of shop/db"],
] as const)("a restore into a class with the parameters %j says %j", ([parameters, step]) => {
  expect(replicationStep("shop/db", { parameters })).toBe(step);
});
