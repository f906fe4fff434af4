import { type Catalog, FabricError, silentLogger } from "@revoada/fabric";
import { memoryCatalog, seededRandom, virtualClock } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { holdProject, localVolume, refOf, valueOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { commitPlan } from "../src/commit.ts";
import { planNamespace } from "../src/core/namespace-plan.ts";
import type { BackupHost } from "../src/host.ts";
import type { Job } from "../src/job.ts";
import type { Lock } from "../src/lock.ts";
import { readPresent, validObjects } from "../src/namespace-objects.ts";
import { ProjectLeases } from "../src/project-leases.ts";
import { codec } from "../src/stored-entries.ts";
import { signal } from "./fake-host.ts";
import { object } from "./objects.ts";

const spec = {
  containers: [{ name: "main", image: "app" }],
  volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
};
const claim = object("PersistentVolumeClaim", "shop/data", { spec: { volumeName: "pvc-data" } });
const volume = localVolume(claim, undefined, { node: "a", path: "/old" });
const settings = (version: string) => object("ConfigMap", "shop/settings", { data: { version } });
const maps = (name: string, length: number) =>
  Array.from({ length }, (_, at) => object("ConfigMap", `shop/${name}-${at}`));
const unchanged = maps("same", 1_100);
const saved = {
  objects: [claim, volume, settings("1"), ...unchanged, ...maps("deleted", 1_100)],
  entries: new Map(),
  unreadable: [],
};
const laterJob = object("batch/Job", "shop/migrate", {
  spec: { template: { spec: { ...spec, restartPolicy: "Never" } } },
});
const laterPod = object("Pod", "shop/shell", { spec: { ...spec, nodeName: "a" } });

interface Faults {
  /** Called when the restore has sent one, before the catalog gets it. */
  readonly beforeTransaction?: () => unknown;
  readonly interrupt?: AbortSignal;
}

/** A cluster with the later version. `restore` is killed once it has written this many transactions. */
async function cluster() {
  const catalog = memoryCatalog();
  const objects = objectCatalog(catalog, codec);
  const put = (one: KubernetesObject) =>
    objects.write({ writes: [{ type: "put", ref: refOf(one), value: valueOf(one) }] });
  for (const one of [claim, volume, settings("2"), laterJob, laterPod, ...unchanged]) await put(one);
  const tools = { objects, clock: virtualClock(), random: seededRandom(1) };
  const restore = async (
    transactions: number,
    { beforeTransaction, interrupt = signal }: Faults = {},
  ): Promise<unknown> => {
    let left = transactions;
    const txn: Catalog["txn"] = async (request) => {
      left -= 1;
      await beforeTransaction?.();
      const result = left < 0 ? undefined : await catalog.txn(request);
      if (result === undefined || left === 0) throw new FabricError("RAFT_STOPPED", "killed");
      return result;
    };
    const mortal = new Proxy(catalog, {
      get: (target, key) => (key === "txn" ? txn : Reflect.get(target, key).bind(target)),
    });
    const parts = { ...tools, catalog: mortal, logger: silentLogger, nodes: { list: () => [] } };
    const host = parts as unknown as BackupHost;
    const plan = async () => {
      const present = await readPresent(host, "shop", saved);
      const places = new Map([["shop/data", { node: "a", path: "/new" }]]);
      const view = { saved: saved.objects, present: validObjects(present, saved), places, nodes: new Map() };
      return { present, plan: planNamespace("shop", { ...view, newUid: () => "new", wallMs: 0 }) };
    };
    const job = { host, signal: interrupt, begin: () => undefined } as unknown as Job;
    await using leases = await ProjectLeases.open(job, { id: "latest", namespace: "shop" }, true);
    const lock = await leases.take(async () => ({}) as Lock);
    return await commitPlan(job, lock, { namespace: "shop", claims: ["data"], saved, plan, leases });
  };
  /** For each thing that a restore changes, whether it has. */
  const changes = async (): Promise<boolean[]> => {
    const marks = [
      [volume, "/new"],
      [settings("1"), '"version":"1"'],
      [laterJob, '"suspend":true'],
      [laterPod, "deletionTimestamp"],
    ] as const;
    return Promise.all(
      marks.map(async ([one, mark]) => JSON.stringify((await objects.get(refOf(one)))?.value).includes(mark)),
    );
  };
  const takeOver = () => holdProject(tools, "shop", { what: "compose up", who: "anna" }, { takesOver: true, signal });
  return { restore, changes, takeOver };
}

test.for([
  [0, false],
  [1, false],
  [2, true],
] as const)(
  "a restore of over 2,000 objects that is killed after %i transactions is whole, and can be repeated",
  async ([count, isAfter]) => {
    const { restore, changes } = await cluster();
    await expect(restore(count)).rejects.toThrow("repeat the command");
    expect(new Set(await changes())).toEqual(new Set([isAfter]));
    await restore(Number.POSITIVE_INFINITY);
    expect(new Set(await changes())).toEqual(new Set([true]));
  },
);

test("a restore that is displaced while its last transaction is on its way does not commit", async () => {
  const { restore, changes, takeOver } = await cluster();
  let sent = 0;
  const beforeTransaction = () => (sent += 1) === 2 && takeOver();
  await expect(restore(Infinity, { beforeTransaction })).rejects.toThrow("compose up (started by anna");
  expect(await changes(), "two holders").not.toContain(true);
});

test("a restore that is interrupted sends no further transaction", async () => {
  const { restore, changes } = await cluster();
  const interrupt = new AbortController();
  const faults = { beforeTransaction: () => interrupt.abort(new Error("interrupted")), interrupt: interrupt.signal };
  await expect(restore(Infinity, faults)).rejects.toThrow("interrupted");
  expect(await changes()).not.toContain(true);
});
