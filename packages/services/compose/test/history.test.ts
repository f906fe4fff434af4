import { planRollback, readHistory } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { type ConfigMap } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { placesOf } from "../src/deploy/commands/cp/at-point.ts";
import { listVolumePaths } from "../src/deploy/commands/cp/list.ts";
import { removeServices } from "../src/deploy/commands/down/remove-services.ts";
import { takeDown } from "../src/deploy/commands/leased.ts";
import { stopProject } from "../src/deploy/commands/start-stop/stop.ts";
import { World } from "./data-world.ts";
import { failure, HistoryCluster } from "./history-cluster.ts";
import { after, convert, find, volume } from "./projects.ts";

/** Without replicas, a service is ready at once. */
const version = (tag: number) => ({ web: { image: `app:${tag}`, scale: 0 } });

async function running(flags = {}): Promise<HistoryCluster> {
  const cluster = new HistoryCluster();
  await cluster.up(version(1), { flags: { history: "true", ...flags } });
  return cluster;
}

const reasonsOf = ({ points }: HistoryCluster): readonly string[] => points.map(({ reason }) => reason);

async function imagesAfterRollback(cluster: HistoryCluster): Promise<Record<string, string>> {
  await (await planRollback(cluster.target)).run();
  return cluster.images;
}

