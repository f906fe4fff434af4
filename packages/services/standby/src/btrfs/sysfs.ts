/** The kernel's files about the device and the allocations of a mounted pool. A container may hide them, or mount them read-only. */
import { existsSync, readFileSync } from "node:fs";
import { readdir, readFile, realpath, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { ignore, unlessMissing } from "@revoada/utils";
import { diskSpaceAt } from "@revoada/utils/node";
import { mountsBelow } from "@revoada/utils/runtime";
import type { Space } from "../core/space.ts";

const fileSystems = "/sys/fs/btrfs";

export async function deviceAt(target: string): Promise<string> {
  return (await mountsBelow(target)).find(({ path }) => path === target)?.source ?? "";
}

export async function hasDeletedFile(device: string): Promise<boolean> {
  const file = await readFile(join("/sys/block", basename(device), "loop/backing_file"), "utf8").catch(unlessMissing);
  return file?.endsWith(" (deleted)\n") === true;
}

/** A loop device turns the discards of `fstrim` into holes in its file. The setting outlasts the use of the device. */
export async function setDiscards(device: string, state: "on" | "off"): Promise<void> {
  const queue = join("/sys/block", basename(device), "queue");
  await readFile(join(queue, "discard_max_hw_bytes"), "utf8")
    .then((most) => writeFile(join(queue, "discard_max_bytes"), state === "on" ? most : "0"))
    .catch(ignore("holes in a pool's file are also filled afterwards"));
}

/** Of the file system at a mount point. */
export async function uuidAt(target: string): Promise<string | undefined> {
  const source = await deviceAt(target);
  if (source === "") return undefined;
  const device = basename((await realpath(source).catch(unlessMissing)) ?? source);
  const uuids = (await readdir(fileSystems).catch(unlessMissing)) ?? [];
  return uuids.find((one) => existsSync(join(fileSystems, one, "devices", device)));
}

/** The file of this name for each device of a file system. */
export async function deviceFiles(uuid: string, name: string): Promise<readonly string[]> {
  const directory = join(fileSystems, uuid, "devinfo");
  const devices = (await readdir(directory).catch(unlessMissing)) ?? [];
  return devices.map((device) => join(directory, device, name));
}

/** True unless sysfs shows that a file system has no quotas. */
export function hasQuotas(uuid: string | undefined): boolean {
  return uuid === undefined || existsSync(join(fileSystems, uuid, "qgroups"));
}

/** The kernel refuses it while the file system has less than ten times as much. Before Linux 6.0, they have up to 1 GiB. */
export async function setChunkSize(uuid: string | undefined, bytes: number): Promise<void> {
  if (uuid === undefined) return;
  for (const kind of ["data", "metadata"])
    await writeFile(join(fileSystems, uuid, "allocation", kind, "chunk_size"), String(bytes)).catch(
      ignore("larger chunks only take more room"),
    );
}

/** What a file system knows of its own space. */
export type OwnSpace = Omit<Space, "reservedBytes" | "spareBytes">;

/** Measures a mounted file system. statfs(2) alone lags by a commit, which is up to 30 s. */
export interface Meter {
  readonly uuid: string | undefined;
  space(): Promise<OwnSpace>;
  /** The chunks of data, plus the writes that are not placed yet. It is cheap, and jumps when a program begins to write fast. */
  pulseBytes(): number;
  /** The largest chunk of data that it would make. */
  maxChunkBytes(): number;
  /** The size of all chunks, and what is in them or about to be. Undefined if sysfs is hidden. */
  allocation(): { readonly chunkBytes: number; readonly dataBytes: number; readonly metadataBytes: number } | undefined;
}

export async function meterAt(target: string): Promise<Meter> {
  const uuid = await uuidAt(target);
  // These files are counters in memory, so the reads do not block.
  const read = (name: string): number =>
    uuid === undefined ? 0 : Number(readFileSync(join(fileSystems, uuid, "allocation", name), "utf8"));
  const pending = (): number => read("data/bytes_may_use") + read("data/bytes_reserved");
  return {
    uuid,
    async space() {
      const { freeBytes, totalBytes } = await diskSpaceAt(target);
      const pendingBytes = pending();
      const dataGroupsBytes = read("data/total_bytes");
      const dataBytes = read("data/bytes_used");
      const metadataBytes = read("metadata/bytes_used");
      return {
        capacityBytes: totalBytes,
        usedBytes: uuid === undefined ? totalBytes - freeBytes : dataBytes + metadataBytes,
        pendingBytes,
        freeBytes: Math.max(0, freeBytes - pendingBytes),
        metadataFreeBytes: totalBytes - dataGroupsBytes - read("system/total_bytes") - metadataBytes,
        dataGroupsFreeBytes: dataGroupsBytes - dataBytes - pendingBytes,
      };
    },
    pulseBytes: () => read("data/total_bytes") + read("data/bytes_may_use"),
    maxChunkBytes() {
      const isSettable = existsSync(join(fileSystems, uuid ?? "", "allocation/data/chunk_size"));
      return Math.min(isSettable ? read("data/chunk_size") : 2 ** 30, 2 ** 30);
    },
    allocation() {
      if (uuid === undefined) return undefined;
      return {
        chunkBytes: read("data/total_bytes") + read("metadata/total_bytes") + read("system/total_bytes"),
        dataBytes: read("data/bytes_used") + pending(),
        metadataBytes: read("metadata/bytes_used"),
      };
    },
  };
}
