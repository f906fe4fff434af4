import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { describe, expect, test } from "vitest";
import type { FileOrder } from "../src/volumes/backup-access.ts";
import { pack } from "../src/volumes/archive.ts";
import { archiveEnd, entriesOf, type Entry, entryBytes } from "../src/volumes/files/entries.ts";
import { readArchiveFiles } from "../src/volumes/files/from-archive.ts";
import { readDirectoryFiles } from "../src/volumes/files/from-directory.ts";
import type { FileLine } from "../src/volumes/files/order.ts";
import { type Destination, saveFetched, writeFetched } from "../src/volumes/files/receive.ts";
import { temporaryDirectory } from "./helpers.ts";

const { signal } = new AbortController();
const isRoot = process.getuid?.() === 0;
const sh = (cwd: string, script: string) => execFileSync("bash", ["-ec", script], { cwd, encoding: "latin1" });

const oddFiles = String.raw`
  long=$(printf 'n%.0s' {1..200}); mkdir -p a "site/$long" site/closed site/empty z; cd site
  for name in $'new\nline' $'\xff\xfe' é -dash 'back\n' '*' ' ' "$long/$long" closed/file; do echo "$name" >"./$name"; done
  echo shared >../a/first; ln ../a/first second; ln second third; ln "$long/$long" same
  truncate -s 1G ../a/holes; echo middle | dd of=../a/holes bs=1M seek=500 conv=notrunc status=none; ln ../a/holes $'holes\xff'
  truncate -s 3M small-holes; echo x | dd of=small-holes bs=1M seek=1 conv=notrunc status=none
  ln -s /etc absolute; ln -s ../a up; ln -s "$long/$long" relative; chown -h 5:6 relative
  chown 3000000:70 second; chmod 6750 second; setfattr -n user.note é 2>/dev/null || :; touch -d 1960-01-01 é
  chmod 500 closed; chown 70:71 .; chmod 2750 .; touch -d '2001-01-01 00:00:00.5' . empty`;
const listing = String.raw`find . -printf '%p %y %m %U %G %T@ %l\n' -type f -printf '%p %s\n' -size -10M -exec sha256sum {} + | sort`;

function volumeWith(script: string): string {
  const volume = temporaryDirectory();
  sh(volume, script);
  return volume;
}

function save(archive: AsyncIterable<Uint8Array>, path: string, more: Partial<Destination> = {}): Promise<string> {
  return saveFetched(archive, { path, name: "got", replaces: false, signal, warn: () => undefined, ...more });
}

async function written(archive: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  await writeFetched(archive, { isTerminal: false, write: async (bytes) => void chunks.push(bytes) });
  return Buffer.concat(chunks);
}

const sources = {
  "a backup": (volume: string, order: FileOrder) => readArchiveFiles(() => pack(volume, signal), order),
  "a point": (volume: string, order: FileOrder) => readDirectoryFiles(volume, order, signal),
};

function commandsOf(read: (volume: string, order: FileOrder) => AsyncIterable<Uint8Array>) {
  async function* fetch(volume: string, path: string) {
    yield* read(volume, { path, action: "fetch" });
  }
  async function list(volume: string, path: string, action: FileOrder["action"] = "list") {
    const lines: FileLine[] = [];
    for await (const message of read(volume, { path, action })) lines.push(...JSON.parse(String(message)));
    return lines.toSorted((one, other) => (one.path < other.path ? -1 : 1));
  }
  return { fetch, list };
}

