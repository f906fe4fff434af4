import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { backupNotice } from "@revoada/workload/internal/agent";
import type { ConfigMap, Job } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import { begunMsOf, type DeletionPart } from "../src/deploy/commands/down/deletions.ts";
import { lossesOf } from "../src/deploy/commands/down/remove.ts";
import {
  chooseVolumes,
  forgetVolumes,
  recallVolumes,
  volumesInTheWay,
} from "../src/deploy/commands/down/volume-choice.ts";
import { backupAt } from "../src/deploy/data/losses.ts";
import { parseRecord, type ProjectRecord, recordData } from "../src/record.ts";
import { callerWith } from "./callers.ts";
import { type Run, World } from "./data-world.ts";

async function running(run: Run): Promise<World> {
  const world = new World();
  world.sh("mkdir -p app/photos; echo old >app/photos/rows");
  await world.up(run);
  world.work();
  return world;
}

const storedIn = ({ cluster }: World): ConfigMap => cluster.records.get("app") as ConfigMap;
const recordIn = (world: World): ProjectRecord => parseRecord(storedIn(world));

function change(world: World, edit: (record: ProjectRecord) => void): void {
  const record = recordIn(world);
  edit(record);
  world.cluster.records.set("app", { ...storedIn(world), data: recordData(record) } as ConfigMap);
}

function choice(record: ProjectRecord, services?: readonly string[], external?: boolean) {
  const { deleted, kept } = chooseVolumes(record, { services, isExternal: () => external });
  const why = Object.fromEntries(kept.map((one) => [one.volume, one.why]));
  return { deleted: deleted.map(({ volume }) => volume).toSorted(), kept: why };
}

const shop: Run = {
  services: {
    web: { volumes: ["./photos:/photos", "/srv/media:/media", "shared:/shared", "/scratch", "theirs:/theirs"] },
    db: { image: "postgres:17", volumes: ["shared:/shared", "dumps:/dumps"] },
  },
  volumes: { shared: {}, dumps: { name: "dumps" }, theirs: { name: "theirs", external: true } },
  volume: ["theirs:claim=data", "/srv/media:claim=data"],
};

test("down --volumes takes named and anonymous volumes, and keeps bind mounts and external volumes", async () => {
  expect(choice(recordIn(await running(shop)))).toEqual({
    deleted: ["db/pg/data", "dumps", "shared", "web/scratch"],
    kept: { "./photos": "a bind mount", "/srv/media": "a bind mount", theirs: "external" },
  });
});

test("with a service, it keeps what another one mounts", async () => {
  expect(choice(recordIn(await running(shop)), ["db"])).toEqual({
    deleted: ["db/pg/data", "dumps"],
    kept: { shared: "web mounts it" },
  });
});

test("it keeps a volume that has left the file, and one on a share", async () => {
  const volumes = { old: {}, share: {} };
  const world = await running({
    services: { web: { volumes: ["old:/old", "share:/share"] } },
    volumes,
    volume: ["share:nfs=192.0.2.20:/srv"],
  });
  await world.up({ services: { web: { volumes: ["share:/share"] } }, volumes });
  expect(choice(recordIn(world))).toEqual({
    deleted: [],
    kept: { old: "no service mounts it", share: "not in the project's claims" },
  });
});

test("after an earlier release, only the files can tell that a volume with a name is not external", async () => {
  const record = recordIn(await running(shop));
  record.external.clear();
  expect(Object.keys(choice(record).kept)).toEqual(expect.arrayContaining(["dumps", "theirs"]));
  expect(choice(record, undefined, false).deleted).toContain("dumps");
});

test("the next up finds the bind mounts, and takes the deleted volumes for new ones, under any name", async () => {
  const withCache = (name: string): Run => ({
    services: { web: { volumes: ["./photos:/photos", `${name}:/cache`] } },
    volumes: { [name]: {} },
  });
  const world = await running(withCache("cache"));
  const { deleted } = chooseVolumes(recordIn(world), { isExternal: () => undefined });
  change(world, (record) => forgetVolumes(record, deleted));
  await world.up(withCache("renamed"));
  expect(world.seen()).toEqual({ "web/photos": "web/photos", "web/cache": "empty" });

  // Nothing is in its way, and up then asks which of the two is meant.
  expect(volumesInTheWay(recordIn(world), deleted)).toEqual([]);
  change(world, (record) => recallVolumes(record, deleted));
  await expect(world.up(withCache("renamed"))).rejects.toThrow("--rename cache=renamed");
  await world.up({ ...withCache("cache"), abandon: ["renamed"] });
  expect(world.seen()).toEqual({ "web/photos": "web/photos", "web/cache": "web/cache" });
});

test("the question names no backup for what backups leave out", () => {
  const notice = { savedMs: 1, without: ["volumes/cache", "volumes/db/tmp"] };
  expect(["cache", "db", "cache-2"].map((name) => backupAt(notice, `volumes/${name}`))).toEqual([
    "none",
    { startedMs: 1, without: ["tmp"] },
    { startedMs: 1, without: [] },
  ]);
});

test("a backup from before the last deletion of a volume has none of its present files", async () => {
  const savedMs = Date.parse("2026-01-02T00:00:00Z");
  const call = async (_: string, { onWarning }: ApiCall): Promise<unknown> => onWarning?.(backupNotice({ savedMs }));
  const api = apiOf({ client: { call } as ClusterClient, name: "shop", caller: callerWith() });
  const volumeOf = (volume: string) => ({ volume, place: `claim data/volumes/${volume}`, sites: [] });
  const deletion = (day: string, ...names: readonly string[]): DeletionPart => ({
    id: day,
    job: { metadata: { name: day, creationTimestamp: `${day}T00:00:00Z` } } as Job,
    volumes: names.map(volumeOf),
    expiresMs: 0,
  });
  const earlier = [deletion("2026-01-01", "db", "cache"), deletion("2026-01-03", "db")];
  expect(await lossesOf(api, ["db", "cache", "db-2"].map(volumeOf), "the present files of", earlier)).toMatchObject([
    { what: "the present files of db", backup: "none" },
    { backup: { startedMs: savedMs } },
    { backup: { startedMs: savedMs } },
  ]);
  expect(["2026-01-01", "2026-01-03", "gone"].map((id) => begunMsOf(id, earlier))).toEqual([
    0,
    Date.parse("2026-01-01T00:00:01Z"),
    0,
  ]);
});