describe("up", () => {
  test("takes no point at first, and none if nothing changes", async () => {
    const cluster = await running();
    await cluster.up(version(1));
    expect(cluster.points).toEqual([]);
  });

  test.each([
    ["web: new image", version(2), {}],
    ["web: changed", { web: { ...version(1).web, environment: { A: "b" } } }, {}],
    ["db: new", { ...version(1), db: {} }, {}],
    ["db: new, web: removed", { db: { image: "db:1" } }, {}],
    ["web: scaled", { web: { image: "app:1", scale: 1 } }, {}],
    ["new settings", version(1), { size: "6Gi" }],
  ])("takes a point of the earlier project, with the note %s", async (note, services, flags) => {
    const cluster = await running();
    await cluster.up(services, { flags });
    expect(cluster.points).toMatchObject([{ reason: "update", note, images: { web: "app:1" } }]);
    expect(cluster.requests).toEqual([]);
  });

  test("takes a point before a host of the file changes", async () => {
    const at = (host: string) => ({ web: { ...version(1).web, expose: ["80"], "x-revoada": { host } } });
    const cluster = new HistoryCluster();
    await cluster.up(at("one.example.org"));
    await cluster.up(at("two.example.org"));
    expect(reasonsOf(cluster)).toEqual(["update"]);
  });

  test("that fails names the point before the update, also when it is repeated", async () => {
    const cluster = await running();
    for (const tag of [2, 3, 4])
      await expect(cluster.up(version(tag), { rollout: failure })).rejects.toMatchObject({
        code: "COMPOSE_SERVICE_FAILED",
        message: expect.stringMatching(/exited with code 1.*revoada compose rollback --to 1\b/),
      });
    expect(cluster.lastRollback).toBeUndefined();
    expect(reasonsOf(cluster)).toEqual(["update", "interim", "interim"]);
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:1" });
  });

  test("that adds the first claim and fails names no point, because that ends them", async () => {
    const cluster = await running();
    cluster.objects.delete("/api/v1/namespaces/shop/persistentvolumeclaims/data");
    await expect(cluster.up(version(2), { rollout: failure })).rejects.toThrow(/exited with code 1$/);
  });

  test("that succeeds ends an unfinished update, and so does a rollback", async () => {
    const cluster = await running();
    await expect(cluster.up(version(2), { rollout: failure })).rejects.toThrow();
    await cluster.up(version(3));
    await expect(cluster.up(version(4), { rollout: failure })).rejects.toThrow();
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:3" });
    await cluster.up(version(5));
    expect(reasonsOf(cluster)).toEqual(["update", "interim", "update", "rollback", "update"]);
  });

  test("that fails before it touches a service begins no update", async () => {
    const cluster = await running();
    const prepare = () => Promise.reject(new FabricError("COMPOSE_NO_VOLUME", "the claim stays at 1Gi"));
    await expect(cluster.up(version(1), { flags: { size: "100Gi" }, prepare })).rejects.toThrow(/stays at 1Gi$/);
    await expect(cluster.up(version(2), { rollout: failure })).rejects.toThrow(/rollback --to 2$/);
  });

  test.each<[string, (cluster: HistoryCluster) => Promise<unknown>]>([
    ["at once", async () => {}],
    ["after down", ({ target }) => takeDown(target)],
    ["after down of a service", ({ target }) => removeServices(target, { services: ["web"] })],
  ])("counts a failed update as ended if its services are ready an hour later: %s", async (_, between) => {
    const cluster = await running();
    await expect(cluster.up(version(2), { rollout: failure })).rejects.toThrow();
    cluster.age(3_601_000);
    await between(cluster);
    await expect(cluster.up(version(3), { rollout: failure })).rejects.toThrow();
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:2" });
  });

  test("counts a failed update as unfinished for as long as a service is not ready", async () => {
    const cluster = await running();
    await expect(cluster.up({ web: { image: "app:2" } }, { rollout: failure })).rejects.toThrow();
    cluster.age(86_400_000);
    await expect(cluster.up(version(3), { rollout: failure })).rejects.toThrow();
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:1" });
  });

  test("begins a new update after a rollback to a point between updates", async () => {
    const cluster = await running();
    for (const tag of [2, 3]) await expect(cluster.up(version(tag), { rollout: failure })).rejects.toThrow();
    await (await planRollback(cluster.target, { to: "2" })).run();
    await cluster.up(version(4));
    expect(await planRollback(cluster.target)).toMatchObject({ to: 4 });
  });

  test("that mends a first one offers no way back to what never ran", async () => {
    const cluster = new HistoryCluster();
    const first = cluster.up(version(1), { flags: { history: "true" }, rollout: failure });
    await expect(first).rejects.toThrow(/code 1$/);
    await cluster.up(version(2));
    await expect(planRollback(cluster.target)).rejects.toMatchObject({ code: "HISTORY_NO_POINT" });
  });

  test("that only restarts a bad version does not hide the one before", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    await cluster.up(version(2), { recreate: "always" });
    await takeDown(cluster.target);
    await cluster.up(version(2));
    expect(reasonsOf(cluster)).toEqual(["update", "interim", "interim", "interim"]);
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:1" });
  });

  test.each([
    ["the project", (cluster: HistoryCluster) => takeDown(cluster.target)],
    ["a service", (cluster: HistoryCluster) => removeServices(cluster.target, { services: ["web"] })],
  ])("that updates %s after its down goes back to the services before that", async (_, down) => {
    const cluster = await running();
    await cluster.up(version(2));
    await down(cluster);
    await cluster.up(version(3));
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:2" });
    expect((await planRollback(cluster.target)).isNew).toBe(false);
  });

  test("changes nothing if the point cannot be taken, unless it is told to go on", async () => {
    const cluster = await running();
    cluster.verdict = { phase: "Failed", code: "VOLUME_BUSY", message: "node attic does not answer" };
    await expect(cluster.up(version(2))).rejects.toThrow(/nothing was changed.*attic does not answer.*--skip-snapshot/);
    expect(cluster.images).toEqual({ web: "app:1" });
    await cluster.up(version(2), { skipsSnapshot: true });
    expect(cluster.images).toEqual({ web: "app:2" });
  });

  test.each([
    ["FACE_RESOURCE_NOT_FOUND", "true", true],
    ["FACE_RESOURCE_NOT_FOUND", "false", false],
    ["KUBERNETES_FORBIDDEN", "false", false],
    ["KUBERNETES_FORBIDDEN", "none", true],
  ])("works if the history answers %s, and with the setting %s warns: %s", async (denial, history, warns) => {
    const cluster = await running({ history });
    cluster.denial = denial;
    await cluster.up(version(2));
    expect(cluster.said.includes("warning: no point is taken")).toBe(warns);
  });

  test("without the right to take a point changes nothing, unless it is told to go on", async () => {
    const cluster = await running({ history: "true" });
    cluster.denial = "KUBERNETES_FORBIDDEN";
    await expect(cluster.up(version(2))).rejects.toThrow(/denied.*--skip-snapshot/);
    await expect(takeDown(cluster.target)).rejects.toThrow(/denied.*--skip-snapshot/);
    expect(cluster.images).toEqual({ web: "app:1" });
    await cluster.up(version(2), { skipsSnapshot: true });
    expect(cluster.images).toEqual({ web: "app:2" });
  });

  test.each([
    ["revoada.dev/standby", "app:1"],
    ["nfs.csi.k8s.io", "app:2"],
  ])("without that right, on the owner's class of %s, leaves %s", async (provisioner, image) => {
    const cluster = await running({ history: "false" });
    const annotations = { "volume.kubernetes.io/storage-provisioner": provisioner };
    for (const [path, one] of cluster.objects)
      if (one.kind === "PersistentVolumeClaim")
        cluster.objects.set(path, { ...one, metadata: { ...one.metadata, annotations } });
    cluster.denial = "KUBERNETES_FORBIDDEN";
    await Promise.allSettled([cluster.up(version(2))]);
    expect(cluster.images).toEqual({ web: image });
    expect(cluster.said).not.toContain("warning");
  });

  test("on a local claim names the backups if it fails, and history and rollback give the cluster's reason", async () => {
    const cluster = await running({ history: "false" });
    cluster.absence = "its claim data is local";
    await expect(cluster.up(version(2), { rollout: failure })).rejects.toThrow(/code 1\. .*revoada backup list$/);
    expect(cluster.said).toBe("");
    for (const command of [readHistory, planRollback])
      await expect(command(cluster.target)).rejects.toThrow("has no history: its claim data is local");
  });

  test("that a rollback overtakes writes no more, and reports no success", async () => {
    const cluster = await running();
    const overtaken = cluster.up(version(2), { rollout: () => imagesAfterRollback(cluster) });
    await expect(overtaken).rejects.toMatchObject({ code: "COMPOSE_TAKEN_OVER" });
    expect(cluster.images).toEqual({ web: "app:1" });
  });

  test("imports a directory again whose import a rollback has set aside, and never over data", async () => {
    const world = new World();
    const { records, files } = world.cluster;
    world.sh("mkdir -p app/data app/more; echo first >app/data/rows; echo second >app/more/rows");
    await world.up({ services: { web: { volumes: ["./data:/data"] } } });
    world.work();
    const point = { record: records.get("app") as ConfigMap, files: new Set(files.keys()) };
    const update = { services: { web: { volumes: ["./data:/data", "./more:/more"] } } };
    await world.up(update);
    records.set("app", { ...records.get("app"), data: point.record.data } as ConfigMap);
    for (const path of files.keys()) if (!point.files.has(path)) files.delete(path);
    await expect(world.up(update), "after a restore, a backup may have newer data").rejects.toThrow("is an old copy");
    await world.up({ ...update, wasRolledBack: true });
    expect(world.warnings).toContain("more is imported again");
    expect(world.seen()).toEqual({ "web/data": "web/data", "web/more": "second" });
  });
});

