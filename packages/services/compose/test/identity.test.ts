import { text as textOf } from "node:stream/consumers";
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { describe, expect, test } from "vitest";
import { refusal } from "../src/deploy/api/errors.ts";
import { isWorkload } from "../src/deploy/cluster/workloads.ts";
import { servicesHandingOverData } from "../src/deploy/data/mounted-places.ts";
import { archiveOf } from "../src/deploy/local/tar.ts";
import { recordName } from "../src/names.ts";
import { Cluster, type Run, type ServiceText, World } from "./data-world.ts";

type Seen = Record<string, string>;

/** A project runs and writes; then files are moved, and it is brought up again. */
interface Story {
  readonly first: Run;
  /** Before the first `up`, in the world's root. */
  readonly given?: string;
  /** What happens between. */
  readonly sh?: string;
  readonly meanwhile?: (world: World) => unknown;
  /** Over `first`. */
  readonly next?: Run;
  /** What the services find. With `refused`, that is after `remedy`. */
  readonly seen: Seen;
  readonly refused?: RegExp;
  readonly remedy?: Run;
}

const web = (...volumes: readonly string[]): Run => ({ services: { web: { volumes } } });
const named = (volumes: object, ...mounts: readonly string[]): Run => ({ ...web(...mounts), volumes });
const only = (name: string, service: ServiceText): Run => ({ services: { [name]: service } });
const old = (run: Run): Run => ({ ...run, isOld: true });
const down = (world: World) => world.cluster.deployed.clear();

const bound = web("./data:/d");
const two = web("./data:/d", "./more:/m");
const db = web("db:/d");
const kept = { "web/d": "web/d" };
const local = { "web/d": "first day" };
const empty = { "web/d": "empty" };
const edited = { services: { web: { volumes: ["./data:/d"], command: ["other"] } } };
const checkout = "mkdir -p other/app; touch other/app/compose.yaml";
const otherData = `${checkout}; mkdir other/app/data; echo theirs >other/app/data/rows`;
const common = "mkdir common wiki; touch wiki/compose.yaml";
const wiki = (...volumes: readonly string[]): Run => ({ in: "wiki", ...only("web", { image: "wiki:1", volumes }) });

async function begin({ first, given = ":" }: Pick<Story, "first" | "given">): Promise<World> {
  const world = new World();
  world.sh(`mkdir -p app/data app/more; touch app/compose.yaml; echo first day >app/data/rows; echo more >app/more/rows
    ${given}; find . -exec touch -h -d 2020-01-01 {} +`);
  await world.up(first);
  world.work();
  return world;
}

async function play(_title: string, story: Story): Promise<void> {
  const world = await begin(story);
  world.sh(story.sh ?? ":");
  await story.meanwhile?.(world);
  const { services = {}, volumes = {} } = story.first;
  const next = { services, volumes, ...story.next };
  if (story.refused !== undefined) {
    const state = () => [world.sh("find . -printf '%p %T@ %s\n'"), structuredClone(world.cluster.records)];
    const before = state();
    await expect(world.up(next)).rejects.toThrow(story.refused);
    expect(state(), "a refusal changes nothing").toEqual(before);
  }
  const last = { ...next, ...story.remedy };
  await world.up(last);
  expect(world.seen()).toEqual(story.seen);
  // Neither repeating the command nor leaving out its consent changes anything.
  for (const again of [last, { ...last, rename: [], abandon: [], fresh: false, adopts: false }]) {
    await world.up({ ...again, renewAnonymous: false });
    expect(world.seen()).toEqual(story.seen);
  }
}

