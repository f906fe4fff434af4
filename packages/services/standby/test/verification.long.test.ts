import { dayMs } from "@revoada/utils";
import { describe, expect, test, vi } from "vitest";
import { fileSystemAt } from "../src/btrfs/scrub.ts";
import { whyNoStandbyVolumes } from "../src/factory.ts";
import { damage, holderPair, shell, verifyRate } from "./holder-pair.ts";

const canRun = process.getuid?.() === 0 && (await whyNoStandbyVolumes()) === undefined;
const files = `for name in photo song; do (echo "BEGIN-$name"; seq 9999) >$name; done
  mkdir d; echo odd >"d/$(printf '\\377\\nx')"; ln -s /dev/zero link; mkfifo pipe; truncate -s 1T sparse`;
const unreadable = (file: string) => ({ reason: "1 file cannot be read", files: [file] });
const alterPhoto =
  "cd copies/*; btrfs property set -f -ts . ro false; echo wrong >photo; btrfs property set -ts . ro true";

type Pair = Awaited<ReturnType<typeof holderPair>>;

/** Opens a term on node a, and waits until b has what the script writes. */
async function write(pair: Pair, script: string, before = pair.b.report().copy?.snapshot): Promise<void> {
  const { a, b, publish, until } = pair;
  a.holder.users.add("pod");
  publish({ term: 2 });
  shell(a.root, `cd live-1; ${script}`);
  await a.holder.primary?.admit(async () => undefined);
  await until(() => ![undefined, before].includes(b.report().copy?.snapshot));
}

