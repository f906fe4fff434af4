import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { nameInDestination, type PathKind } from "../src/deploy/commands/cp/destination-rules.ts";
import { unpack } from "../src/deploy/commands/cp/unpack.ts";
import { callerWith } from "./callers.ts";

test.each<[string, PathKind, string, PathKind, string | RegExp]>([
  ["a", "file", "b", "missing", ""],
  ["a", "file", "b", "file", ""],
  ["x/a", "file", "b", "directory", "a"],
  ["a", "file", "b/", "missing", /no directory b/],
  ["a", "directory", "b", "missing", ""],
  ["x/a/", "directory", "b", "directory", "a"],
  ["a/.", "directory", "b", "directory", ""],
  ["a", "directory", "b", "file", /is a file/],
])("%s, a %s, goes to %s, which is %s, as under Docker", (source, kind, destination, present, expected) => {
  const name = () => nameInDestination({ path: source, kind }, { path: destination, kind: present });
  if (typeof expected === "string") expect(name()).toBe(expected);
  else expect(name).toThrow(expected);
});

const types = { file: "0", link: "1", symlink: "2", device: "3", directory: "5" };
type Entry = readonly [type: keyof typeof types, name: string, target?: string];

/** Empty entries with the setuid bit. */
function archiveOf(entries: readonly Entry[]): Readable {
  const headers = entries.map(([type, name, target = ""]) => {
    const block = Buffer.alloc(512);
    const fields = { 0: name, 100: "4755", 124: "0", 148: " ".repeat(8), 156: types[type], 157: target };
    for (const [at, text] of Object.entries(fields)) block.write(text, Number(at));
    block.write(block.reduce((sum, byte) => sum + byte, 0).toString(8), 148);
    return block;
  });
  return Readable.from(headers);
}

const top: Entry = ["directory", "top"];

test.each<[string, readonly Entry[]]>([
  ["a name with ..", [top, ["file", "top/../outside/secret"]]],
  ["a second top entry", [top, ["directory", "outside"]]],
  ["a file behind a link", [top, ["symlink", "top/link", "../outside"], ["file", "top/link/secret"]]],
  ["a directory over a link", [top, ["symlink", "top/link", "../outside"], ["directory", "top/link"]]],
  ["a link over a directory", [top, ["directory", "top/sub"], ["symlink", "top/sub", "../outside"]]],
  ["a file behind a local link", [top, ["file", "top/local/secret"]]],
  ["a hard link to the outside", [top, ["link", "top/hard", "../outside/secret"]]],
  ["a hard link to a link", [top, ["symlink", "top/link", "../outside/secret"], ["link", "top/hard", "top/link"]]],
])("an archive with %s is refused, and changes nothing outside the target", async (_what, entries) => {
  const caller = callerWith();
  const at = (path: string) => join(caller.workingDirectory, path);
  for (const name of ["outside", "target"]) mkdirSync(at(name));
  writeFileSync(at("outside/secret"), "kept");
  symlinkSync("../outside", at("target/local"));
  const unpacked = unpack(caller, archiveOf(entries), { top: "top", target: at("target"), keepsOwners: false });
  await expect(unpacked).rejects.toMatchObject({ code: "COMPOSE_COPY_FAILED" });
  expect(readdirSync(at("outside"))).toEqual(["secret"]);
  expect(statSync(at("outside/secret"))).toMatchObject({ size: 4, nlink: 1 });
});

test("a file replaces a link instead of following it, loses its setuid bit, and a device is left out", async () => {
  const caller = callerWith({ secret: "kept" });
  const at = (path: string) => join(caller.workingDirectory, path);
  const entries: Entry[] = [top, ["symlink", "top/a", "../secret"], ["file", "top/a"], ["device", "top/null"]];
  await unpack(caller, archiveOf(entries), { top: "top", target: at("target"), keepsOwners: false });
  expect(readFileSync(at("secret"), "utf8")).toBe("kept");
  expect(readdirSync(at("target"))).toEqual(["a"]);
  expect(statSync(at("target/a")).mode & 0o7777).toBe(0o755);
  expect(caller.events).toMatchObject([{ type: "warning" }]);
});

test("a failure after the end of the archive fails the copy", async () => {
  const caller = callerWith({ file: "text" });
  async function* archive() {
    yield execFileSync("tar", ["-cf", "-", "-C", caller.workingDirectory, "file"]);
    throw new Error("tar: a file is unreadable");
  }
  const options = { top: "file", target: join(caller.workingDirectory, "copy"), keepsOwners: false };
  await expect(unpack(caller, archive(), options)).rejects.toThrow("unreadable");
});
