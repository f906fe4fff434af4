import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { leastResizeBytes } from "../src/core/pool-size.ts";
import type { Offer } from "../src/node/transfer.ts";
import { backings, canRun, copy, machine, primaryOf, shell, signal } from "./real-pools.ts";
import { command, streamOf, streamUuid } from "./send-stream.ts";
import { snapshot } from "./situations.ts";

describe.skipIf(!canRun).each(backings)("pools in %s", { timeout: 180_000 }, (backing) => {
  test("carry owners, links and attributes from a directory to a standby, and changes back after a failover", async () => {
    const { folder, pools, pool: a } = await machine(backing);
    const { pool: b } = await machine(backing);
    const directory = join(folder, "seed");
    mkdirSync(directory, { mode: 0o750 });
    shell(
      directory,
      "seq 99999 >file; chown 12:34 . file; ln file hard; ln -s /etc soft; setfattr -n user.a -v b file",
    );
    const listing = "find . -printf '%p %U:%G %m %l\\n' | sort; stat -c %h file; getfattr -d file; md5sum file";
    await a.createLive(1, { directory }, signal);
    await a.snapshot(1, snapshot(1));
    await copy(a, b, snapshot(1));
    await b.createLive(2, { snapshot: snapshot(1) }, signal);
    expect(shell(b.pathOf(2), listing)).toBe(shell(directory, listing));
    expect(await b.hasChanged(2, snapshot(1))).toBe(false);

    shell(b.pathOf(2), "cp --reflink file clone");
    await b.snapshot(2, snapshot(2, 2));
    await a.setAside(1);
    await copy(b, a, snapshot(2, 2), snapshot(1));
    await a.createLive(3, { snapshot: snapshot(2, 2) }, signal);
    shell(a.pathOf(3), "cmp clone ../set-aside-1/file");
    await pools.remove("volume");
    expect(await pools.ids()).toEqual([]);
  });

  test("notice an unsynced write and a nested subvolume, and are not formatted again", async () => {
    const { pools, pool } = await machine(backing);
    const live = pool.pathOf(1);
    await pool.createLive(1, {}, signal);
    shell(live, "seq 99999 >file");
    await pool.snapshot(1, snapshot(1));
    shell(live, "cat file; ls");
    expect(await pool.hasChanged(1, snapshot(1))).toBe(false);
    writeFileSync(join(live, "file"), "x", { flag: "r+" });
    expect(await pool.hasChanged(1, snapshot(1))).toBe(true);
    shell(live, "btrfs subvolume create nested");
    await expect(pool.snapshot(1, snapshot(2))).rejects.toThrow("would leave out");
    await pools.create("volume").catch(() => undefined);
    expect(await (await pools.open("volume"))?.read()).toMatchObject({ live: 1 });
    expect(await pools.refusal(2 ** 47)).toContain("lacks room for a pool");
  });
});

