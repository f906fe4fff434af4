/** Copies extended attributes, which ACLs and file capabilities are too. Node.js has no call for them, so GNU tar and cp do it. */
import { execFileSync, spawnSync } from "node:child_process";

const keptFlags = [
  "--xattrs",
  ...["user.*", "system.posix_acl_*", "security.capability"].map((pattern) => `--xattrs-include=${pattern}`),
];
const env = { PATH: process.env["PATH"], LC_ALL: "C" };
const maxListingBytes = 2 ** 30;
const escapes: Readonly<Record<string, string>> = { a: "\u0007", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };
/** A file or directory in tar's listing, if the next line is an attribute. */
const markedEntry = /^[-d]\S+ +\d+\/\d+ +\d+ \S+ \S+ +\.(.*?)\/?\n {2}x: /gm;

function unescaped(text: string): string {
  return text.replaceAll(/\\([0-7]{3}|.)/g, (_, code: string) =>
    code.length === 3 ? String.fromCodePoint(Number.parseInt(code, 8)) : (escapes[code] ?? code),
  );
}

/** The paths at and below `directory` that have attributes, with a character for each byte. Throws without GNU tar. */
export function pathsWithAttributes(directory: string): ReadonlySet<string> {
  // With this archive, tar reads no file.
  const listing = ["-cvvv", "-f", "/dev/null", "--numeric-owner", "--hard-dereference", "--quoting-style=escape"];
  const options = { env, encoding: "latin1", maxBuffer: maxListingBytes } as const;
  const { stdout } = spawnSync("tar", [...listing, ...keptFlags, "-C", directory, "."], options);
  // It lists the directory itself too.
  if (!stdout) throw new Error("the node needs GNU tar as tar, to keep the attributes of the image's files");
  const top = Buffer.from(directory).toString("latin1");
  return new Set(Array.from(stdout.matchAll(markedEntry), ([, name = ""]) => top + unescaped(name)));
}

/** Both paths must name open files, which no container can replace by a link. */
export function copyFileAttributes(source: string, target: string): void {
  execFileSync("cp", ["--attributes-only", "--preserve=mode,xattr", source, target], { env, stdio: "pipe" });
}

/** `cp` would also copy what is inside. `target` must name an open directory. */
export function copyDirectoryAttributes(source: string, target: string): void {
  const common = ["-f", "-", "--numeric-owner", ...keptFlags];
  const input = execFileSync("tar", ["-c", ...common, "--no-recursion", "-C", source, "."], { env, stdio: "pipe" });
  const { status, stderr } = spawnSync("tar", ["-xp", ...common, "-C", target], { env, input, encoding: "utf8" });
  // tar only warns of an attribute that it cannot set.
  if (status !== 0 || stderr.includes("Cannot set")) throw new Error(stderr.trim());
}