describe("rollback", () => {
  test("says what it changes and sets aside, and changes nothing before it is run", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    const { summary, changes } = await planRollback(cluster.target);
    expect(summary.join("\n")).toMatch(/point 1 .*web: new image\nAll writes since .* are set aside/);
    expect(changes).toEqual([{ subject: "service web", action: "change" }]);
    expect([cluster.images, cluster.requests]).toEqual([{ web: "app:2" }, []]);
  });

  test("and its undo only wait when they are repeated, and claim no answer without a host", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    for (const [undo, web] of [
      [false, "app:1"],
      [false, "app:1"],
      [true, "app:2"],
      [true, "app:2"],
    ] as const) {
      expect(await (await planRollback(cluster.target, { undo })).run()).toMatchObject({ isUp: false });
      expect(cluster.images).toEqual({ web });
    }
    expect(reasonsOf(cluster)).toEqual(["update", "rollback", "rollback"]);
    expect(cluster.said).toMatch(/rollback --undo\n.*the next up can update the app again/);
  });

  test.each<[string, (cluster: HistoryCluster) => Promise<unknown>]>([
    ["an up that recreates the containers", (cluster) => cluster.up(version(1), { recreate: "always" })],
    ["an up without a point", (cluster) => cluster.up(version(3), { skipsSnapshot: true })],
    ["down", ({ target }) => takeDown(target)],
    ["down without a point", ({ target }) => takeDown(target, { skipsSnapshot: true })],
    [
      "down of a service without a point",
      ({ target }) => removeServices(target, { services: ["web"], skipsSnapshot: true }),
    ],
    ["stop", ({ target }) => stopProject(target, {})],
  ])("is done again after %s, and only once", async (_name, change) => {
    const cluster = await running();
    await cluster.up(version(2));
    await imagesAfterRollback(cluster);
    await change(cluster);
    expect(await planRollback(cluster.target)).toMatchObject({ to: 1, isNew: true });
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:1" });
    expect(await planRollback(cluster.target)).toMatchObject({ to: 1, isNew: false });
    expect(cluster.said).not.toContain("at that point");
  });

  test("brings back the services after a rollback of the files alone", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    cluster.points.push({ number: 2, atMs: Date.now(), reason: "rollback", images: cluster.images });
    cluster.lastRollback = { atMs: Date.now(), to: 1, undo: 2, isFilesOnly: true };
    expect(await planRollback(cluster.target, { undo: true })).toMatchObject({ to: 2, isNew: true });
    expect(await imagesAfterRollback(cluster)).toEqual({ web: "app:1" });
  });

  test("fails when it is repeated after another tool has deleted the services", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    await imagesAfterRollback(cluster);
    for (const [path, { kind }] of cluster.objects) if (kind === "Deployment") cluster.objects.delete(path);
    await expect(imagesAfterRollback(cluster)).rejects.toThrow(/removed since.*--again/);
  });

  test("takes the result of one that has ended during its question, and refuses after one to another point", async () => {
    const cluster = await running();
    for (const tag of [2, 3]) await cluster.up(version(tag));
    const same = await planRollback(cluster.target);
    const other = await planRollback(cluster.target, { to: "1" });
    await imagesAfterRollback(cluster);
    await same.run();
    await expect(other.run()).rejects.toThrow("another rollback was done meanwhile");
    expect([cluster.requests.length, cluster.images]).toEqual([1, { web: "app:2" }]);
  });

  test("does not pass over the point of the last update if that cannot come back", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    cluster.points.push({ number: 2, atMs: 0, reason: "update", images: {}, obstacle: "it is too large" });
    await expect(planRollback(cluster.target)).rejects.toThrow("point 2 cannot be brought back");
  });

  test("does not keep down from deleting the data, and the history with it", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    await imagesAfterRollback(cluster);
    const confirmDeletion = async (): Promise<void> => void (cluster.lastRollback = undefined);
    expect(await takeDown(cluster.target, { confirmDeletion })).toBe(true);
  });

  test("that the cluster refuses ends with its code and reason", async () => {
    const cluster = await running();
    await cluster.up(version(2));
    cluster.verdict = { phase: "Failed", code: "HISTORY_REFUSED", message: "no node has app:1" };
    await expect(planRollback(cluster.target)).rejects.toMatchObject({
      code: "HISTORY_REFUSED",
      message: "no node has app:1",
    });
  });
});