describe("a project", () => {
  const moved = { sh: "mv app wiki", next: { in: "wiki" } };
  const copied = { sh: "cp -a app wiki", next: { in: "wiki" } };
  const asApp = { refused: /project app\b.*-p app/, remedy: { name: "app" }, seen: kept };
  const there = { in: "other/app" };
  const adopted = { remedy: { adopts: true }, seen: kept };
  test.each<[string, Story]>([
    ["is renamed", { first: bound, ...moved, seen: kept }],
    ["is renamed while down", { first: bound, ...moved, meanwhile: down, seen: kept }],
    ["is renamed, with named volumes only", { first: db, ...moved, seen: kept }],
    ["is renamed, with a missing directory", { first: web("./new:/d"), ...moved, seen: kept }],
    [
      "is moved and edited",
      { first: bound, sh: "mkdir other; mv app other", next: { ...there, ...edited }, seen: kept },
    ],
    ["is renamed by a copy", { first: bound, ...copied, sh: "cp -a app wiki; rm -r app", ...asApp }],
    ["is renamed without its hidden files", { first: bound, ...moved, sh: "mkdir wiki; mv app/* wiki", ...asApp }],
    ["with named volumes is too", { first: db, ...moved, sh: "mkdir wiki; mv app/* wiki", ...asApp }],
    ["of the last release is renamed", { first: old(bound), ...moved, ...asApp }],
    ["of the last release with named volumes is renamed", { first: old(db), ...moved, ...asApp }],
    [
      "of the last release is copied",
      { first: old(bound), ...copied, ...asApp, remedy: { name: "app", adopts: true } },
    ],
    ["of the last release is moved", { first: old(bound), sh: "mkdir other; mv app other", next: there, seen: kept }],
    ["of the last release gets another name", { first: old(db), next: { name: "wiki" }, ...asApp }],
    ["gets another name", { first: bound, next: { name: "wiki" }, ...asApp }],
    ["with named volumes gets another name", { first: db, next: { name: "wiki" }, ...asApp }],
    ["loses its name", { first: { ...db, name: "shop" }, refused: /-p shop/, remedy: { name: "shop" }, seen: kept }],
    [
      "with only settings gets another name",
      { first: { ...web(), host: ["web:80=a.org"] }, next: { name: "wiki" }, ...asApp, seen: {} },
    ],
    ["without data or settings gets another name", { first: web(), next: { name: "wiki" }, seen: {} }],
    [
      "shares its directory with another app",
      { first: db, next: { name: "wiki", ...only("web", { image: "wiki:1" }) }, seen: {} },
    ],
    ["is copied for a second instance", { first: bound, ...copied, ...asApp, remedy: { fresh: true }, seen: local }],
    [
      "is copied under its name",
      { first: bound, sh: "mkdir other; cp -a app other", next: there, refused: /is a copy/, ...adopted },
    ],
    ["is checked out again", { first: bound, sh: checkout, next: there, seen: kept }],
    [
      "is checked out again, and edited",
      {
        first: bound,
        sh: checkout,
        next: { ...there, ...edited },
        refused: /came from .*\/app, with other files/,
        ...adopted,
      },
    ],
    [
      "is named from an edited checkout on another computer",
      { first: bound, sh: `${checkout}; rm -r app`, next: { ...there, ...edited, name: "app" }, seen: kept },
    ],
    ["is cloned anew at its path", { first: bound, sh: "rm -r app; mkdir app", next: edited, seen: kept }],
    [
      "has a namesake with other images",
      {
        first: db,
        sh: checkout,
        next: { ...there, ...only("web", { image: "shop:1" }) },
        refused: /is another app/,
        remedy: { name: "shop" },
        seen: {},
      },
    ],
    [
      "has a namesake with other data",
      {
        first: bound,
        sh: otherData,
        next: there,
        refused: /never imported the files in .\/data/,
        remedy: { name: "other" },
        seen: { "web/d": "theirs" },
      },
    ],
    [
      "has a namesake that ships other files",
      {
        first: web("db:/d", "./data:/www:ro"),
        sh: otherData,
        next: there,
        refused: /with other files/,
        remedy: { name: "other" },
        seen: empty,
      },
    ],
    [
      "leaves its path to a namesake",
      {
        first: bound,
        sh: `mv app old; ${otherData}; mv other/app .`,
        refused: /an earlier directory at this path/,
        remedy: { name: "other" },
        seen: { "web/d": "theirs" },
      },
    ],
    [
      "goes to another cluster",
      {
        first: bound,
        next: { cluster: new Cluster() },
        refused: /which this cluster lacks/,
        remedy: { fresh: true },
        seen: local,
      },
    ],
    [
      "with named volumes goes to another cluster",
      {
        first: db,
        next: { cluster: new Cluster() },
        refused: /which this cluster lacks/,
        remedy: { fresh: true },
        seen: empty,
      },
    ],
    [
      "has been deleted",
      {
        first: bound,
        meanwhile: (world) => world.cluster.deleteData("app"),
        refused: /is an old copy/,
        remedy: { fresh: true },
        seen: local,
      },
    ],
    [
      "has been deleted, and its directory replaced",
      {
        first: bound,
        sh: "rm -r app/data; mv app/more app/data",
        meanwhile: (world) => world.cluster.deleteData("app"),
        seen: { "web/d": "more" },
      },
    ],
    [
      "with named volumes has been deleted",
      { first: db, meanwhile: (world) => world.cluster.deleteData("app"), seen: empty },
    ],
    [
      "has lost its claim",
      {
        first: bound,
        meanwhile: (world) => world.cluster.claims.clear(),
        refused: /is an old copy/,
        remedy: { fresh: true },
        seen: kept,
      },
    ],
    ["has lost its record", { first: bound, meanwhile: (world) => world.cluster.records.clear(), seen: kept }],
    [
      "has its file moved down",
      {
        first: bound,
        sh: "mkdir app/deploy; mv app/compose.yaml app/deploy",
        next: { in: "app/deploy", ...web("../data:/d") },
        ...asApp,
      },
    ],
    [
      "of the last release has its file moved down",
      {
        first: old(bound),
        sh: "mkdir app/deploy; mv app/compose.yaml app/deploy",
        next: { in: "app/deploy", name: "app", ...web("../data:/d") },
        seen: kept,
      },
    ],
    [
      "shares a directory",
      {
        first: web("../common:/d"),
        given: `${common}; cp app/data/rows common`,
        next: wiki("../common:/d"),
        refused: /in the project app\b.*NFS/,
        remedy: { volume: ["../common:nfs=nas:/s", "../common:content=empty"] },
        seen: {},
      },
    ],
    [
      "shares an empty directory",
      {
        first: web("../common:/d"),
        given: common,
        next: wiki("../common:/d"),
        refused: /in the project app\b/,
        remedy: { fresh: true },
        seen: empty,
      },
    ],
    [
      "of the last release shares a directory",
      {
        first: old(bound),
        given: common,
        next: wiki("../app/data:/d"),
        refused: /in the project app\b/,
        remedy: { fresh: true },
        seen: local,
      },
    ],
    [
      "lets another read its directory",
      {
        first: bound,
        given: common,
        next: wiki("../app/data:/d:ro"),
        refused: /in the project app\b/,
        remedy: { fresh: true },
        seen: {},
      },
    ],
    [
      "lets another mount its parent",
      {
        first: bound,
        given: common,
        next: wiki("../app:/d"),
        refused: /in the project app\b/,
        remedy: { fresh: true },
        seen: empty,
      },
    ],
    [
      "shares a named volume",
      {
        first: named({ db: { name: "rows" } }, "db:/d"),
        given: common,
        next: wiki("db:/d"),
        refused: /volume rows has its data in the project app\b/,
        remedy: { fresh: true },
        seen: empty,
      },
    ],
    [
      "lends another the name of its volume",
      {
        first: db,
        given: common,
        next: { ...wiki("db:/d"), volumes: { db: { name: "app_db" } } },
        refused: /project app\b/,
        remedy: { fresh: true },
        seen: empty,
      },
    ],
    [
      "cannot mark its data, and is renamed",
      { first: bound, given: "mkfifo app/data/.revoada-compose", ...moved, seen: kept },
    ],
    [
      "cannot mark anything, and is renamed",
      { first: bound, given: "mkfifo app/data/.revoada-compose app/.revoada-compose", ...moved, ...asApp },
    ],
  ])("%s", play);

  test("is recognized on a cluster that has its backup", async () => {
    const world = await begin({ first: bound });
    world.sh("mv app wiki; mv wiki/data wiki/store");
    await world.up({ in: "wiki", ...web("./store:/d"), cluster: world.cluster.restored() });
    expect(world.seen()).toEqual(kept);
  });

  test("that the user may not see still keeps its directory from another", async () => {
    const world = await begin({ first: bound });
    world.cluster.scope = "wiki";
    await expect(world.up({ ...bound, name: "wiki" })).rejects.toThrow("in the project app");
  });

  test("is stopped from an exact checkout, and deleted only from a directory that has deployed it", async () => {
    const world = await begin({ first: bound });
    world.sh(checkout);
    await world.check({ ...bound, ...there });
    await expect(world.check({ ...edited, ...there })).rejects.toThrow("add -p app");
    await expect(world.check({ ...bound, ...there }, true)).rejects.toThrow("add -p app");
    world.sh("mv app wiki");
    await world.check({ ...edited, in: "wiki" }, true);
  });
});

