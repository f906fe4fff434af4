import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { writeDurably } from "@revoada/utils/node";
import { CsiError } from "./core/errors.ts";

/** A path that a driver was asked to mount. It is recorded before the call. */
export interface Step {
  readonly path: string;
  /** False until the driver has confirmed it. */
  readonly isDone: boolean;
}

export interface Target extends Step {
  readonly pod: string;
  readonly needsOwnership: boolean;
  /** Its removal has begun, so it may be half gone. */
  readonly isLeaving?: boolean;
}

/** All that is needed to undo the mounts of one volume without the cluster. Holds no secret. */
export interface VolumeRecord {
  readonly version: 1;
  /** A hash of the driver and the handle. */
  readonly key: string;
  readonly driver: string;
  readonly handle: string;
  /** The uid of the VolumeAttachment under which it was mounted. */
  readonly attachment: string | undefined;
  readonly staging: Step | undefined;
  /** The last one stays until the volume is unstaged. */
  readonly targets: readonly Target[];
}

function parseRecord(text: string): VolumeRecord | undefined {
  try {
    const record = JSON.parse(text) as VolumeRecord;
    return record.version === 1 && record.targets.every(({ path }) => path.startsWith("/")) ? record : undefined;
  } catch {
    return undefined;
  }
}

export async function readRecords(directory: string): Promise<readonly VolumeRecord[]> {
  const records: VolumeRecord[] = [];
  for (const name of (await readdir(directory)).filter((one) => one.endsWith(".json"))) {
    const file = join(directory, name);
    const record = parseRecord(await readFile(file, "utf8"));
    if (record === undefined)
      throw new CsiError(
        "CSI_INVALID",
        `${file} is damaged or from a newer release: unmount its volume, then delete it`,
      );
    records.push(record);
  }
  return records;
}

/** A record without targets is deleted. */
export function writeRecord(directory: string, record: VolumeRecord): Promise<void> {
  const file = join(directory, `${record.key}.json`);
  return record.targets.length === 0
    ? rm(file, { force: true })
    : writeDurably(file, [Buffer.from(JSON.stringify(record))], { mode: 0o600 });
}
