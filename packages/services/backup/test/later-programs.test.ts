import type { KubernetesObject } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { idOf, planNamespace } from "../src/core/namespace-plan.ts";
import { object } from "./objects.ts";

type Objects = readonly KubernetesObject[];

const usingData = { containers: [], volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] };
const template = { spec: usingData };
const ofProject = { labels: { "compose.revoada.dev/project": "shop" } };
const record = object("ConfigMap", "shop/revoada-compose", {}, ofProject);
const ownedBy = (kind: string, name: string, uid = name) => ({
  ownerReferences: [{ apiVersion: kind.endsWith("Job") ? "batch/v1" : "apps/v1", kind, name, uid, controller: true }],
});
const pod = (name: string, metadata: object = {}, phase = "Running") =>
  object("Pod", `shop/${name}`, { spec: { ...usingData, nodeName: "a" }, status: { phase } }, metadata);
const ending = (name: string) => ({ metadata: { name, deletionTimestamp: expect.any(String) } });

function restore(saved: Objects, present: Objects, claims = ["data"], unreadable: readonly string[] = []) {
  const given = { places: new Map(), nodes: new Map(), newUid: () => "new", wallMs: 0 };
  const plan = planNamespace("shop", { ...given, saved, present, claims, unreadable });
  return { ...plan, deleted: plan.deleted.map(({ name }) => name), notes: plan.notes.join("\n") };
}

describe("the restore of a Compose project", () => {
  test("removes later services with their pods, and keeps later claims, logins and the user's objects", () => {
    const plan = restore(
      [record],
      [
        record,
        object("apps/Deployment", "shop/worker", { spec: { template } }, ofProject),
        object(
          "apps/ReplicaSet",
          "shop/worker-1",
          { spec: { template } },
          { ...ofProject, ...ownedBy("Deployment", "worker") },
        ),
        pod("worker-1-a", { ...ofProject, ...ownedBy("ReplicaSet", "worker-1") }),
        object("Service", "shop/cache", {}, ofProject),
        pod("revoada-pull", { labels: { "compose.revoada.dev/helper": "pull" } }),
        object("PersistentVolumeClaim", "shop/uploads", {}, ofProject),
        object("Secret", "shop/login", {}, { labels: { "compose.revoada.dev/login": "true" } }),
        object("ConfigMap", "shop/mine"),
      ],
    );
    expect(plan.deleted).toEqual(["worker", "worker-1", "cache"]);
    expect(plan.stopped).toMatchObject([ending("worker-1-a"), ending("revoada-pull")]);
    expect(plan.stopped.flatMap(({ metadata }) => metadata.finalizers ?? [])).toEqual([]);
    expect(plan.notes).toMatch(/and removed: deployment\/worker\n.*left in place: .*uploads.*login.*mine$/);
  });

  test("keeps an object whose copy in the backup cannot be read", () => {
    const secret = object("Secret", "shop/password", {}, ofProject);
    expect(restore([record], [record, secret]).deleted).toEqual(["password"]);
    expect(restore([record], [record, secret], [], [idOf(secret)]).deleted).toEqual([]);
  });

  test("keeps what was copied from another project with its labels", () => {
    const copied = object("Secret", "shop/copied", {}, { labels: { "compose.revoada.dev/project": "other" } });
    expect(restore([record], [record, copied]).deleted).toEqual([]);
  });

  test("only stops a project that the backup does not have", () => {
    const web = object("apps/Deployment", "shop/web", { spec: { template } }, ofProject);
    expect(restore([], [record, web])).toMatchObject({ deleted: [], stopped: [{ spec: { replicas: 0 } }] });
  });
});

