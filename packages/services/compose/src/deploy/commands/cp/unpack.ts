/** Unpacks what a container has sent. That is not trusted: no name and no link leads out of the target. */
import { chmod, lchown, link, lstat, lutimes, mkdir, symlink, unlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { ByteReader, readWholeTar, runProgram, type WholeTarEntry } from "@revoada/utils/node";
import { type Caller, warn } from "../../api/caller.ts";
import { isKeptAttribute } from "../../local/tar.ts";
import { copyFailure } from "./destination-rules.ts";

/** Where an archive goes. */
export interface UnpackOptions {
  /** The name of the archive's only top entry, which becomes `target`. It can be `.`. */
  readonly top: string;
  readonly target: string;
  /** Also keeps the bits that let a program run as its owner, and extended attributes. */
  readonly keepsOwners: boolean;
}

const attributesTimeoutMs = 3_600_000;

/** Escapes a path or a name as `getfattr --dump` does. */
function escaped(bytes: Buffer): string {
  return bytes
    .toString("latin1")
    .replaceAll(/[^\w./-]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`);
}

/** Sets extended attributes with `setfattr`, since Node.js has no call for that. */
async function setAttributes(caller: Caller, byPath: ReadonlyMap<string, readonly string[]>): Promise<void> {
  if (byPath.size === 0) return;
  const input = Array.from(
    byPath,
    ([path, lines]) => `# file: ${escaped(Buffer.from(path))}\n${lines.join("")}\n`,
  ).join("");
  const result = await runProgram(["setfattr", "--no-dereference", "--restore=-"], caller, {
    timeoutMs: attributesTimeoutMs,
    input,
  });
  if (result === undefined)
    throw copyFailure(
      "the files have extended attributes, which need setfattr. Install the package attr, or leave out -a",
    );
  if (!result.isSuccess) throw copyFailure(result.stderr);
}

class Unpacker {
  /** By path, the lines for `setfattr`. */
  readonly attributes = new Map<string, readonly string[]>();
  readonly #options: UnpackOptions;
  /** Nothing replaces a directory, so a path through these has no link. */
  readonly #directories = new Set<string>();
  readonly #files = new Set<string>();
  readonly #newDirectories: (readonly [string, WholeTarEntry])[] = [];

  constructor(options: UnpackOptions) {
    this.#options = options;
  }

  async add(entry: Exclude<WholeTarEntry, { readonly type: "special" }>): Promise<void> {
    const path = this.#pathOf(entry.path);
    const present = await lstat(path).catch(unlessMissing);
    if (present !== undefined && present.isDirectory() !== (entry.type === "directory"))
      throw copyFailure(`${path} is ${present.isDirectory() ? "a" : "no"} directory, unlike what would replace it`);
    if (entry.type === "directory") {
      this.#directories.add(path);
      if (present !== undefined) return;
      await mkdir(path, 0o700);
      this.#newDirectories.push([path, entry]);
      return;
    }
    if (present !== undefined) await unlink(path);
    this.#files.delete(path);
    this.attributes.delete(path);
    if (entry.type === "file") await writeFile(path, entry.body, { flag: "wx", mode: 0o600 });
    else if (entry.type === "symlink") await symlink(entry.target, path);
    else await link(this.#fileAt(entry.target), path);
    if (entry.type !== "symlink") this.#files.add(path);
    await this.#describe(path, entry);
  }

  /** A directory gets its mode last, as it may be read-only. */
  async finish(): Promise<void> {
    for (const [path, entry] of this.#newDirectories.toReversed()) await this.#describe(path, entry);
  }

  async #describe(path: string, { type, mode, uid, gid, modifiedSeconds, attributes }: WholeTarEntry): Promise<void> {
    const { keepsOwners } = this.#options;
    if (keepsOwners) await lchown(path, uid, gid);
    if (type !== "symlink") await chmod(path, mode & (keepsOwners ? 0o7777 : 0o1777));
    await lutimes(path, modifiedSeconds, modifiedSeconds);
    const kept = [...(attributes ?? [])].filter(([name]) => keepsOwners && type !== "symlink" && isKeptAttribute(name));
    const lines = kept.map(
      ([name, value]) => `${escaped(Buffer.from(name, "latin1"))}=0x${Buffer.from(value).toString("hex")}\n`,
    );
    if (lines.length > 0)
      this.attributes.set(
        path,
        lines.map((line) => line.replace(/=0x\n$/, '=""\n')),
      );
  }

  #fileAt(name: string): string {
    const path = this.#pathOf(name);
    if (this.#files.has(path)) return path;
    throw copyFailure(`the container has sent a link to ${JSON.stringify(name)}, but no such file`);
  }

  #pathOf(name: string): string {
    const { top, target } = this.#options;
    const all = name.split("/").filter((part) => part !== "" && part !== ".");
    const parts = top === "." ? all : all.slice(1);
    const hasParent = parts.length === 0 || this.#directories.has(join(target, ...parts.slice(0, -1)));
    if (hasParent && !all.includes("..") && (top === "." || all[0] === top)) return join(target, ...parts);
    throw copyFailure(`the container has sent ${JSON.stringify(name)}, which is not inside what was asked for`);
  }
}

/** Rejects with `COMPOSE_COPY_FAILED`, and leaves what it has written by then. */
export async function unpack(
  caller: Caller,
  archive: AsyncIterable<Uint8Array>,
  options: UnpackOptions,
): Promise<void> {
  const reader = new ByteReader(archive, () => copyFailure("the archive from the container is incomplete"));
  const unpacker = new Unpacker({ ...options, target: join(options.target, ".").replace(/(.)\/$/, "$1") });
  try {
    for await (const entry of readWholeTar(reader, copyFailure)) {
      if (entry.type === "special") warn(caller, `${entry.path} is left out: it is a device or a pipe`);
      else await unpacker.add(entry);
    }
    // Only its end says whether the container's tar has succeeded.
    for await (const _padding of reader.stream());
    await unpacker.finish();
    await setAttributes(caller, unpacker.attributes);
  } finally {
    reader.close();
  }
}
