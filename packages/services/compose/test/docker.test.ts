import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type ClusterState, openDocker } from "../src/deploy/data/import/docker-source.ts";
import type { ClusterFacts, Flags } from "../src/types.ts";
import { callerWith } from "./callers.ts";
import { after, convert, volume, warningsOf } from "./projects.ts";

const anonymous = "a".repeat(64);
const ofImage = "b".repeat(64);
const services = { web: { volumes: [volume("rows"), volume("media", "/media"), volume("", "/cache")] } };
const top = { volumes: { rows: { name: "shop_rows" }, media: { name: "films", external: true } } };
const Mounts = Object.entries({ shop_rows: "/data", [anonymous]: "/cache", [ofImage]: "/var/state" }).map(
  ([Name, Destination]) => ({ Name, Destination, Source: "/elsewhere" }),
);

const container = (State: string, project = "shop") => ({
  Id: "c1",
  Names: [`/${project}-web-1`],
  State,
  Labels: { "com.docker.compose.project": project, "com.docker.compose.service": "web" },
  Mounts,
});

interface Run {
  readonly flags?: Flags;
  readonly cluster?: ClusterFacts;
  readonly state?: ClusterState;
  readonly variables?: Readonly<Record<string, string>>;
}

/** A Docker with the volumes of the project. A test can change its `answers`. */
async function startDocker() {
  const user = callerWith();
  const directory = user.workingDirectory;
  const volumes = ["shop_rows", "films", anonymous, ofImage].map((Name) => {
    mkdirSync(join(directory, Name));
    return { Name, Driver: "local", Mountpoint: join(directory, Name), Options: {} };
  });
  const answers: Record<string, unknown> = {
    "/volumes": { Volumes: volumes },
    "/containers/json?all=1": [container("exited")],
    "/containers/c1/json": { State: { FinishedAt: "2020-01-01T00:00:00Z" } },
    "/info": {},
  };
  const server = createServer(({ method, url = "" }, response) => {
    const answer = method === "GET" ? answers[url] : undefined;
    response.writeHead(answer === undefined ? 500 : 200).end(JSON.stringify(answer ?? "broken"));
  });
  await once(server.listen(join(directory, "socket")), "listening");
  onTestFinished(() => void server.close());
  const host = `unix://${directory}/socket`;
  const up = async ({ flags = {}, cluster = { claims: [] }, state, variables = { DOCKER_HOST: host } }: Run = {}) => {
    const caller = { ...user, environment: { ...user.environment, ...variables } };
    const project = { config: { name: "shop", services, ...top }, directory: "/shop" };
    const source = await openDocker(caller, project, state ?? { importedMs: undefined, isRunning: false });
    const translation = convert(services, { top, flags, cluster, provided: source.provided });
    return { translation, imports: await source.importsFor(translation) };
  };
  return { directory, host, volumes, answers, events: user.events, up };
}

const empty = (...names: readonly string[]): Flags => ({ volume: names.map((name) => `${name}:content=empty`) });

test("with -V, Docker's anonymous volumes are left there", async () => {
  const { imports } = await (await startDocker()).up({ flags: { renewAnonymous: true } });
  expect(imports.map(({ volume: name }) => name)).toEqual(["rows", "media"]);
});

test("a stopped project's named, external, anonymous and image volumes are imported once", async () => {
  const { directory, up, events } = await startDocker();
  const { translation, imports } = await up();
  expect(Object.fromEntries(imports.map(({ subPath, source }) => [subPath, source]))).toEqual({
    "volumes/rows": join(directory, "shop_rows"),
    "named/films": join(directory, "films"),
    "unnamed/web%2Fcache": join(directory, anonymous),
    "anonymous/web/var%2Fstate": join(directory, ofImage),
  });
  expect((await up({ cluster: after(translation) })).imports).toEqual([]);
  expect(events).toEqual([]);
});

test.each(["shop", "other"])(
  "a running container of %s on the volumes is refused, unless they start empty",
  async (name) => {
    const { answers, up } = await startDocker();
    answers["/containers/json?all=1"] = [container("paused", name)];
    await expect(up()).rejects.toThrow(`docker stop ${name}-web-1`);
    expect((await up({ flags: empty("rows", "media", "web/cache", "web:image") })).imports).toEqual([]);
  },
);