describe("a later program that uses a restored claim", () => {
  const stopMark = "revoada.dev/stopped-by-restore";

  test.for([
    ["apps/Deployment", { template, replicas: 3 }, { replicas: 0 }, '{"replicas":3}'],
    ["apps/ReplicaSet", { template }, { replicas: 0 }, '{"replicas":1}'],
    ["ReplicationController", { template }, { replicas: 0 }, '{"replicas":1}'],
    ["apps/StatefulSet", { template }, { replicas: 0 }, '{"replicas":1}'],
    ["apps/DaemonSet", { template }, { template: { spec: { nodeSelector: { [stopMark]: "true" } } } }, ":null}"],
    ["batch/Job", { template }, { suspend: true }, '{"suspend":false}'],
    ["batch/CronJob", { jobTemplate: { spec: { template } } }, { suspend: true }, '{"suspend":false}'],
    ["Pod", usingData, { schedulingGates: [{ name: stopMark }] }, '{"schedulingGates":null}'],
  ] as const)("is stopped and named, once, if it is a %s", ([kind, spec, stopped, undo]) => {
    const program = object(kind, "shop/later", { spec });
    const plan = restore([], [program]);
    expect(plan).toMatchObject({ stopped: [{ spec: stopped }], deleted: [], replaces: true });
    expect(plan.notes).toMatch(/\/later was created after the backup.*kubectl -n shop patch/);
    expect(plan.notes).toContain(undo);
    expect(restore([], plan.stopped).notes).not.toContain("kubectl");
    expect(restore([], [program], ["other"])).toMatchObject({ stopped: [], replaces: false });
  });

  test("has its ReplicaSets and pods stopped in the same commit", () => {
    const plan = restore(
      [],
      [
        object("apps/Deployment", "shop/web", { spec: { template } }),
        object("apps/ReplicaSet", "shop/web-1", { spec: { template } }, ownedBy("Deployment", "web")),
        pod("web-1-a", ownedBy("ReplicaSet", "web-1")),
      ],
    );
    expect(plan.stopped).toMatchObject([{ spec: { replicas: 0 } }, { spec: { replicas: 0 } }, ending("web-1-a")]);
    expect(plan.notes.split("\n")).toHaveLength(1);
  });

  test("keeps its claims if it is a StatefulSet that deletes them when it is scaled down", () => {
    const spec = {
      template: { spec: {} },
      volumeClaimTemplates: [{ metadata: { name: "data" } }],
      persistentVolumeClaimRetentionPolicy: { whenScaled: "Delete" },
    };
    expect(restore([], [object("apps/StatefulSet", "shop/db", { spec })], ["data-db-0"]).stopped).toMatchObject([
      { spec: { replicas: 0, persistentVolumeClaimRetentionPolicy: { whenScaled: "Retain" } } },
    ]);
  });
});

test("a Job that was replaced under its name gets its former uid back, and loses the later pods", () => {
  const job = (uid: string) => object("batch/Job", "shop/migrate", { spec: { template } }, { uid });
  const plan = restore(
    [job("first"), pod("migrate-a", ownedBy("Job", "migrate", "first"), "Succeeded")],
    [
      job("second"),
      pod("migrate-b", ownedBy("Job", "migrate", "second"), "Failed"),
      pod("migrate-c", ownedBy("Job", "migrate", "second")),
    ],
  );
  expect(plan.groups.flat()).toMatchObject([job("first"), { metadata: ownedBy("Job", "migrate", "first") }]);
  expect(plan).toMatchObject({ deleted: ["migrate-b"], stopped: [ending("migrate-c")] });
});

test("a restored CronJob loses its later Jobs that still run, and does not repeat those that have finished", () => {
  const cronJob = object("batch/CronJob", "shop/report", { spec: { jobTemplate: { spec: { template } } } });
  const run = (name: string, conditions: object[]) =>
    object("batch/Job", `shop/${name}`, { spec: { template }, status: { conditions } }, ownedBy("CronJob", "report"));
  const present = [cronJob, run("report-1", [{ type: "Complete", status: "True" }]), run("report-2", [])];
  expect(restore([cronJob], present)).toMatchObject({ deleted: ["report-2"], stopped: [] });
});

test("a restore names the deleted volumes whose week it ends, and not their Jobs", () => {
  const sweeper = (name: string, id: string, listed: string, suspend = true) => {
    const labels = { "compose.revoada.dev/helper": "deletion", "compose.revoada.dev/deletion": id };
    const annotations = { "compose.revoada.dev/deleted-volumes": listed };
    return object("batch/Job", `shop/${name}`, { spec: { suspend, template } }, { labels, annotations });
  };
  const saved = [record, sweeper("saved", "0a", '[{"volume":"old"}]')];
  const plan = restore(saved, [
    ...saved,
    sweeper("one-claim", "1b", '[{"volume":"db"},{"volume":"cache"}]'),
    sweeper("other-claim", "1b", '[{"volume":"uploads"}]'),
    sweeper("damaged", "2c", "["),
    sweeper("expired", "3d", '[{"volume":"logs"}]', false),
  ]);
  expect(plan.deleted).toEqual(["one-claim", "other-claim", "damaged", "expired"]);
  const lost = "deleted after the backup, and can no longer be had back with undelete after this restore";
  expect(plan.notes).toBe(`${lost}: db, cache, uploads (deletion 1b)\n${lost}: unknown volumes (deletion 2c)`);
});
