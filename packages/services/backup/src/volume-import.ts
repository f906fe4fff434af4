/** Unpacks volumes on the node that gets them, into directories that nothing refers to yet. */
import { chmod, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { freeBytesAt, syncDirectory } from "@revoada/fabric/node";
import type { ClaimName, PoolRoom } from "@revoada/pod-host/internal/keys";
import { unlessMissing } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { removeTree } from "@revoada/utils/runtime";
import { unsoundMark } from "@revoada/workload/internal/objects";
import type { Call } from "./calls.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { volumesOf } from "./objects.ts";
import { sweepPaths } from "./paths/import.ts";
import { run } from "./program.ts";

export interface FillOrder {
  readonly claim: ClaimName;
  readonly hold: string;
}

/** The bytes that restored volumes may take on this node. */
export async function roomForVolumes(host: BackupHost): Promise<number> {
  const { directory, reserveBytes } = volumesOf(host);
  await mkdir(directory, { recursive: true, mode: 0o700 });
  return (await freeBytesAt(directory)) - reserveBytes;
}

export async function roomForPools({ volumes }: BackupHost): Promise<PoolRoom> {
  const room = await (await volumes?.pools?.())?.room();
  return room ?? { spareBytes: 0, sharesDisk: false, obstacle: "it runs without standby volumes" };
}

/** Unpacks an archive straight into a new pool. False if it is needed once more. */
export async function fillPool(
  host: BackupHost,
  { id, isEmpty }: { readonly id: string; readonly isEmpty: boolean },
  { input, signal }: Call,
): Promise<boolean> {
  const pools = await volumesOf(host).pools?.();
  if (pools === undefined)
    throw new BackupError("BACKUP_REFUSED", `node ${host.nodeName} runs without standby volumes`);
  return pools.fill(id, isEmpty ? undefined : (input ?? []), signal);
}

async function unpack(host: BackupHost, directory: string, { input, signal }: Call): Promise<void> {
  await volumesOf(host).unpack(input ?? [], directory, signal);
  await run(["sync", "-f", directory], { clock: host.clock, signal });
}

/** For the restore of one claim. Returns the directory. */
export function fillClaim(host: BackupHost, { claim, hold }: FillOrder, call: Call): Promise<string> {
  return volumesOf(host).fill(claim, hold, (directory) => unpack(host, directory, call));
}

export interface StageOrder {
  readonly name: string;
  readonly isEmpty: boolean;
}

/** For a whole restore, whose claims do not exist yet. Returns the directory, which is marked until {@link sweepStaged}. */
export async function stageVolume(host: BackupHost, order: StageOrder, call: Call): Promise<string> {
  const name = encodeURIComponent(`${order.name.replace("/", "_").slice(0, 180)}_${host.random.bytes(8).toHex()}`);
  const directory = join(volumesOf(host).directory, name);
  const { stagedMarks } = volumesOf(host);
  await mkdir(stagedMarks, { recursive: true, mode: 0o700 });
  await writeDurably(join(stagedMarks, name), [], { mode: 0o600 });
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if (order.isEmpty) await chmod(directory, 0o777);
  else await unpack(host, directory, call);
  return directory;
}

/** Keeps pods off a directory that this node has just filled, or lets them on. */
export async function markUnsound(
  host: BackupHost,
  { path, waits }: { readonly path: string; readonly waits: boolean },
): Promise<void> {
  const directory = join(volumesOf(host).directory, basename(path));
  const mark = join(directory, unsoundMark);
  // The archive may have brought a mark, or a link of its name.
  await rm(mark, { force: true, recursive: true });
  if (waits) await writeFile(mark, "", { flag: "wx", flush: true });
  await syncDirectory(directory);
}

/** Deletes the staged directories that no volume has got. The caller holds the cluster's lock. */
export async function sweepStaged(host: BackupHost, used: readonly string[]): Promise<void> {
  if (host.volumes === undefined) return;
  const { directory, stagedMarks: marks } = host.volumes;
  for (const name of (await readdir(marks).catch(unlessMissing)) ?? []) {
    // By name: the data directory may have had another path.
    if (used.every((path) => basename(path) !== name)) await removeTree(join(directory, name));
    await rm(join(marks, name), { force: true });
  }
  await sweepPaths(host);
}