describe.skipIf(!canRun)("verification", { timeout: 60_000 }, () => {
  test.each([{}, { isShared: true }, { makesDigests: false }])(
    "names a standby's bad file, rebuilds the copy, and changes go on: %o",
    async (options) => {
      const pair = await holderPair(files, options);
      const { b, until } = pair;
      damage(b, "BEGIN-photo");
      expect(await b.verify()).toEqual({ damage: unreadable("photo"), isCompared: options.makesDigests ?? true });
      await until(() => b.report().damage === undefined);
      await write(pair, "echo more >>song");
      const copy = `copies/${b.report().copy?.snapshot}`;
      expect(shell(b.root, `head -1 ${copy}/photo; tail -1 ${copy}/song`)).toBe("BEGIN-photo\nmore\n");
      expect(shell(b.root, `btrfs subvolume show ${copy}`)).toMatch(/Parent UUID:\s+\w/);
    },
  );

  test("comes after a week at a bounded rate, and at once after a failed read; a copy with the only sound file stays", async () => {
    const { a, b, until, skip } = await holderPair(files);
    damage(a, "BEGIN-photo");
    skip(7 * dayMs);
    await until(
      () =>
        a.report().damage?.files.length === 1 &&
        (b.report().verified?.atMs ?? 0) > Date.now() &&
        !b.report().verification?.isPending,
    );
    expect([a.report().damage, b.report().damage]).toEqual([unreadable("photo"), undefined]);
    expect(Number(shell(`/sys/fs/btrfs/${await fileSystemAt(a.root)}`, "cat devinfo/1/scrub_speed_max"))).toBe(
      verifyRate,
    );

    damage(b, "BEGIN-song");
    expect(() => shell(b.root, "cd copies/*; dd if=song iflag=nocache count=0; cat song")).toThrow(
      "Input/output error",
    );
    await until(() => b.report().verification?.failure !== undefined);
    expect(b.report().verification?.failure).toContain("the primary is damaged too");
    expect((await b.holder.store?.pool.read())?.state.damage).toEqual(unreadable("song"));
    expect(shell(b.root, "head -1 copies/*/photo")).toBe("BEGIN-photo\n");
  });

  test("with damage on both nodes, a replaced file passes at once, and the standby's version outlasts the rebuild", async () => {
    const pair = await holderPair(files);
    const { a, b, until } = pair;
    await using _oldSnapshot = await a.holder.primary?.view();
    damage(a, "BEGIN-photo");
    damage(b, "BEGIN-song");
    await b.verify();
    expect((await a.verify())?.damage).toEqual(unreadable("photo"));
    await write(pair, "echo cut >photo");
    expect(await a.verify()).toEqual({ isCompared: false });
    await b.verify();
    await until(() => b.report().damage === undefined);
    const { directory, copy, setAside } = b.report();
    expect(setAside).toHaveLength(1);
    expect(shell("/", `head -qn1 ${directory}/copies/${copy?.snapshot}/photo ${setAside[0]}/*`)).toBe(
      "cut\nBEGIN-photo\n",
    );
  });

  test("the directory of a fill is released only once a standby has the files", async () => {
    const { a, seeds } = await holderPair("touch file");
    await a.holder.progress.until(() => a.report().seed === undefined);
    expect(seeds.releases).toMatchObject([{ standbys: [{ snapshot: expect.any(String) }] }]);
  });

  test("a standby whose primary is away does not count as failing", async () => {
    const { b } = await holderPair("touch file");
    vi.spyOn(b.context.nodes, "list").mockReturnValue([]);
    for (let step = 0; step < 12; step += 1) await b.holder.progress.next();
    expect(b.report().failure).toBeUndefined();
  });

  test("names a primary's bad file that no standby has, and passes once it is deleted", async () => {
    const pair = await holderPair(files);
    const { a, b, publish, until } = pair;
    a.holder.users.add("pod");
    publish({ term: 2 });
    shell(a.root, "cd live-1; (echo BEGIN-new; seq 9999) >new");
    damage(a, "BEGIN-new");
    await a.holder.primary?.admit(async () => undefined);
    await until(() => b.report().failure !== undefined);
    expect((await a.verify())?.damage).toEqual(unreadable("new"));
    expect(await b.verify()).toEqual({ isCompared: true });
    await write(pair, "rm new");
    expect(await a.verify()).toEqual({ isCompared: false });
  });

  test("names a bad file that is too sparse to be compared, also without a scrub", async () => {
    const { a } = await holderPair("truncate -s 1T disk; (echo BEGIN-disk; seq 9999) >>disk", { isShared: true });
    expect(a.report().damage).toBeUndefined();
    damage(a, "BEGIN-disk");
    expect((await a.verify())?.damage).toEqual(unreadable("disk"));
  });

  test("leaves the target of a move seconds behind, however long the interval is", async () => {
    const pair = await holderPair(files);
    const { b, publish } = pair;
    const move = { to: "b", isReady: false, untilMs: 0 };
    publish({ move, settings: { copies: 1, intervalMs: dayMs, maxLossMs: 0 } });
    await b.holder.progress.until(() => b.report().isCaughtUp);
    await write(pair, "echo late >song");
    expect(shell(b.root, `cat copies/${b.report().copy?.snapshot}/song`)).toBe("late\n");
  });

  test("finds a file that differs under valid checksums, and keeps both versions", async () => {
    const { b, until } = await holderPair(files);
    shell(b.root, alterPhoto);
    expect((await b.verify())?.damage).toEqual({ reason: "1 file differs from the primary", files: ["photo"] });
    await until(() => b.report().damage === undefined);
    expect(shell(b.root, "head -qn1 copies/*/photo set-aside-1-differing-*/*")).toBe("BEGIN-photo\nwrong\n");
  });

  test("after a move keeps the originals of what arrived altered", async () => {
    const { a, b, publish, until } = await holderPair(files);
    shell(b.root, alterPhoto);
    const snapshot = b.report().copy?.snapshot;
    const former = [{ node: "a", snapshot }];
    publish({
      primary: "b",
      term: 2,
      since: 2,
      origin: { snapshot },
      final: snapshot,
      standbys: former,
      forks: former,
    });
    await until(() => a.report().verified?.since === 2 && a.report().damage === undefined);
    expect(a.report().setAside).toHaveLength(1);
    expect(shell(a.root, "head -1 set-aside-2-original-*/photo")).toBe("BEGIN-photo\n");
  });

  test("replaces a pool whose metadata is damaged", async () => {
    const { b, until } = await holderPair(files);
    shell(b.root, "btrfs subvolume create tree; touch tree/IN-METADATA");
    damage(b, "IN-METADATA");
    expect((await b.verify())?.damage?.reason).toMatch(/bad (metadata|blocks)/);
    await until(() => b.report().damage === undefined && b.report().verification?.isPending === false);
    expect(shell(b.root, "test ! -e tree; head -1 copies/*/photo")).toBe("BEGIN-photo\n");
  });

  test.each([0, 500])("replaces a pool whose bad metadata stops the copies, among %i files", async (count) => {
    const pair = await holderPair(`mkdir -p d/many; touch d/many/IN-METADATA $(seq ${count})`);
    const { b } = pair;
    shell(b.root, "sync -f .; btrfs subvolume sync .");
    damage(b, "IN-METADATA");
    // While its pool is closed, the standby reports no copy.
    const damaged = b.report().copy?.snapshot;
    await b.context.pools.close("pvc-1");
    await write(pair, "echo new >d/many/IN-METADATA", damaged);
    expect(shell(b.root, `cat copies/${b.report().copy?.snapshot}/d/many/IN-METADATA`)).toBe("new\n");
  });
});
