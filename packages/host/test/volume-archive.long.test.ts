import { execFileSync, spawnSync } from "node:child_process";
import { buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import { archiveDigest } from "../src/volumes/archive-digest.ts";
import { pack, unpack } from "../src/volumes/archive.ts";
import { temporaryDirectory } from "./helpers.ts";

const { signal } = new AbortController();
const canRun = process.getuid?.() === 0 && spawnSync("sh", ["-c", "setfacl -v && setfattr --version"]).status === 0;
const sh = (cwd: string, script: string) => execFileSync("bash", ["-ec", script], { cwd, encoding: "latin1" });
const digestOf = (directory: string) => archiveDigest(pack(directory, signal));

const oddFiles = String.raw`
  long=$(printf 'n%.0s' {1..200}); mkdir -p shared/sub "$long" closed
  for name in $'new\nline' $'\xff\xfe' é -dash 'back\n' '*' ' ' "$long/$long" shared/before closed/file; do echo "$name" >"./$name"; done
  echo data >owned; chown 3000000:70 owned; chmod 6750 owned; ln owned shared/sub/hard; ln "$long/$long" z
  setfattr -n user.b -v 0x000aff owned; setfattr -n 'user.a=%' owned; setfattr -n trusted.c -v 1 shared .
  setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 owned
  setfacl -m u:1:r é; setfacl -d -m g:2:rwx shared; echo after >shared/after
  ln -s /nowhere shared/sub/absolute; ln -s ../owned shared/up; ln -s "$long/$long" relative; chown -h 5:6 relative
  mkfifo fifo; mknod null c 1 3; : >empty; touch -d 1960-01-01 empty; touch -d 2300-01-01 é
  truncate -s 1T "$long/sparse" $'hole\xff'; echo middle | dd of="$long/sparse" bs=1G seek=500 conv=notrunc status=none
  for at in {1..80}; do echo $at | dd of=striped bs=64K seek=$at status=none; done
  chmod 0 closed; chown 70:71 .; chmod 2750 .; touch -d 2001-01-01 . shared shared/sub`;

const listing = String.raw`
  find . -printf '%p %y %m %U %G %T@ %n %l\n' -type f -printf '%p %s\n' -size -10M -exec sha256sum {} + | sort
  find . -print0 | sort -z | xargs -0 getfattr -h -d -m - -e hex
  dd if=$(echo n*/sparse) bs=6 iflag=skip_bytes skip=500G count=1 status=none`;

describe.skipIf(!canRun)("as root, with attr and acl", () => {
  test("a copy keeps owners, modes, times, links, attributes, odd names and holes", async () => {
    const [source, target] = [temporaryDirectory(), temporaryDirectory()];
    sh(source, oddFiles);
    await unpack(pack(source, signal), target, signal);
    expect(sh(target, listing)).toBe(sh(source, listing));
    expect(Number.parseInt(sh(target, "du -sk"), 10)).toBeLessThan(2_000);
    expect(await digestOf(target)).toBe(await digestOf(source));
  });

  test.each([
    ["cp --sparse=never file copy; mv copy file", true],
    ["printf y | dd of=file bs=1 seek=70000 conv=notrunc", false],
    [": >file; printf x | dd of=file bs=1 seek=70512; truncate -s 1M file", false],
    ["truncate -s +1 file", false],
    ["chmod +x file", false],
    ["chown 1 file", false],
    ["setfattr -n user.a file", false],
    ["ln -sf other link", false],
    ["mv file filed", false],
  ])("after %j, the digest is the same: %s", async (change, isSame) => {
    const directory = temporaryDirectory();
    const after = (script: string) => {
      sh(directory, `exec 2>&1; ${script}; touch -h -d 2001-01-01 . *`);
      return digestOf(directory);
    };
    const before = await after("printf x | dd of=file bs=1 seek=70000; truncate -s 1M file; ln -s file link");
    expect((await after(change)) === before).toBe(isSame);
  });

  test("an archive that ends between two files has no digest", async () => {
    const archive = await buffer(pack(temporaryDirectory(), signal));
    const cut = archive.subarray(0, 512 * Math.ceil(archive.findLastIndex(Boolean) / 512));
    await expect(archiveDigest([cut])).rejects.toThrow("damaged");
  });

  test("a sender that fails after the last byte fails the copy", async () => {
    const failing = async function* () {
      yield* pack(temporaryDirectory(), signal);
      throw new Error("file changed");
    };
    await expect(unpack(failing(), temporaryDirectory(), signal)).rejects.toThrow("file changed");
  });
});
