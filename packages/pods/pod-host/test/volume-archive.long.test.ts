import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { describe, expect, onTestFinished, test, vi } from "vitest";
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
    const source = temporaryDirectory();
    const target = temporaryDirectory();
    sh(source, oddFiles);
    await unpack(pack(source, signal), target, signal);
    expect(sh(target, listing)).toBe(sh(source, listing));
    expect(Number.parseInt(sh(target, "du -sk"), 10)).toBeLessThan(2_000);
    expect(await digestOf(target)).toBe(await digestOf(source));
  });

  test("a copy inherits no ACL from the directory in which it is made", async () => {
    const source = temporaryDirectory();
    const parent = temporaryDirectory();
    sh(source, oddFiles);
    sh(parent, "setfacl -d -m u:1234:rwx .; mkdir target");
    await unpack(pack(source, signal), `${parent}/target`, signal);
    expect(sh(`${parent}/target`, listing)).toBe(sh(source, listing));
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

  test("an archive that ends between two files is refused", async () => {
    const archive = await buffer(pack(temporaryDirectory(), signal));
    const cut = archive.subarray(0, 512 * Math.ceil(archive.findLastIndex(Boolean) / 512));
    await expect(archiveDigest([cut])).rejects.toThrow("damaged");
    await expect(unpack([cut], temporaryDirectory(), signal)).rejects.toThrow("damaged");
  });

  test("unpacking stops at the reserve of the disk", async () => {
    const source = temporaryDirectory();
    sh(source, "head -c 1M /dev/urandom >file");
    await expect(unpack(pack(source, signal), temporaryDirectory(), signal, 2 ** 60)).rejects.toThrow("is full");
  });

  test("a sender that fails after the last byte fails the copy", async () => {
    const failing = async function* () {
      yield* pack(temporaryDirectory(), signal);
      throw new Error("file changed");
    };
    await expect(unpack(failing(), temporaryDirectory(), signal)).rejects.toThrow("file changed");
  });
});

/** An archive of `a`, whose size, map and blocks of data need not agree, and then `b`. Each letter of `blocks` fills one. */
async function archiveWith(fileBytes: number, extents: readonly (readonly [number, number])[], blocks: string) {
  const source = temporaryDirectory();
  const dataBytes = extents.reduce((sum, [, length]) => sum + length, 0);
  sh(source, `truncate -s 1M a; head -c ${dataBytes} /dev/urandom >>a; echo intact >b`);
  const text = (await buffer(pack(source, signal))).toString("latin1");
  const mapAt = text.indexOf(`2\n${2 ** 20}\n`);
  const parts = [
    text.slice(0, mapAt).replace(/realsize=\d{7}/, `realsize=${String(fileBytes).padStart(7, "0")}`),
    `${[extents.length + 1, ...extents.flat(), fileBytes, 0].join("\n")}\n`.padEnd(512, "\0"),
    blocks.replaceAll(/./g, (letter) => letter.repeat(512)),
    text.slice(mapAt + 512 * (1 + Math.ceil(dataBytes / 512))),
  ];
  return Buffer.from(parts.join(""), "latin1");
}

describe.for(["tar", "tar-1.35"])("with %s, a sparse file", (program) => {
  const isMissing = spawnSync(program, ["--version"]).status !== 0;

  function useProgram(): void {
    const folder = temporaryDirectory();
    sh(folder, `ln -s "$(command -v ${program})" tar`);
    vi.stubEnv("PATH", `${folder}:${process.env["PATH"]}`);
    onTestFinished(() => void vi.unstubAllEnvs());
  }

  const appended = [
    [4096, 600],
    [4696, 4],
    [4700, 4],
  ] as const;
  test.skipIf(isMissing).for([
    ["grew", appended, "xyzz", "y"],
    ["grew and then shrank", appended, "x\0", "\0"],
    ["shrank and then grew", [[4096, 514]], "xy\0z", "y"],
  ] as const)("that %s is unpacked with its first size", async ([, extents, blocks, last]) => {
    useProgram();
    const target = temporaryDirectory();
    await unpack([await archiveWith(4610, extents, blocks)], target, signal);
    expect(readFileSync(`${target}/a`, "latin1")).toBe("\0".repeat(4096) + "x".repeat(512) + last.repeat(2));
    expect(readFileSync(`${target}/b`, "utf8")).toBe("intact\n");
  });

  test.skipIf(isMissing)("that is cut while tar reads it is filled up with zeros", async () => {
    useProgram();
    const source = temporaryDirectory();
    const target = temporaryDirectory();
    sh(source, "truncate -s 1M a; head -c 9M /dev/urandom >>a; echo intact >b");
    const chunks: Uint8Array[] = [];
    // tar waits for the pipe long before it gets that far.
    for await (const chunk of pack(source, signal, { mayChange: true }))
      if (chunks.push(chunk) === 1) sh(source, "truncate -s 9000001 a");
    await unpack(chunks, target, signal);
    expect(sh(source, `truncate -s 10M a; diff -r . ${target}`)).toBe("");
  });
});
