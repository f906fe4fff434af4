/**
 * `btrfs receive` makes each new file in the top directory, where it inherits the default ACL. A stream only sets the attributes that the
 * original has, so the copy would grant rights that the original does not.
 */
import { readFile } from "node:fs/promises";
import type { ByteSource } from "@revoada/utils";
import { type Command, commandTypes, encodeCommand, fieldTypes, splitStream } from "./stream-format.ts";

const { mkfile, mkdir, mknod, mkfifo, mksock, removeXattr } = commandTypes;
/** Each part costs a system call. */
const partBytes = 32_768;

/** It is no error to remove an ACL that a file does not have. */
function removalsAfter({ type, fields }: Command): readonly Buffer[] {
  return ["access", ...(type === mkdir ? ["default"] : [])].map((kind) =>
    encodeCommand({
      type: removeXattr,
      fields: new Map([
        [fieldTypes.path, fields.get(fieldTypes.path) ?? ""],
        [fieldTypes.xattrName, `system.posix_acl_${kind}`],
      ]),
    }),
  );
}

/** Makes a stream remove the ACLs of each file right after its creation. */
export async function* withoutInheritedAcls(chunks: ByteSource): AsyncGenerator<Uint8Array, void> {
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  for await (const { bytes, command } of splitStream(chunks, [mkfile, mkdir, mknod, mkfifo, mksock])) {
    pending.push(bytes, ...(command === undefined ? [] : removalsAfter(command)));
    pendingBytes += bytes.length;
    if (command !== undefined && pendingBytes < partBytes) continue;
    yield pending.length === 1 ? (pending.pop() as Uint8Array) : Buffer.concat(pending.splice(0));
    pendingBytes = 0;
  }
  if (pending.length > 0) yield Buffer.concat(pending);
}

/** False if the kernel or an operator has turned ACLs off for a mount. Nothing is inherited there, and a removal fails. */
export async function hasAcls(mountPoint: string): Promise<boolean> {
  const escaped = mountPoint.replaceAll(/[\s\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`);
  const mounts = (await readFile("/proc/self/mounts", "utf8")).split("\n").map((line) => line.split(" "));
  return !mounts.some(([, path, , options = ""]) => path === escaped && options.split(",").includes("noacl"));
}
