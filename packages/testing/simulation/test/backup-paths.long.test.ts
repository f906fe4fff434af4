import { spawnSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { readBackupState } from "@revoada/backup";
import { privateCatalog } from "@revoada/fabric/objects";
import { dayMs } from "@revoada/utils";
import { projectLeaseRef, refOf, valueOf } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { BackupWorld } from "../src/backups/world.ts";

const hasGnuTar = String(spawnSync("tar", ["--version"]).stdout).includes("GNU");
const read = (...parts: string[]): string => readFileSync(join(...parts), "utf8");

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

async function put({ host }: BackupWorld, ...objects: readonly object[]): Promise<void> {
  const all = objects as readonly KubernetesObject[];
  await host.objects.write({ writes: all.map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })) });
}

const named = (kind: string, name: string) => ({ apiVersion: "v1", kind, metadata: { name, uid: name } });

function writer(namespace: string, ...sources: readonly (string | object)[]): object {
  const volumes = sources.map((one, at) => ({
    name: `v${at}`,
    ...(typeof one === "string" ? { hostPath: { path: one } } : one),
  }));
  const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
  const spec = { nodeName: "a", volumes, containers: [{ name: "main", image: "web", volumeMounts }] };
  const metadata = { namespace, name: "web", uid: `${namespace}-web` };
  return { apiVersion: "v1", kind: "Pod", metadata, spec, status: { phase: "Running" } };
}

async function open(styles = {}): Promise<BackupWorld> {
  const world = await BackupWorld.open(styles);
  await put(world, { ...named("Node", "a"), spec: { providerID: "revoada://a" } }, named("Namespace", "app"));
  return world;
}

/** True if the repository has these bytes anywhere. */
function holds({ repository }: BackupWorld, text: string): boolean {
  return readdirSync(join(repository, "data")).some((name) => read(repository, "data", name).includes(text));
}