test("the record tells where a service had its volumes, also after its removal", () => {
  const top = { volumes: { rows: {}, mail: {} } };
  const web = { volumes: [volume("rows")] };
  const first = convert({ web, mail: { image: "mail", volumes: [volume("mail", "/var/mail")] } }, { top });
  const record = find(convert({ web }, { top, cluster: after(first) }), "ConfigMap", "revoada-compose");
  expect([...placesOf("mail", [], record)]).toEqual([["/var/mail", "claim data/volumes/mail"]]);
  expect(() => placesOf("wbe", [], record)).toThrow("no service wbe has volumes");
});

test("--at goes by the mounts of its point, or by the present ones if the service had none", async () => {
  const cluster = await running();
  const point = { atMs: 0, reason: "schedule", images: {} } as const;
  cluster.points.push(
    { ...point, number: 1, mounts: { "web:/old": "data/volumes/rows", "web:/elsewhere": "other/files" } },
    { ...point, number: 2 },
    { ...point, number: 3, mounts: { "site:/old": "data/volumes/rows" } },
  );
  expect(await listVolumePaths(cluster.target, "web", "2")).toEqual(["/old"]);
  expect(await listVolumePaths(cluster.target, "web", "3")).toEqual(await listVolumePaths(cluster.target, "web"));
});