describe.skipIf(!isRoot).each(Object.entries(sources))("as root, the files of %s", (_, read) => {
  const { fetch, list } = commandsOf(read);

  test("come with their owners, modes, times, odd names, holes, and hard links that begin outside", async () => {
    const volume = volumeWith(oddFiles);
    const got = await save(fetch(volume, "/site/"), temporaryDirectory());
    expect(sh(got, listing)).toBe(sh(join(volume, "site"), listing));
    expect(
      sh(got, "stat -c %h second same; dd if=$(echo holes*) bs=6 iflag=skip_bytes skip=500M count=1 status=none"),
    ).toBe("2\n2\nmiddle");
    expect(Number.parseInt(sh(got, "du -sk"), 10)).toBeLessThan(2_000);
    expect(readdirSync(join(got, ".."))).toEqual(["got"]);
    expect(sh(await save(fetch(volume, "/"), temporaryDirectory()), listing)).toBe(sh(volume, listing));
  });

  test("go to standard output as they are, or as an archive", async () => {
    const volume = volumeWith(oddFiles);
    expect(String(await written(fetch(volume, "site/third")))).toBe("shared\n");
    expect(String(await written(fetch(volume, "site/-dash")))).toBe("-dash\n");
    const holes = execFileSync("cat", [join(volume, "site/small-holes")], { maxBuffer: 2 ** 23 });
    expect((await written(fetch(volume, "site/small-holes"))).equals(holes)).toBe(true);
    const input = await written(fetch(volume, "site/closed"));
    expect(String(execFileSync("tar", ["-t"], { input }))).toBe("./closed\n./closed/file\n");
  });

  test("are listed by directory, with the sizes of hard links and of files with holes", async () => {
    const volume = volumeWith(oddFiles);
    expect((await list(volume, "")).map(({ path }) => path)).toEqual(["a", "site", "z"]);
    expect(await list(volume, "z")).toEqual([]);
    const lines = await list(volume, "site");
    expect(lines).toContainEqual(expect.objectContaining({ path: "site/holes\uFFFD", bytes: 2 ** 30 }));
    expect(lines).toContainEqual(expect.objectContaining({ path: "site/up", type: "symlink", target: "../a" }));
    expect(await list(volume, "site/é")).toMatchObject([{ modifiedMs: Date.parse("1960-01-01T00:00") }]);
    expect(await list(volume, "site/third")).toMatchObject([{ type: "file", mode: "6750", uid: 3_000_000, bytes: 7 }]);
    expect(await list(volume, ".", "list-all")).toHaveLength(Number(sh(volume, "find -mindepth 1 -printf . | wc -c")));
  });

  test.each([
    ["../etc", /PATH/],
    ["a/../../etc", /PATH/],
    ["absolute/passwd", /"absolute" is a symbolic link to "\/etc"/],
    ["a/up/a/file", /"a\/up" is a symbolic link to "\.\."/],
    ["a/file/x", /"a\/file" is no directory/],
    ["a/nothing/x", /no "nothing" in "a"/],
    ["b", /no "b" in the top/],
  ])("do not include %s", async (path, message) => {
    const volume = volumeWith("mkdir a c; : >a/file; ln -s /etc absolute; ln -s .. a/up");
    const target = temporaryDirectory();
    await expect(list(volume, path)).rejects.toThrow(message);
    await expect(save(fetch(volume, path), target)).rejects.toThrow(message);
    expect(readdirSync(target)).toEqual([]);
  });

  test("include a link as a link, and no device", async () => {
    const volume = volumeWith("ln -s /etc/passwd link; mknod null c 1 3; ln null other");
    const warnings: string[] = [];
    const got = await save(fetch(volume, "."), temporaryDirectory(), { warn: (text) => warnings.push(text) });
    expect([readdirSync(got), warnings.length]).toEqual([["link"], 2]);
    expect(sh("/", `readlink ${await save(fetch(volume, "link"), temporaryDirectory())}`)).toBe("/etc/passwd\n");
    await expect(written(fetch(volume, "link"))).rejects.toThrow(/symbolic link to "\/etc\/passwd"/);
  });

  test("belong to a user who is not root, and do not run as that user", async () => {
    const volume = volumeWith("echo x >tool; chown 7:8 tool; chmod 6755 tool");
    const got = await save(fetch(volume, "tool"), temporaryDirectory(), { user: { uid: 1_000, gid: 1_001 } });
    expect(sh("/", `stat -c '%a %u %g' ${got}`)).toBe("755 1000 1001\n");
  });
});

describe.skipIf(!isRoot)("as root, a fetch", () => {
  const fetch = (volume: string, path: string) => readDirectoryFiles(volume, { path, action: "fetch" }, signal);

  test("replaces only when told to, only its like, and not through a link", async () => {
    const volume = volumeWith("echo new >file; mkdir directory; echo new >directory/file");
    const target = volumeWith("echo old >file; ln -s file link; mkdir got; : >got/stale");
    await expect(save(fetch(volume, "file"), join(target, "link"))).rejects.toThrow(/exists.*--replace/);
    await expect(save(fetch(volume, "directory"), target)).rejects.toThrow(/got exists/);
    await expect(save(fetch(volume, "file"), target, { replaces: true })).rejects.toThrow(/is a directory/);
    await save(fetch(volume, "file"), join(target, "link"), { replaces: true });
    await save(fetch(volume, "directory"), target, { replaces: true });
    expect(sh(target, "ls -A . got; cat file link")).toBe(".:\nfile\ngot\nlink\n\ngot:\nfile\nold\nnew\n");
  });

  test("that breaks off leaves the former files, and nothing else", async () => {
    const whole = await buffer(fetch(volumeWith("mkdir d; head -c 300000 /dev/urandom >d/a; : >d/b"), "d"));
    const target = volumeWith("mkdir got; : >got/old");
    for (const length of [200_000, whole.indexOf("./d/PaxHeaders/b")]) {
      const cut = async function* () {
        yield whole.subarray(0, length);
      };
      await expect(save(cut(), target, { replaces: true })).rejects.toThrow(/damaged/);
      expect(sh(target, "find")).toBe(".\n./got\n./got/old\n");
    }
  });

  test.each<[string, string, Partial<Entry>]>([
    ["a name with ..", "file", { names: ["d", "..", "out"] }],
    ["a name beside the top", "file", { names: ["out"] }],
    ["a name below a link", "file", { names: ["d", "a-link", "out"] }],
    ["a link in place of a directory", "a-link", { names: ["d"] }],
    ["a hard link through a link", "hard", { target: "./d/a-link/out" }],
  ])("refuses an archive with %s", async (_, name, change) => {
    const volume = volumeWith("mkdir d; ln -s .. d/a-link; echo x >d/file; ln d/file d/hard");
    const altered = async function* () {
      for await (const entry of entriesOf(fetch(volume, "d")))
        yield* entryBytes(entry.names.at(-1) === name ? { ...entry, ...change } : entry);
      yield archiveEnd();
    };
    const target = temporaryDirectory();
    await expect(save(altered(), target)).rejects.toThrow(/not inside what was asked for/);
    expect(readdirSync(target)).toEqual([]);
  });

  test("finds a file whose path is too long for the kernel", async () => {
    const name = "n".repeat(250);
    const volume = volumeWith(`for _ in {1..20}; do mkdir ${name}; cd ${name}; done; echo deep >file`);
    try {
      expect(String(await written(fetch(volume, `${`${name}/`.repeat(20)}file`)))).toBe("deep\n");
    } finally {
      sh(volume, `rm -r ${name}`);
    }
  });
});