describe("a bind mount", () => {
  const store = web("./store:/d");
  const renamed = { refused: /--rename .\/data=.\/store/, remedy: { rename: ["./data=./store"] }, seen: kept };
  const swapped = web("./more:/d", "./data:/m");
  const swap = "cd app; mv data t; mv more data; mv t more";
  const straight = { "web/d": "web/d", "web/m": "web/m" };
  const crossed = { "web/d": "web/m", "web/m": "web/d" };
  const part = "mkdir app/data/db; echo part >app/data/db/rows";
  const replace = "cd app; mv data old; mv more data";
  test.each<[string, Story]>([
    ["is renamed in the file and on disk", { first: bound, sh: "mv app/data app/store", next: store, seen: kept }],
    [
      "is renamed, and made read-only",
      { first: bound, sh: "mv app/data app/store", next: web("./store:/d:ro"), seen: kept },
    ],
    [
      "is renamed with a claim of its own",
      { first: { ...bound, volume: ["./data:size=1Gi"] }, sh: "mv app/data app/store", next: store, seen: kept },
    ],
    [
      "is renamed, and its name used again",
      {
        first: bound,
        sh: "mv app/data app/store",
        next: web("./store:/d", "./data:/new"),
        seen: { ...kept, "web/new": "empty" },
      },
    ],
    ["is renamed only in the file", { first: bound, next: store, ...renamed }],
    [
      "is given up for another",
      { first: bound, next: store, ...renamed, remedy: { abandon: ["./data"] }, seen: empty },
    ],
    [
      "is given up, and comes back",
      {
        first: bound,
        meanwhile: (world) => world.up({ ...store, abandon: ["./data"] }),
        next: web("./data:/d", "./store:/s"),
        seen: { ...kept, "web/s": "empty" },
      },
    ],
    ["is renamed only on disk", { first: bound, sh: "mv app/data app/store", seen: kept }],
    [
      "of the last release is renamed",
      { first: old(bound), sh: "mv app/data app/store", meanwhile: down, next: store, ...renamed },
    ],
    ["is renamed in two steps", { first: bound, meanwhile: (world) => world.up(web()), next: store, ...renamed }],
    [
      "is copied, and both are mounted",
      {
        first: bound,
        sh: "cp -a app/data app/store",
        next: web("./data:/d", "./store:/s"),
        refused: /is an old copy/,
        remedy: { fresh: true },
        seen: { ...kept, "web/s": "first day" },
      },
    ],
    [
      "is replaced on disk",
      {
        first: bound,
        sh: replace,
        refused: /not the directory that was imported/,
        remedy: { abandon: ["./data"] },
        seen: { "web/d": "more" },
      },
    ],
    [
      "is replaced on disk by mistake",
      {
        first: bound,
        sh: replace,
        refused: /--rename .\/data=.\/data/,
        remedy: { rename: ["./data=./data"] },
        seen: kept,
      },
    ],
    ["gives way to a part", { first: bound, given: part, next: web("./data/db:/d"), seen: { "web/d": "part" } }],
    [
      "is moved into a part",
      {
        first: bound,
        sh: "cd app/data; mkdir db; mv rows db; touch -d '-1 second' db; sleep 0.02; touch .",
        next: web("./data/db:/d"),
        refused: /--rename .\/data=.\/data\/db/,
        remedy: { rename: ["./data=./data/db"] },
        seen: kept,
      },
    ],
    [
      "gets a new part that is mounted too",
      {
        first: bound,
        sh: `sleep 0.02; ${part}`,
        next: web("./data:/d", "./data/db:/p"),
        refused: /to import it, --abandon .\/data\/db/,
        remedy: { abandon: ["./data/db"] },
        seen: { ...kept, "web/p": "part" },
      },
    ],
    [
      "is moved into a directory of its name",
      { first: bound, sh: "cd app; mkdir t; mv data t/db; mv t data", next: web("./data/db:/d"), seen: kept },
    ],
    [
      "gets its parent mounted",
      {
        first: web("./data/db:/d"),
        given: `${part}; rm app/data/rows`,
        next: web("./data:/p:ro", "./data/db:/d"),
        seen: { ...kept, "web/p": "empty" },
      },
    ],
    [
      "gets a parent with other files mounted",
      {
        first: web("./data/db:/d"),
        given: part,
        next: web("./data:/p", "./data/db:/d"),
        refused: /other files cannot be imported/,
        remedy: { volume: ["./data:content=empty"] },
        seen: { ...kept, "web/p": "empty" },
      },
    ],
    ["is swapped in the file", { first: two, next: swapped, seen: crossed }],
    ["is swapped on disk", { first: two, sh: swap, seen: crossed }],
    ["is swapped in both", { first: two, sh: swap, next: swapped, seen: straight }],
    [
      "of the last release is swapped in both",
      {
        first: old(two),
        sh: swap,
        next: swapped,
        refused: /changed places/,
        remedy: { rename: ["./data=./more", "./more=./data"] },
        seen: straight,
      },
    ],
    ["becomes a link", { first: bound, sh: "mv app/data big; ln -s ../big app/data", seen: kept }],
    [
      "is also mounted by a link",
      {
        first: bound,
        sh: "ln -s data app/link",
        next: web("./data:/d", "./link:/l"),
        seen: { ...kept, "web/l": "web/d" },
      },
    ],
    [
      "becomes absolute",
      {
        first: bound,
        next: web("/nowhere/data:/d"),
        refused: /would not follow/,
        remedy: { rename: ["./data=/nowhere/data"] },
        seen: kept,
      },
    ],
    [
      "becomes a named volume",
      { first: bound, next: db, refused: /--rename .\/data=db/, remedy: { rename: ["./data=db"] }, seen: kept },
    ],
    ["is removed, and added again", { first: bound, meanwhile: (world) => world.up(web()), seen: kept }],
    [
      "is only used by a profile that is off",
      {
        first: { services: { tool: { volumes: ["./data:/d"] }, web: {} } },
        next: { ...web("./more:/d"), inactive: ["tool"] },
        seen: { "web/d": "more" },
      },
    ],
    [
      "is renamed, and also used by a profile that is off",
      {
        first: { services: { tool: { volumes: ["db:/t"] }, web: { volumes: ["db:/d"] } } },
        next: { ...web("store:/d"), inactive: ["tool"] },
        refused: /--rename db=store/,
        remedy: { rename: ["db=store"] },
        seen: kept,
      },
    ],
    [
      "is renamed before an up that leaves its service alone",
      {
        first: db,
        meanwhile: (world) => world.up({ ...web("store:/d"), untouched: ["web"] }),
        next: web("store:/d"),
        refused: /--rename db=store/,
        remedy: { rename: ["db=store"], abandon: ["store"] },
        seen: kept,
      },
    ],
    [
      "is a writable file, and is renamed",
      {
        first: web("db:/d", "./data/rows:/f"),
        sh: "mv app/data/rows app/app.ini",
        next: web("db:/d", "./app.ini:/f"),
        seen: { ...kept, "web/f": "web/f" },
      },
    ],
  ])("%s", play);

  test("is named with the way to send it once it has been edited", async () => {
    const world = await begin({ first: bound });
    await world.up(bound);
    expect(world.warnings).not.toContain("has changed here");
    world.sh("sleep 0.02; echo mended >app/data/rows");
    await world.up(bound);
    expect(world.warnings).toContain("revoada compose cp ./data/rows web:/d/rows");
  });

  test("has its mark as a plain file, unless it is empty, and no import takes that along", async () => {
    const world = await begin({ first: web("./data:/d", "./new:/n"), given: "mkdir app/new" });
    expect(world.sh("cd app; test -f data/.revoada-compose; ls -A new; cat .revoada-compose/.gitignore")).toBe("*\n");
    const caller = { ...world.caller, environment: process.env };
    const archive = await textOf(archiveOf(caller, `${world.root}/app`, refusal));
    expect(archive).toContain("data/rows");
    expect(archive).not.toContain(".revoada-compose");
  });
});