describe.skipIf(!canRun).each(backings)("a crafted stream to a pool in %s", { timeout: 180_000 }, (backing) => {
  test("neither reads nor writes outside the copies of its volume", async () => {
    const { folder, make, pool } = await machine(backing);
    const other = await make("other");
    const secret = "s".repeat(8_192);
    for (const one of [pool, other]) await one.createLive(1, {}, signal);
    const targets = [folder, pool.pathOf(1), other.pathOf(1)].map((path) => join(path, "secret"));
    for (const target of targets) writeFileSync(target, secret);
    const name = snapshot(1);
    const receive = async (...steps: readonly Buffer[]) => {
      await pool.prune([]);
      await pool.receive(name, streamOf(name, ...steps), signal);
    };
    const file = (path: string) => command("mkfile", { path, inode: 300 });
    const write = (path: string) => command("write", { path, offset: 0, data: "w".repeat(8_192) });
    const link = (path: string, target: string) => command("symlink", { path, inode: 301, link: target });
    const clone = (clonePath: string, cloneUuid = streamUuid) =>
      command("clone", {
        path: "loot",
        offset: 0,
        cloneLength: 4_096,
        cloneUuid,
        cloneTransid: 1,
        clonePath,
        cloneOffset: 0,
      });
    await receive(file("own"), link("link", "own"), write("link"), file("loot"), clone("own"));

    const paths = [
      "../../live-1/secret",
      "../../../other/live-1/secret",
      ...targets.map((one) => `../../../../../../..${one}`),
    ];
    for (const path of paths) {
      await expect(receive(write(path))).rejects.toThrow("No such file");
      await expect(receive(link("link", path), write("link"))).rejects.toThrow("No such file");
      await expect(receive(file("loot"), clone(path))).rejects.toThrow("No such file");
    }
    const uuid = /\tUUID:\s+(\S+)/.exec(shell(other.pathOf(1), "btrfs subvolume show ."))?.[1] ?? "";
    // Some versions skip such a clone without failing.
    await receive(file("loot"), clone("secret", Buffer.from(uuid.replaceAll("-", ""), "hex"))).catch(() => undefined);
    const copies = join(dirname(pool.pathOf(1)), "copies");
    expect(readFileSync(join(copies, name, "loot"), "utf8")).toBe("");
    const nullDevice = command("mknod", { path: "device", inode: 302, mode: 0o20666, device: 0x103 });
    await expect(receive(nullDevice, write("device"))).rejects.toThrow("Permission denied");

    await pool.prune([]);
    const swapped = streamOf("decoy", link(`../${name}`, other.pathOf(1)));
    await expect(pool.receive(name, swapped, signal)).rejects.toThrow("is no snapshot");
    await pool.prune([]);
    expect(readdirSync(copies)).toEqual([]);
    for (const target of targets) expect(readFileSync(target, "utf8")).toBe(secret);
  });
});

test.skipIf(!canRun)(
  "a full pool gives up its snapshots, takes the program's writes, and recovers",
  { timeout: 180_000 },
  async () => {
    const { pool, store, role, offer, fillDisk } = await primaryOf();
    await fillDisk();
    await role.step();
    await offer();
    shell(pool.pathOf(1), "fallocate -l 600M ../ballast; sync -f .");
    await expect(role.step()).rejects.toThrow(/is full, .* its disk is full. Free room/);
    await expect(offer()).rejects.toThrow("the volume is full");
    expect(store.state.snapshots).toEqual([]);
    shell(pool.pathOf(1), "head -c 8M /dev/zero >file; rm ../ballast; sync -f .");
    await role.step();
    await offer();
    expect(store.state.snapshots).toHaveLength(1);
  },
);

test.skipIf(!canRun)("a claim that is larger than the disk reserves nothing, and is copied", async () => {
  const { pool, role, store, offer } = await primaryOf({ wantedBytes: 2 ** 46 });
  await role.step();
  await offer();
  expect(role.report()).toMatchObject({ limitBytes: 2 ** 46 });
  expect((await pool.space()).reservedBytes).toBe(leastResizeBytes);
  expect(store.state.snapshots).toHaveLength(1);
});

test.skipIf(!canRun)("standbys that ask at once get one snapshot in turns, and equal streams", async () => {
  const { pool, role } = await primaryOf();
  // A log that is synced after each record has many small extents.
  shell(pool.pathOf(1), "yes | dd of=log bs=4120 count=300 iflag=fullblock oflag=dsync");
  const request = { id: "volume", since: 1, snapshots: [], isFull: false, maxAgeMs: 60_000 };
  const steps: string[] = [];
  const digests = new Set<string>();
  const take = async ({ chunks }: Offer) => {
    steps.push("begin");
    const hash = createHash("sha256");
    for await (const chunk of chunks ?? []) hash.update(chunk);
    digests.add(hash.digest("hex"));
    steps.push("end");
  };
  await Promise.all(["b", "c", "d"].map((standby) => role.offer(standby, request, take, signal)));
  expect(steps.join(" ")).toBe("begin end begin end begin end");
  expect(digests.size).toBe(1);
});
