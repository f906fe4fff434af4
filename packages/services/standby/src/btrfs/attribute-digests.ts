/** Digests of extended attributes, which include ACLs and capabilities. Node cannot read them, so they are taken from a stream without data. */
import { hash } from "node:crypto";
import { lstat } from "node:fs/promises";
import { commandTypes, fieldTypes, splitStream } from "./stream-format.ts";
import { btrfs, rawPath, startFilter } from "./tools.ts";

const { mkdir, rename, setXattr } = commandTypes;
/** Labels belong to the machine, and Btrfs' properties say how a file is stored. */
const incidental = /^(?:security\.(?:selinux|SMACK64.*|ima|evm)|btrfs\..*)$/;

interface Attribute {
  readonly path: string;
  readonly digest: number;
}

/** Sums do not depend on the order of a file's attributes, and take little memory. Nodes compare them, so this must not change. */
function digestOf(name: string, value: string): number {
  return hash("sha256", Buffer.from(`${name}\0${value}`, "latin1"), "buffer").readUIntBE(0, 5);
}

/** A stream may fill a directory under a temporary name in the top one, and rename it later. These paths are the final ones. */
async function* attributesIn(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Attribute, void> {
  const byTemporaryName = new Map<string, Attribute[]>();
  for await (const { command } of splitStream(stream, [mkdir, rename, setXattr])) {
    if (command === undefined) continue;
    const { type, fields } = command;
    const path = fields.get(fieldTypes.path) ?? "";
    const name = fields.get(fieldTypes.xattrName) ?? "";
    let found: readonly Attribute[] = [];
    if (type === mkdir) byTemporaryName.set(path, []);
    else if (type === rename) {
      const to = fields.get(fieldTypes.pathTo) ?? "";
      found = (byTemporaryName.get(path) ?? []).map((one) => ({ ...one, path: to + one.path.slice(path.length) }));
      byTemporaryName.delete(path);
    } else if (!incidental.test(name))
      found = [{ path, digest: digestOf(name, fields.get(fieldTypes.xattrData) ?? "") }];
    for (const attribute of found) {
      const waiting = byTemporaryName.get(attribute.path.split("/", 1)[0] ?? "");
      if (waiting === undefined) yield attribute;
      else waiting.push(attribute);
    }
  }
  for (const waiting of byTemporaryName.values()) yield* waiting;
}

/** By inode, for the files that have attributes. Makes the subvolume read-only. */
export async function attributeDigests(subvolume: string, signal: AbortSignal): Promise<ReadonlyMap<number, number>> {
  await btrfs("property", "set", "-ts", subvolume, "ro", "true");
  const { child, ended } = startFilter(["btrfs", "-q", "send", "--no-data", subvolume], signal);
  const digests = new Map<number, number>();
  try {
    for await (const { path, digest } of attributesIn(child.stdout)) {
      const { ino } = await lstat(rawPath(subvolume, path));
      digests.set(ino, (digests.get(ino) ?? 0) + digest);
    }
    const failure = await ended;
    if (failure !== undefined) throw failure;
    return digests;
  } finally {
    child.kill("SIGKILL");
    await ended;
  }
}