describe("a named volume", () => {
  const rows = web("rows:/d");
  const both = web("db:/d", "files:/m");
  const renamed = { refused: /--rename db=rows/, remedy: { rename: ["db=rows"] }, seen: kept };
  const again = { refused: /--rename db=db/, remedy: { rename: ["db=db"] }, seen: kept };
  const crossed = { "web/d": "web/m", "web/m": "web/d" };
  test.each<[string, Story]>([
    ["is renamed", { first: db, next: rows, ...renamed }],
    ["of the last release is renamed", { first: old(db), meanwhile: down, next: rows, ...renamed }],
    [
      "is renamed with its service",
      { first: db, next: only("app", { volumes: ["rows:/d"] }), ...renamed, seen: { "app/d": "web/d" } },
    ],
    [
      "is renamed in one of two services",
      {
        first: { services: { web: { volumes: ["db:/d"] }, tool: { volumes: ["db:/t:ro"] } } },
        next: { services: { web: { volumes: ["rows:/d"] }, tool: { volumes: ["db:/t:ro"] } } },
        ...renamed,
        remedy: { fresh: true },
        seen: { ...empty, "tool/t": "web/d" },
      },
    ],
    [
      "is renamed in one of two services, and takes its data along",
      {
        first: { services: { web: { volumes: ["db:/d"] }, tool: { volumes: ["db:/t:ro"] } } },
        next: { services: { web: { volumes: ["rows:/d"] }, tool: { volumes: ["db:/t:ro"] } } },
        ...renamed,
        seen: { ...kept, "tool/t": "empty" },
      },
    ],
    [
      "is renamed, and its key used again at once",
      { first: db, next: web("rows:/d", "db:/new"), ...renamed, seen: { ...kept, "web/new": "empty" } },
    ],
    ["on NFS is renamed", { first: { ...db, volume: ["db:nfs=nas:/db"] }, next: rows, ...renamed, seen: {} }],
    ["is renamed, and keeps its name", { first: db, next: named({ rows: { name: "app_db" } }, "rows:/d"), seen: kept }],
    [
      "is renamed, and its key used again",
      {
        first: db,
        meanwhile: (world) => world.up({ ...rows, rename: ["db=rows"] }),
        next: web("rows:/d", "db:/new"),
        seen: { ...kept, "web/new": "empty" },
      },
    ],
    [
      "is given up, and comes back",
      {
        first: db,
        meanwhile: (world) => world.up({ ...rows, abandon: ["db"] }),
        next: { abandon: ["rows"] },
        seen: kept,
      },
    ],
    ["gets a name", { first: db, next: named({ db: { name: "rows" } }, "db:/d"), ...again }],
    [
      "gets a name to start anew",
      { first: db, next: named({ db: { name: "rows" } }, "db:/d"), ...again, remedy: { abandon: ["db"] }, seen: empty },
    ],
    ["loses its name", { first: named({ db: { name: "rows" } }, "db:/d"), next: { volumes: {} }, ...again }],
    ["becomes external", { first: db, next: named({ db: { name: "app_db", external: true } }, "db:/d"), seen: kept }],
    ["is swapped with another", { first: both, next: web("files:/d", "db:/m"), seen: crossed }],
    [
      "swaps names with another",
      { first: both, next: { volumes: { db: { name: "app_files" }, files: { name: "app_db" } } }, seen: crossed },
    ],
    [
      "becomes a bind mount",
      { first: db, next: bound, refused: /--rename db=.\/data/, remedy: { rename: ["db=./data"] }, seen: kept },
    ],
    ["becomes anonymous", { first: db, next: web("/d"), seen: kept }],
    ["is removed, and added again", { first: db, meanwhile: (world) => world.up(web()), seen: kept }],
    [
      "leaves with its service while another comes",
      { first: db, next: only("wiki", { image: "wiki:1", volumes: ["pages:/p"] }), seen: { "wiki/p": "empty" } },
    ],
  ])("%s", play);

  test("that is abandoned, and stays as it is, is said to keep its data", async () => {
    const world = await begin({ first: db });
    await world.up({ ...db, abandon: ["db"] });
    expect(world.seen()).toEqual(kept);
    expect(world.warnings).toContain("volume db: keeps its data");
  });

  test("that starts anew does not get the archive of its first day", async () => {
    const world = await begin({ first: { ...db, volume: ["db:from=db.tar"] } });
    await world.up({ ...named({ db: { name: "rows" } }, "db:/d"), abandon: ["db"] });
    expect(world.translation?.volumes?.filter(({ from }) => from !== undefined)).toEqual([]);
  });

  test("makes the record one that the last release refuses only once it is not where its name says", async () => {
    const world = await begin({ first: db });
    const version = () => (world.cluster.records.get("app") as ConfigMap).data?.["version"];
    expect(version()).toBe("1");
    await world.up({ ...rows, rename: ["db=rows"] });
    await world.up(rows);
    expect(version(), recordName).toBe("2");
  });
});