test("a volume that cannot be copied from its directory is refused, with the way to bring it", async () => {
  const { answers, volumes, up } = await startDocker();
  const [rows, ...others] = volumes;
  for (const change of [{ Mountpoint: "/nowhere" }, { Options: { type: "nfs" } }, { Driver: "rclone" }]) {
    answers["/volumes"] = { Volumes: [{ ...rows, ...change }, ...others] };
    await expect(up()).rejects.toThrow("--volume rows:from=shop_rows.tar");
  }
  const { translation, imports } = await up({ flags: { volume: ["rows:from=shop_rows.tar"] } });
  expect(imports.map((one) => one.volume)).not.toContain("rows");
  expect(translation.volumes?.[0]).toMatchObject({ volume: "rows", from: "/shop/shop_rows.tar" });
  const again = await up({ cluster: after(translation), flags: { volume: ["rows:from=shop_rows.tar"] } });
  expect(warningsOf(again.translation)).toContain("shop_rows.tar is not imported");
  answers["/info"] = { SecurityOptions: ["name=rootless"] };
  await expect(up()).rejects.toThrow("other owners");
});

test("a Docker that fails is refused only while a new volume could be there", async () => {
  const { answers, up } = await startDocker();
  const cluster = after((await up()).translation);
  answers["/volumes"] = undefined;
  await expect(up({ flags: empty("media") })).rejects.toThrow(/Docker may have data for rows.*status 500/);
  expect((await up({ cluster })).imports).toEqual([]);
});

test("a Docker that is named and absent gets a warning", async () => {
  const { host, up, events } = await startDocker();
  expect((await up({ flags: empty("media"), variables: { DOCKER_HOST: `${host}-absent` } })).imports).toEqual([]);
  expect(events).toMatchObject([{ type: "warning", text: expect.stringContaining("cannot be asked") }]);
});

test("the current context names the Docker", async () => {
  const { directory, host, up } = await startDocker();
  const folder = join(directory, "contexts/meta", createHash("sha256").update("attic").digest("hex"));
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, "meta.json"), JSON.stringify({ Endpoints: { docker: { Host: host } } }));
  writeFileSync(join(directory, "config.json"), '{"currentContext": "attic"}');
  expect((await up({ variables: {} })).imports).toHaveLength(4);
});

test("a Docker on another machine is asked through the docker command, and its paths are not taken for ours", async () => {
  const { directory, up } = await startDocker();
  const run = { flags: empty("media"), variables: { DOCKER_HOST: "ssh://attic.invalid" } };
  await expect(up(run)).rejects.toThrow("needs the program docker");
  const relay = `process.stdin.pipe(require("net").connect("${directory}/socket")).pipe(process.stdout)`;
  writeFileSync(join(directory, "docker"), `#!${process.execPath}\n${relay}`, { mode: 0o755 });
  await expect(up(run)).rejects.toThrow("Docker is on another machine");
});

test("data that Docker has used since the import is refused while the app is down, and named while it runs", async () => {
  const { answers, up, events } = await startDocker();
  const cluster = after((await up()).translation);
  const state = { importedMs: Date.parse("2200-01-01"), isRunning: false };
  await up({ cluster, state });
  answers["/containers/c1/json"] = { State: { FinishedAt: "2200-01-02T00:00:00Z" } };
  await expect(up({ cluster, state })).rejects.toThrow(/Docker has used rows.*down --purge/);
  await up({ cluster, state, flags: empty("rows", "web/cache", "web:image") });
  expect(events).toEqual([]);
  await up({ cluster, state: { ...state, isRunning: true } });
  expect(events).toMatchObject([{ type: "warning" }]);
  answers["/containers/json?all=1"] = [];
  await expect(up({ cluster, state: { ...state, importedMs: 0 } })).rejects.toThrow("Docker has used rows, media");
});

test("after the cluster's data is deleted, Docker's is imported again only if Docker has used it since", async () => {
  const { answers, up } = await startDocker();
  const deployed = { volumes: ["rows"], timeMs: Date.parse("2200-01-01") };
  const state = { importedMs: undefined, isRunning: false, deployed };
  await expect(up({ state })).rejects.toThrow("Docker has an old copy of rows");
  answers["/containers/c1/json"] = { State: { FinishedAt: "2200-01-02T00:00:00Z" } };
  expect((await up({ state })).imports).toHaveLength(4);
});
