/** Brings the present files of the directories that backups leave out of a volume into its restored data, on their node. */
import { constants } from "node:fs";
import { chmod, chown, link, lstat, mkdir, open, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { unlessCode, unlessMissing } from "@revoada/utils";
import { standbyIdAt } from "@revoada/workload/internal/objects";
import type { Call } from "./calls.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { volumesOf } from "./objects.ts";
import { openDirectory, resolvePath } from "./paths/location.ts";

/** Each level holds two descriptors. */
const maxDepth = 256;

export interface LeftOutOrder {
  /** The place of the present data. */
  readonly from: string;
  readonly without: readonly string[];
}

/** On the primary of a standby volume: emits an archive of each of the paths. */
export async function packLeftOut(host: BackupHost, { from, without }: LeftOutOrder, call: Call): Promise<void> {
  const volumes = volumesOf(host);
  await using snapshot = await volumes.snapshot?.(standbyIdAt(from) ?? "");
  if (snapshot === undefined)
    throw new BackupError("BACKUP_FAILED", `node ${host.nodeName} runs without standby volumes`);
  const root = await resolvePath(snapshot.path);
  for (const only of without) {
    const parent = join(root, dirname(only));
    // A link would lead to the files of the machine.
    if ((await resolvePath(parent)) !== parent || !(await lstat(join(root, only)).catch(unlessMissing))) continue;
    for await (const chunk of volumes.pack(root, call.signal, { mayChange: false, into: undefined, only }))
      await call.emit?.(chunk);
  }
}

/** The app runs meanwhile, and may put a link in place of any directory. So each step starts at a descriptor, and follows none. */
async function linkTree(from: Buffer, to: Buffer, depth: number, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  if (depth > maxDepth) throw new BackupError("BACKUP_FAILED", `directories are nested deeper than ${maxDepth} levels`);
  const flags = constants.O_DIRECTORY | constants.O_NOFOLLOW;
  await using source = await open(from, flags).catch(unlessCode("ENOENT", "ENOTDIR", "ELOOP"));
  if (source === undefined) return link(from, to).catch(unlessCode("ENOENT", "EEXIST"));
  await mkdir(to, { mode: 0o700 }).catch(unlessCode("EEXIST"));
  await using target = await open(to, flags);
  const inside = (fd: number, name: Buffer): Buffer => Buffer.concat([Buffer.from(`/proc/self/fd/${fd}/`), name]);
  for (const name of await readdir(`/proc/self/fd/${source.fd}`, "buffer"))
    await linkTree(inside(source.fd, name), inside(target.fd, name), depth + 1, signal);
  const { uid, gid, mode } = await source.stat();
  await chown(`/proc/self/fd/${target.fd}`, uid, gid);
  await chmod(`/proc/self/fd/${target.fd}`, mode & 0o7777);
}

/** On the node of a local volume: gives the directory that it has just filled hard links to the paths, which take no room. */
export async function linkLeftOut(
  host: BackupHost,
  { from, to, without }: LeftOutOrder & { readonly to: string },
  { signal }: Call,
): Promise<void> {
  const source = await resolvePath(from);
  const target = await resolvePath(join(volumesOf(host).directory, basename(to)));
  for (const path of without) {
    const sourceParent = join(source, dirname(path));
    const targetParent = join(target, dirname(path));
    if ((await resolvePath(sourceParent)) !== sourceParent || (await resolvePath(targetParent)) !== targetParent)
      continue;
    if ((await lstat(join(source, path)).catch(unlessMissing)) === undefined) continue;
    await mkdir(targetParent, { recursive: true, mode: 0o755 });
    await using directory = await openDirectory(sourceParent);
    await linkTree(Buffer.from(join(directory.path, basename(path))), Buffer.from(join(target, path)), 0, signal);
  }
}