describe("a service", () => {
  const redis = { image: "redis:7" };
  const cache = only("web", redis);
  const withCache = (...volumes: readonly string[]) => only("web", { ...redis, volumes });
  const own = { "web/cache": "web/cache" };
  const pair = (a: ServiceText, b: ServiceText): Run => ({ services: { a, b } });
  const main = { volumes: ["/d"], command: ["main"] };
  const spare = { volumes: ["/d"], command: ["spare"] };
  /** The last release left the volumes of images to the node. */
  const writeAsNode = (world: World) => world.cluster.files.set("app claim data/anonymous/web/cache/rows", "web/cache");
  test.each<[string, Story]>([
    ["is renamed", { first: web("/d"), next: only("app", { volumes: ["/d"] }), seen: { "app/d": "web/d" } }],
    [
      "is renamed with its image's volume",
      { first: cache, next: only("app", redis), seen: { "app/cache": "web/cache" } },
    ],
    [
      "is renamed and edited",
      {
        first: web("/d"),
        next: only("app", main),
        refused: /--rename web=app/,
        remedy: { rename: ["web=app"] },
        seen: { "app/d": "web/d" },
      },
    ],
    [
      "is replaced by one of the same image",
      {
        first: web("/d"),
        next: only("app", main),
        refused: /--abandon web\b/,
        remedy: { abandon: ["web"] },
        seen: { "app/d": "empty" },
      },
    ],
    [
      "of the last release is renamed",
      {
        first: old(withCache("db:/d")),
        meanwhile: writeAsNode,
        next: only("app", { ...redis, volumes: ["db:/d"] }),
        refused: /--rename web=app/,
        remedy: { rename: ["web=app"] },
        seen: { "app/d": "web/d", "app/cache": "web/cache" },
      },
    ],
    [
      "is renamed, and its name used again",
      {
        first: cache,
        meanwhile: (world) => world.up(only("app", redis)),
        next: { services: { app: redis, web: redis } },
        seen: { "app/cache": "web/cache", "web/cache": "empty" },
      },
    ],
    [
      "swaps names with another image",
      { first: pair(main, redis), next: pair(redis, main), seen: { "b/d": "a/d", "a/cache": "b/cache" } },
    ],
    [
      "swaps names with the same image",
      {
        first: pair(main, spare),
        next: pair(spare, main),
        refused: /--rename a=b/,
        remedy: { rename: ["a=b", "b=a"] },
        seen: { "a/d": "b/d", "b/d": "a/d" },
      },
    ],
    [
      "swaps only its command",
      {
        first: pair(main, spare),
        next: pair(spare, main),
        refused: /--rename a=a/,
        remedy: { rename: ["a=a", "b=b"] },
        seen: { "a/d": "a/d", "b/d": "b/d" },
      },
    ],
    [
      "is not taken for one whose profile is off",
      { first: only("tool", main), next: { ...only("web", main), inactive: ["tool"] }, seen: empty },
    ],
    [
      "with only its image's volume is updated",
      { first: cache, next: only("web", { ...redis, command: ["other"] }), seen: own },
    ],
    [
      "that starts first is updated",
      { first: only("web", { ...redis, deploy: { update_config: { order: "start-first" } } }), next: cache, seen: own },
    ],
    [
      "gets replicas",
      {
        first: cache,
        next: only("web", { ...redis, scale: 2 }),
        refused: /several replicas/,
        remedy: cache,
        seen: own,
      },
    ],
    ["gets a named volume at its image's", { first: cache, next: withCache("db:/cache"), seen: own }],
    [
      "of the last release does",
      {
        first: old(withCache("db:/d")),
        meanwhile: writeAsNode,
        next: withCache("db:/d", "c:/cache"),
        seen: { ...kept, ...own },
      },
    ],
    ["gets a new directory there", { first: cache, next: withCache("./new:/cache"), seen: own }],
    [
      "gets a directory with files there",
      {
        first: cache,
        next: withCache("./data:/cache"),
        refused: /--rename web\/cache=.\/data/,
        remedy: { rename: ["web/cache=./data"] },
        seen: own,
      },
    ],
    ["loses the mount at its image's volume", { first: withCache("db:/cache"), next: cache, seen: own }],
    [
      "gets an image with another volume",
      {
        first: only("web", { image: "postgres:17" }),
        next: only("web", { image: "postgres:18" }),
        refused: /would not follow/,
        remedy: { rename: ["web/pg/data=web/pg"] },
        seen: { "web/pg": "web/pg/data" },
      },
    ],
    [
      "has its anonymous volumes renewed",
      {
        first: withCache("/d", "db:/n"),
        next: { renewAnonymous: true },
        seen: { ...empty, "web/cache": "empty", "web/n": "web/n" },
      },
    ],
  ])("%s", play);

  test("takes its settings along, or is refused", async () => {
    const world = await begin({ first: { ...web(), host: ["web:80=a.org"], check: ["web=/up"], node: ["web=attic"] } });
    const settings = () => JSON.stringify(world.translation?.objects.filter(({ kind }) => kind !== "ConfigMap"));
    await world.up(only("app", {}));
    for (const text of ['"a.org"', '"/up"', '"attic"']) expect(settings()).toContain(text);
    const other = only("site", { image: "wiki:1" });
    await expect(world.up(other)).rejects.toThrow("has --check, --host, --node, and may now be called site");
    await world.up({ ...other, rename: ["app=site"] });
    expect(world.translation?.urls).toEqual(["https://a.org"]);
  });

  test("stops before another starts on its directory", async () => {
    const world = await begin({ first: { services: { a: main, b: redis, c: { volumes: ["db:/d"] } } } });
    const workloads = () => world.translation?.objects.filter(isWorkload) ?? [];
    const running = workloads().map((workload) => ({ workload, pods: [], oldPods: [] }));
    await world.up({ services: { a: redis, b: main, c: { volumes: ["db:/d"] } } });
    expect(servicesHandingOverData(running, workloads()).map(({ workload }) => workload.metadata.name)).toEqual([
      "a",
      "b",
    ]);
  });
});