describe.skipIf(!hasGnuTar)("backups of paths", () => {
  test("a directory and a file come back with their namespace only on request, and the former ones stay", async () => {
    await using world = await open();
    const config = dirname(write(join(world.directory, "srv/config/notes"), "first"));
    const file = write(join(world.directory, "srv/acme.json"), "first");
    write(join(world.directory, "srv/neighbour"), "of-nobody");
    write(join(config, "ca[che]/thumbnail"), "first-thumbnail");
    await put(world, writer("app", config, file));
    await world.backups.configure({ exclude: [join(config, "ca[che]")] });
    const { state, volumes } = await world.backups.create();
    expect([state, ...volumes.map(({ name }) => name)]).toEqual(["whole", `a:${file}`, `a:${config}`]);
    expect([holds(world, "of-nobody"), holds(world, "first-thumbnail")]).toEqual([false, false]);
    expect((await world.backups.verify({ id: "latest" })).volumes).toHaveLength(2);

    for (const path of [join(config, "notes"), join(config, "ca[che]/thumbnail"), file]) write(path, "second");
    const order = { id: "latest", namespace: "app" };
    await expect(world.backups.restore(order)).rejects.toThrow(`${config} on a`);
    await world.backups.restore({ ...order, replace: true, dryRun: true });
    expect([read(config, "notes"), read(file)], "lost write").toEqual(["second", "second"]);
    const { notes } = await world.backups.restore({ ...order, replace: true });
    expect([read(config, "notes"), read(file), read(config, "ca[che]/thumbnail")]).toEqual([
      "first",
      "first",
      "second",
    ]);
    const [formerConfig = "", formerFile = ""] = notes.flatMap(
      (note) => /^the former files .* in (.*)/.exec(note)?.[1] ?? [],
    );
    expect([read(formerConfig, "notes"), read(formerFile)], "lost write").toEqual(["second", "second"]);
    expect(readdirSync(dirname(config)).filter((name) => name.startsWith("."))).toEqual([]);
  });

  test.for(["an interrupt", "a takeover"])(
    "%s just after the paths are back leaves no half restore unsaid",
    async (end) => {
      await using world = await open();
      const notes = write(join(world.directory, "config/notes"), "first");
      const ref = { kind: "ConfigMap", namespace: "app", name: "revoada-compose" };
      const record = (version: string) => ({
        apiVersion: "v1",
        kind: ref.kind,
        metadata: { namespace: "app", name: ref.name },
        data: { version },
      });
      await put(world, writer("app", dirname(notes)), record("1"));
      await world.backups.create();
      await put(world, record("2"));
      write(notes, "second");
      const { objects } = world.host;
      const interrupt = new AbortController();
      const list: typeof objects.list = async (...call) => {
        if (read(notes) === "first" && end === "an interrupt") interrupt.abort(new Error("interrupted"));
        else if (read(notes) === "first")
          await objects.write({ writes: [{ type: "delete", ref: projectLeaseRef("app") }] });
        return objects.list(...call);
      };
      const watched = new Proxy(objects, {
        get: (target, key) => (key === "list" ? list : Reflect.get(target, key).bind(target)),
      });
      await world.restart({ objects: watched });
      const order = { id: "latest", namespace: "app", replace: true };
      const outcome = await world.backups.restore(order, { signal: interrupt.signal }).then(() => "", String);
      if (end === "a takeover") expect(outcome).toMatch(/has taken over.*repeat the command with --replace/);
      else await expect.poll(async () => (await objects.get(ref))?.value).toMatchObject({ data: { version: "1" } });
    },
  );

  test("a path that another namespace writes to comes back only by its name, and then restarts all its pods", async () => {
    await using world = await open();
    const media = dirname(write(join(world.directory, "media/film"), "first"));
    await put(world, writer("app", media), writer("other", media));
    await world.backups.create();
    write(join(media, "film"), "second");
    const { notes } = await world.backups.restore({ id: "latest", namespace: "app", replace: true });
    expect(notes.join()).toContain("namespace other writes there too");
    expect(read(media, "film"), "lost write").toBe("second");
    await expect(world.backups.restore({ id: "latest", claim: media })).rejects.toThrow("confirm with --replace");
    await world.backups.restore({ id: "latest", claim: `${media}/`, replace: true });
    expect(read(media, "film")).toBe("first");
    const pod = await world.host.objects.get({ kind: "Pod", namespace: "other", name: "web" });
    expect(objectOf<Pod>(pod!).metadata.deletionTimestamp).toBeDefined();
  });

  test("the restore of a cluster brings back all paths but the skipped ones", async () => {
    await using world = await open();
    const [notes = "", film = ""] = ["config/notes", "media/film"].map((path) =>
      write(join(world.directory, path), "first"),
    );
    await put(world, writer("app", dirname(notes)), writer("other", dirname(film)));
    await world.backups.create();
    for (const path of [notes, film]) write(path, "second");
    await world.restart({ keys: { ...world.host.keys, importKeys: async () => undefined } });
    await expect(world.backups.restore({ id: "latest" })).rejects.toThrow(`${dirname(film)} on a`);
    await world.backups.restore({ id: "latest", replace: true, skip: [`a:${dirname(film)}`] });
    expect([read(notes), read(film)]).toEqual(["first", "second"]);
  });

  test("a mount point gets its files once no pod uses it, and keeps the former ones inside", async ({ skip }) => {
    await using world = await open();
    const disk = join(world.directory, "disk");
    mkdirSync(disk);
    skip(spawnSync("mount", ["-t", "tmpfs", "disk", disk]).status !== 0, "needs the right to mount");
    using _ = { [Symbol.dispose]: () => void spawnSync("umount", [disk]) };
    write(join(disk, "notes"), "first");
    await put(world, writer("app", disk));
    await world.backups.create();
    write(join(disk, "notes"), "second");
    const order = { id: "latest", claim: disk, replace: true };
    await expect(world.backups.restore(order)).rejects.toThrow("it is a mount point, and the pod app/web uses it");
    await put(world, { ...writer("app", disk), status: { phase: "Succeeded" } });
    await world.backups.restore(order);
    const [former = "", ...others] = readdirSync(disk).toSorted();
    expect([others, read(disk, "notes"), read(disk, former, "notes")]).toEqual([["notes"], "first", "second"]);
  });

  test("a path that has vanished is a gap, and needs no consent; one that has become a link is not written", async () => {
    await using world = await open();
    const config = dirname(write(join(world.directory, "config/notes"), "first"));
    await put(world, writer("app", config, join(world.directory, "never-made")));
    await world.backups.create();
    rmSync(config, { recursive: true });
    world.clock.jumpWall(1);
    await expect(world.backups.create()).rejects.toThrow(/lacks path [^;]*config: it no longer exists[^;]*$/);
    const elsewhere = dirname(write(join(world.directory, "elsewhere/secret"), "kept"));
    symlinkSync(elsewhere, config);
    await expect(world.backups.restore({ id: "latest", claim: config, replace: true })).rejects.toThrow("it leads to");
    expect(readdirSync(elsewhere)).toEqual(["secret"]);
    rmSync(config);
    await world.backups.restore({ id: "latest", claim: config });
    expect(read(config, "notes")).toBe("first");
  });

  test("neither the node's data nor the repository is copied, also not through a link or as part of a parent", async () => {
    await using world = await open();
    write(join(world.host.directory, "node.key"), "key-of-the-node");
    write(join(world.repository, "marker"), "file-of-the-repository");
    write(join(world.directory, "notes"), "notes-of-the-app");
    const link = join(world.directory, "link");
    symlinkSync(world.host.directory, link);
    await put(world, writer("app", world.directory, link, world.repository, "/proc", "/run/app", "/dev/sda"));
    const { state, volumes } = await world.backups.create();
    expect([state, ...volumes.map(({ name }) => name)]).toEqual(["whole", `a:${world.directory}`]);
    const texts = ["notes-of-the-app", "key-of-the-node", "file-of-the-repository"];
    expect(texts.map((text) => holds(world, text))).toEqual([true, false, false]);
    const order = { id: "latest", claim: world.directory, replace: true };
    await expect(world.backups.restore(order)).rejects.toThrow("the node's own data or the repository");
  });

  test("a large path and a share keep backups partial until somebody chooses, which no repetition replaces", async () => {
    await using world = await open({ "app/db": "plain" });
    await world.backups.create();
    const film = write(join(world.directory, "media/film"), "");
    truncateSync(film, 10_000_000_001);
    await put(world, writer("app", dirname(film), { nfs: { server: "nas", path: "/photos" } }));
    world.clock.jumpWall(1);
    await expect(world.backups.create()).rejects.toThrow(/more than 10 GB.*--include.*--exclude nas:\/photos/);
    const { problem, nextMs = 0 } = await world.backups.status();
    expect(problem).toMatch(/^the last backup is partial: /);
    expect(new Date(nextMs).toISOString()).toContain("T03:30:00");
    const [, partial] = await world.backups.list();
    expect(partial?.state).toBe("partial");
    const order = { id: "latest", replace: true, dryRun: true };
    expect((await world.backups.restore(order)).id).toBe(partial?.id);

    await expect(world.backups.configure({ exclude: ["nas:/fotos"] })).rejects.toThrow("nas:/photos");
    await world.backups.configure({ exclude: ["nas:/photos"], include: [dirname(film)] });
    world.clock.jumpWall(1);
    expect(await world.backups.create()).toMatchObject({ state: "whole", volumes: { length: 2 } });
    expect((await world.backups.status()).problem).toBeUndefined();
  });

  test("a path that has outgrown the limit still comes from the last backup that has it", async () => {
    await using world = await open();
    const film = write(join(world.directory, "media/film"), "small");
    await put(world, writer("app", dirname(film)));
    const { id } = await world.backups.create();
    truncateSync(film, 10_000_000_001);
    world.clock.jumpWall(1);
    await expect(world.backups.create()).rejects.toThrow("more than 10 GB");
    const order = { id: "latest", replace: true, dryRun: true };
    expect((await world.backups.restore({ ...order, claim: dirname(film) })).id).toBe(id);
    for (const scope of [{}, { namespace: "app" }])
      expect((await world.backups.restore({ ...order, ...scope })).notes).toContainEqual(
        expect.stringContaining(`revoada backup restore ${id} --path a:${dirname(film)}`),
      );
  });

  test("a backup of an earlier release is listed as whole only if it lacks no path that is written and wanted", async () => {
    await using world = await open();
    const config = dirname(write(join(world.directory, "config/notes"), "first"));
    await world.backups.create();
    for (const name of readdirSync(join(world.repository, "snapshots"))) {
      const tags = read(world.repository, "snapshots", name);
      if (!tags.includes("manifest.json")) continue;
      write(join(world.repository, "snapshots", name), tags.replace(',"covers=paths"', ""));
      const omitted = [`volume v0 of Pod app/web: the hostPath ${config}/; back it up on its node`];
      const manifest = { ...JSON.parse(read(world.repository, "data", name)), paths: undefined, omitted };
      write(join(world.repository, "data", name), JSON.stringify(manifest));
    }
    const state = async () => (await world.backups.list())[0]?.state;
    expect(await state()).toBe("whole");
    await put(world, writer("app", config));
    expect(await state()).toBe("partial");
    expect((await world.backups.status()).success).toBeUndefined();
    await world.backups.restore({ id: "latest", replace: true, dryRun: true });
    await world.backups.configure({ exclude: [config] });
    expect(await state()).toBe("whole");
    expect((await world.backups.status()).success).toBeDefined();
  });

  test("a path that cannot be read leaves the claim of its pod in the backup", async () => {
    await using world = await open({ "app/db": "plain" });
    const config = dirname(write(join(world.directory, "config/notes"), "first"));
    await put(world, writer("app", config, { persistentVolumeClaim: { claimName: "db" } }));
    const volumes = world.host.volumes!;
    const pack: typeof volumes.pack = (path, ...rest) =>
      volumes.pack(existsSync(join(path, "notes")) ? join(path, "unreadable") : path, ...rest);
    await world.restart({ volumes: { ...volumes, pack } });
    await expect(world.backups.create()).rejects.toThrow(`lacks path a:${config}`);
    expect(await world.backups.list()).toMatchObject([{ state: "partial", newestOf: ["app/db"] }]);
  });

  test("a path that changes during its copy is stored as unsound, and is restored only on request", async () => {
    await using world = await open();
    const log = write(join(world.directory, "logs/today"), "one");
    await put(world, writer("app", dirname(log)));
    const volumes = world.host.volumes!;
    const pack: typeof volumes.pack = (...call) => {
      write(log, "one, two");
      return volumes.pack(...call);
    };
    await world.restart({ volumes: { ...volumes, pack } });
    expect((await world.backups.create()).notes.join()).toContain("was not frozen");
    const order = { id: "latest", claim: dirname(log), replace: true };
    await expect(world.backups.restore(order)).rejects.toThrow("--allow-unsound");
    await world.backups.restore({ ...order, allowUnsound: true });
  });

  test("a directory that is left out of a claim is in no backup, and keeps its files through a restore", async () => {
    await using world = await open({ "app/db": "plain" });
    const { path } = world.programs.get("app/db")!;
    write(join(path, "media/films/one"), "a-large-film");
    symlinkSync(world.repository, join(path, "media/link"));
    await world.backups.configure({ exclude: ["app/db/media"] });
    expect((await world.backups.create()).state).toBe("whole");
    expect(holds(world, "a-large-film")).toBe(false);
    const restored = await world.restore("latest", "app/db");
    expect(read(restored, "media/films/one")).toBe("a-large-film");
    expect(readdirSync(join(restored, "media"), { withFileTypes: true }).map((one) => one.isSymbolicLink())).toEqual([
      false,
      true,
    ]);
  });

  test("the same holds if the present files are in a pool, and no link in it is followed", async () => {
    await using world = await open({ "app/db": "plain" });
    const program = world.programs.get("app/db")!;
    write(join(program.path, "media/film"), "a-large-film");
    await world.backups.configure({ exclude: ["app/db/media", "app/db/link/keys"] });
    await world.backups.create();
    symlinkSync(world.repository, join(program.path, "link"));
    const snapshot = async () => ({ path: program.path, [Symbol.asyncDispose]: async () => undefined });
    const host = { ...world.host, volumes: { ...world.host.volumes!, snapshot } };
    // @boundaries-ignore The package does not export it.
    const { packLeftOut } = await import(
      new URL("../../../services/backup/src/volume-left-out.ts", import.meta.url).href
    );
    const { signal } = new AbortController();
    const chunks = await Array.fromAsync(
      host.volumes.pack(dirname(write(join(world.directory, "old/head"), "old")), signal, {
        mayChange: false,
        into: undefined,
      }),
    );
    const emit = async (chunk: Uint8Array) => void chunks.push(chunk);
    program.isFrozen = true;
    await packLeftOut(host, { from: "", without: ["media", "link/keys", "absent"] }, { signal, emit });
    const target = join(world.directory, "target");
    mkdirSync(target);
    await host.volumes.unpack(chunks, target, signal);
    expect(readdirSync(target, { recursive: true, encoding: "utf8" }).toSorted()).toEqual([
      "head",
      "media",
      "media/film",
    ]);
  });

  test("a repository of an earlier release is backed up to and verified from the upgrade on, unless that is turned off", async () => {
    await using world = await open({ "app/db": "plain" });
    const {
      schedule: _schedule,
      verify: _verify,
      hasDefaults: _mark,
      ...settings
    } = (await readBackupState(world.host.catalog)).settings!;
    const value = Buffer.from(JSON.stringify({ settings }));
    await privateCatalog(world.host.catalog, "backup").txn({
      compare: [],
      then: [{ type: "put", key: Buffer.from("state"), value }],
      else: [],
    });
    world.clock.jumpWall(100 * dayMs);
    const status = world.backups.follow();
    await expect.poll(status).toMatchObject({ settings: { schedule: "30 3 * * *" }, problem: undefined });
    expect(await world.backups.list()).toEqual([]);
    world.clock.jumpWall(7 * dayMs);
    const passing = () => world.clock.advanceAsync(1_000).then(status);
    await expect.poll(passing, { interval: 20 }).toMatchObject({ success: {}, verification: {}, running: undefined });
    await world.backups.configure({ schedule: "off", verifySchedule: "off" });
    expect(await world.backups.configure({ keep: { last: 2 } })).toMatchObject({
      nextMs: undefined,
      nextVerificationMs: undefined,
    });
  });
});
