import { describe, expect, test } from "vitest";
import { inexactCopy } from "../src/core/verification.ts";
import { holderPair } from "./holder-pair.ts";
import { backings, canRun, copy, machine, shell, signal } from "./real-pools.ts";
import { snapshot } from "./situations.ts";

const capability = "setfattr -n security.capability -v 0x0100000200040000000000000000000000000000";
/** `late` is younger than its file, so a stream fills it under a temporary name. */
const files = `mkdir private; echo secret >private/key; chmod 640 private/key; mkfifo private/pipe
  touch early; setfattr -n user.a -v 1 early; ln early private/hard; mkdir -p late/r; mv early late/r
  echo tool >tool; chown 5 tool; ${capability} tool; setfacl -m u:7:r tool
  setfacl -d -m u:1234:rwx .; touch heir "$(printf '\\377')"`;
const listing = "find . -printf '%p %m %U\\n' | sort; find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex";
const altered = (script: string) =>
  `cd copies/*; btrfs property set -f -ts . ro false; ${script}; btrfs property set -ts . ro true`;

describe.skipIf(!canRun)("ACLs, attributes and capabilities", { timeout: 60_000 }, () => {
  test.each(backings)("stay exact in full and incremental copies, and in a fill, in %s", async (backing) => {
    const { pool: a, make } = await machine(backing);
    const b = await make("standby");
    await a.createLive(1, {}, signal);
    const steps = [
      files,
      `touch private/new; mkdir private/sub; setfacl -b heir; echo more >>tool; ${capability} tool`,
    ];
    for (const [index, script] of steps.entries()) {
      const expected = shell(a.pathOf(1), `${script}; ${listing}`);
      await a.snapshot(1, snapshot(index + 1));
      await copy(a, b, snapshot(index + 1), index === 0 ? undefined : snapshot(index));
      await b.createLive(index + 2, { snapshot: snapshot(index + 1) }, signal);
      expect(shell(b.pathOf(index + 2), listing)).toBe(expected);
    }
    await b.createLive(9, { directory: a.pathOf(1) }, signal);
    expect(shell(b.pathOf(9), listing)).toBe(shell(a.pathOf(1), listing));
  });

  test("do not stop the copies to a file system that has no ACLs", async () => {
    const { folder, pool: b } = await machine("an operator's file system");
    const { pool: a } = await machine("files");
    shell(folder, "mount -o remount,noacl disk");
    await a.createLive(1, {}, signal);
    shell(a.pathOf(1), "mkdir d; touch d/file");
    await a.snapshot(1, snapshot(1));
    await expect(copy(a, b, snapshot(1))).resolves.toBeUndefined();
  });

  test("are compared, and a copy in which they differ is damaged, set aside and rebuilt", async () => {
    const { a, b, until } = await holderPair(files);
    expect(await b.verify()).toEqual({ isCompared: true });
    shell(b.root, altered("setfacl -m u:9:r private; setfattr -x security.capability tool"));
    const damage = { reason: "2 files have other ACLs or attributes", files: ["private", "tool"] };
    expect((await b.verify())?.damage).toEqual(damage);
    await until(() => b.report().damage === undefined);
    expect(shell(b.root, `cd copies/*; ${listing}`)).toBe(shell(a.root, `cd live-1; ${listing}`));
    expect(shell(b.root, "getfacl -n set-aside-*/private")).toContain("user:9:r");
  });

  test("stay with a file that is set aside", async () => {
    const { b } = await holderPair(files);
    shell(b.root, altered("echo wrong >>tool"));
    await b.verify();
    expect(shell(b.root, "getfacl -n set-aside-*/tool")).toContain("user:7:r");
  });

  test("that an earlier release has got wrong are found after the upgrade, and mended without an alarm", async () => {
    const { a, b, until } = await holderPair(files);
    const { store } = b.holder;
    shell(b.root, altered("setfacl -n -m u:1234:rwx private/key"));
    await store?.exclusively(() => store.note({ verified: { atMs: Date.now(), since: 1, errors: 0 } }));
    await until(() => b.report().damage !== undefined);
    expect(b.report().damage).toEqual(inexactCopy);
    await until(() => b.report().damage === undefined);
    expect(shell(b.root, `cd copies/*; ${listing}`)).toBe(shell(a.root, `cd live-1; ${listing}`));
    expect(b.report()).toMatchObject({ setAside: [], verified: { hasAttributes: true } });
  });
});
