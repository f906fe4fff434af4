import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PodRuntimeError } from "@revoada/fabric";
import { dayMs } from "@revoada/utils";
import { describe, expect, test } from "vitest";
import { stateIn } from "../src/backups/program.ts";
import { runBackupSeed } from "../src/backups/run.ts";
import { BackupWorld } from "../src/backups/world.ts";

const hasGnuTar = String(spawnSync("tar", ["--version"]).stdout).includes("GNU");
const onlyLast = { last: 1, daily: 0, weekly: 0 };

/** Rewrites the stored files that contain a text. */
function rewrite({ repository }: BackupWorld, folder: string, text: string | RegExp, replacement: string): void {
  for (const name of readdirSync(join(repository, folder))) {
    const path = join(repository, folder, name);
    writeFileSync(path, readFileSync(path, "latin1").replaceAll(text, replacement), "latin1");
  }
}

/** Lets virtual seconds pass while programs run in real ones. */
function eventually<T>({ clock }: BackupWorld, read: () => T) {
  return expect.poll(() => clock.advanceAsync(1_000).then(read), { interval: 10 });
}

describe.skipIf(!hasGnuTar)("backups", () => {
  test("under random faults, every backup restores and no volume loses its newest copy", async () => {
    const { violation, totals } = await runBackupSeed({ seed: 5, steps: 16 });
    expect(violation).toBeUndefined();
    expect(["whole", "partial", "full", "interrupted", "restores"].filter((event) => totals[event] === 0)).toEqual([]);
  });

  test("the last copy in a partial backup of an earlier release stays, and is that claim's latest", async () => {
    await using world = await BackupWorld.open({ "n/db": "plain", "n/old": "plain" });
    const db = world.programs.get("n/db")!;
    await world.backups.configure({ keep: onlyLast });
    world.programs.get("n/old")!.lose();
    await expect(world.backups.create()).rejects.toThrow("partial");
    rewrite(world, "snapshots", /,"cop(y|ies)=[^"]*"/g, "");
    db.lose();
    world.clock.jumpWall(1);
    await expect(world.backups.create()).rejects.toThrow("partial");
    const [first] = await world.backups.list();
    await expect(world.backups.delete({ ids: [first!.id] })).rejects.toThrow("newest copy of n/db");
    expect(stateIn(await world.restore("latest", "n/db"))).toBe(db.state);
  });

  test("a copy that an earlier release made after a hook is called unsound", async () => {
    await using world = await BackupWorld.open({ "n/db": "hooked" });
    await world.backups.create();
    rewrite(world, "snapshots", /,"cop(y|ies)=[^"]*"/g, "");
    rewrite(world, "data", "frozen for 0.0 s after a hook", "after a hook");
    expect(await world.backups.list()).toMatchObject([{ unsound: ["n/db"] }]);
    expect((await world.backups.verify({ id: "latest" })).notes.join()).toContain("n/db was not frozen");
    expect(readdirSync(await world.restore("latest", "n/db"))).toContain(".revoada-unsound");
  });

  test("the empty mount point of a failed disk does not displace the last copy with files", async () => {
    await using world = await BackupWorld.open({ "n/db": "plain" });
    const db = world.programs.get("n/db")!;
    await world.backups.configure({ keep: onlyLast });
    const { id } = await world.backups.create();
    db.lose();
    mkdirSync(db.path);
    world.clock.jumpWall(1);
    expect((await world.backups.create()).notes).toEqual(["the copy of n/db has no files"]);
    expect(stateIn(await world.restore(id, "n/db"))).toBe(db.state);
  });

  test("a volume that is too large for the repository does not end the backups of others", async () => {
    await using world = await BackupWorld.open({ "a/large": "plain", "b/db": "plain" });
    writeFileSync(join(world.repository, "capacity"), "500000\n");
    writeFileSync(join(world.programs.get("a/large")!.path, "film"), Buffer.alloc(600_000, 1));
    await expect(world.backups.create()).rejects.toThrow("lacks volume a/large: the repository is full");
    expect(await world.backups.list()).toMatchObject([{ state: "partial", newestOf: ["b/db"] }]);
  });

  test("slow hooks use up the time of their own namespace only, and its volumes take turns", async () => {
    await using world = await BackupWorld.open({
      "a/one": "hooked",
      "a/two": "hooked",
      "b/db": "hooked",
      "c/db": "plain",
    });
    await world.backups.configure({ maxFreezeMs: 1_000 });
    world.onHook = async (claim) => {
      await Promise.resolve();
      if (claim.startsWith("a/")) world.clock.advance(600);
    };
    await expect(world.backups.create()).rejects.toThrow(/lacks volume a\/two: the hooks of its namespace[^:]*$/);
    expect([...world.packed.keys()][0]?.claim).toBe("c/db");
    await expect(world.backups.create()).rejects.toThrow(/lacks volume a\/one:/);
  });

  test("a backup from a clock that was ahead does not pass for the latest", async () => {
    await using world = await BackupWorld.open({ "n/db": "plain" });
    world.clock.jumpWall(30 * dayMs);
    await world.backups.create();
    world.clock.jumpWall(-29 * dayMs);
    await world.backups.create();
    const [newest] = await world.backups.list();
    const report = await world.backups.restore({ id: "latest", claim: "n/db", replace: true });
    expect(report).toMatchObject({ id: newest?.id });
  });

  test("a scheduled backup outlives a refused restore, and after a cancellation waits for its next time", async () => {
    await using world = await BackupWorld.open({ "n/db": "hooked" });
    const released = Promise.withResolvers<void>();
    const hooks: string[] = [];
    world.onHook = (_, which) => {
      hooks.push(which);
      return released.promise;
    };
    const { nextMs = 0 } = await world.backups.configure({ schedule: "@daily" });
    world.clock.jumpWall(dayMs);
    const status = world.backups.follow();
    await expect.poll(() => hooks).toEqual(["before"]);
    await expect(world.restore("misspelt", "n/db")).rejects.toThrow("no backup misspelt");
    expect(await world.backups.cancel()).toEqual({ cancelled: "backup on a" });
    await expect.poll(() => hooks).toEqual(["before", "after"]);
    released.resolve();
    await expect.poll(status).toMatchObject({ running: undefined, problem: undefined, nextMs: nextMs + dayMs });
    expect(await world.backups.cancel()).toEqual({});
  });

  test.for([
    ["an archive that tar refuses", "./tail", "./tale", "does not restore on a"],
    ["a snapshot that the catalog refuses", "Running", "Rubbish", "is damaged"],
  ] as const)(
    "%s fails the scheduled verification, which holds retention until one passes",
    async ([, text, damage, message]) => {
      await using world = await BackupWorld.open({ "n/db": "plain" });
      await world.backups.create();
      await world.provision("n/later", "plain");
      rewrite(world, "data", text, damage);
      await world.backups.configure({ schedule: "off", verifySchedule: "@daily" });
      world.clock.jumpWall(dayMs);
      const status = world.backups.follow();
      await expect.poll(() => status()?.problem).toContain(message);
      await expect.poll(() => status()?.running).toBeUndefined();
      await world.backups.configure({ keep: onlyLast });
      await world.backups.create();
      expect(await world.backups.list()).toHaveLength(2);
      await world.backups.verify({ id: "latest" });
      await expect.poll(() => status()?.problem).toBeUndefined();
      expect(readdirSync(world.host.volumes!.directory)).toEqual(["volume-1", "volume-2"]);
      expect(await world.host.objects.get({ kind: "Pod", namespace: "n", name: "later" })).toBeDefined();
    },
  );

  test("a repository that is gone is a problem before any backup is due, until it is back", async () => {
    await using world = await BackupWorld.open({});
    const status = world.backups.follow();
    renameSync(world.repository, `${world.repository}.away`);
    await eventually(world, () => status()?.problem).toContain("the next backup will fail");
    renameSync(`${world.repository}.away`, world.repository);
    await eventually(world, () => status()?.problem).toBeUndefined();
  });

  const noFreezer = () => Promise.reject(new PodRuntimeError("RUNTIME_UNSUPPORTED", "no cgroup v2"));
  test.for<[string, (world: BackupWorld) => unknown]>([
    ["is not installed", (world) => world.restart({ restic: join(world.directory, "restic") })],
    ["the password does not open", ({ repository }) => writeFileSync(join(repository, "keys/key"), "other\n")],
    ["cannot be written", ({ repository }) => rmSync(join(repository, "data"), { recursive: true })],
    ["the directory of n/db is missing", ({ programs }) => programs.get("n/db")!.lose()],
    [
      "no cgroup v2; back up a dump",
      (world) => world.restart({ volumes: { ...world.host.volumes!, checkFreezer: noFreezer } }),
    ],
  ])('the status finds the obstacle "%s"', async ([message, cause]) => {
    await using world = await BackupWorld.open({ "n/db": "plain" });
    await cause(world);
    expect((await world.backups.status()).problem).toContain(message);
  });
});
