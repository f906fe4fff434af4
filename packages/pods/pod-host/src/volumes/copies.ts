/** The old and the new directory of a held claim. Once the hold has ended, the catalog names one of them, and the other's node deletes its own. */
import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { readJsonFile } from "@revoada/fabric/node";
import { retry, sleepOrThrow } from "@revoada/utils";
import { writeDurably } from "@revoada/utils/node";
import { removeTree, runTool } from "@revoada/utils/runtime";
import { usableObject, uuidOf } from "@revoada/workload/internal/controller";
import { holdRef, type PersistentVolume, placeOfVolume, type VolumeHold } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { directoryName, keptMark } from "../pods/local-volumes.ts";
import { allStored } from "./claims.ts";
import { type ClaimName, claimText, volumeDirectory, type VolumeNode } from "./context.ts";
import { VolumeError } from "./errors.ts";

const pollMs = 250;
const syncTimeoutMs = 3_600_000;

/** The content of a file in `unsettled`. */
interface Unsettled {
  readonly claim: ClaimName;
  readonly hold: string;
  readonly volume: string;
  /** Its name in `claims`. */
  readonly directory: string;
  readonly isNew: boolean;
  readonly epoch: number;
}

/** Dispose of it once nothing writes to it any more. */
export interface NewCopy extends AsyncDisposable {
  readonly path: string;
  /** Puts what has been written on the disk. */
  sync(): Promise<void>;
}

async function findHold({ objects }: VolumeNode, claim: ClaimName, id: string): Promise<VolumeHold | undefined> {
  const stored = await objects.get(holdRef(claim));
  return stored?.lease !== undefined && objectOf(stored).metadata.uid === id ? objectOf(stored) : undefined;
}

/** Throws `VOLUME_INTERRUPTED` unless this hold is in force. */
export async function requireHold(
  context: VolumeNode,
  claim: ClaimName,
  id: string,
): Promise<{ readonly volume: string; readonly source: string; readonly target: string }> {
  const { volume, source = "", target } = (await findHold(context, claim, id))?.spec ?? {};
  if (volume !== undefined && target !== undefined) return { volume, source, target };
  throw new VolumeError("VOLUME_INTERRUPTED", `claim ${claimText(claim)} is no longer held`);
}

/** Changes when a snapshot is restored or the node joins anew. The catalog may then be older than the disk. */
async function epochOf({ objects, node }: VolumeNode): Promise<number> {
  return (await objects.get({ kind: "Node", name: node.name }))?.createRevision ?? 0;
}

async function record(context: VolumeNode, entry: Omit<Unsettled, "epoch">): Promise<string> {
  const name = `${uuidOf(context.random.bytes(16))}.json`;
  const file = join(volumeDirectory(context, "unsettled"), name);
  const text = JSON.stringify({ ...entry, epoch: await epochOf(context) });
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeDurably(file, [Buffer.from(text)], { mode: 0o600 });
  return file;
}

async function deleteIfObsolete(context: VolumeNode, entry: Unsettled): Promise<void> {
  const { objects, logger } = context;
  while ((await findHold(context, entry.claim, entry.hold)) !== undefined) await sleepOrThrow(pollMs, context);
  // A switch expects its hold, so none can follow this read.
  const stored = await objects.get({ kind: "PersistentVolume", name: entry.volume });
  const inUse = stored && placeOfVolume(objectOf<PersistentVolume>(stored));
  if (basename(inUse ?? "") === entry.directory) return;
  // An operator's volume may share the directory, or a part of it.
  const all = await allStored(context, { group: "", kind: "PersistentVolume" });
  if (all.some((one) => placeOfVolume(usableObject(one))?.split("/").includes(entry.directory))) return;
  const path = join(volumeDirectory(context, "claims"), entry.directory);
  const isCertain = (entry.isNew || inUse !== undefined) && entry.epoch === (await epochOf(context));
  if (isCertain && !existsSync(keptMark(path))) await removeTree(path);
  else if (existsSync(path)) logger.warn("keeping a copy of a volume that no claim uses", { path });
}

/** Acts on a file in `unsettled` once its hold has ended. */
export function settle(context: VolumeNode, file: string): void {
  void retry("failed to delete an obsolete copy of a volume", context, async () => {
    const entry = readJsonFile<Unsettled>(file);
    if (entry !== undefined && /^[^./][^/]*$/.test(entry.directory)) await deleteIfObsolete(context, entry);
    await rm(file, { force: true });
  });
}

/** Makes an empty directory on the target of a hold. It is deleted unless the hold switches to it. */
export async function newCopy(context: VolumeNode, claim: ClaimName, hold: string): Promise<NewCopy> {
  const { volume, target } = await requireHold(context, claim, hold);
  if (target !== context.node.name)
    throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(claim)} is held for node ${target}`);
  const directory = directoryName(claim, uuidOf(context.random.bytes(16)));
  const path = join(volumeDirectory(context, "claims"), directory);
  const file = await record(context, { claim, hold, volume, directory, isNew: true });
  await mkdir(path, { recursive: true }).catch((error: unknown) => {
    settle(context, file);
    throw error;
  });
  return {
    path,
    sync: async () => {
      await runTool(["sync", "-f", path], { timeoutMs: syncTimeoutMs, signal: context.signal });
    },
    [Symbol.asyncDispose]: async () => settle(context, file),
  };
}

/** Deletes a claim's present directory if the hold switches to another. One that this node did not provision stays. */
export async function retireCopy(context: VolumeNode, claim: ClaimName, hold: string, path: string): Promise<void> {
  if (dirname(resolve(path)) !== volumeDirectory(context, "claims")) return;
  const { volume } = await requireHold(context, claim, hold);
  const entry = { claim, hold, volume, directory: basename(resolve(path)), isNew: false };
  // A full disk is a reason to move a volume.
  await record(context, entry).then(
    (file) => settle(context, file),
    async () => {
      const unrecorded = { ...entry, epoch: await epochOf(context) };
      void retry("failed to delete an obsolete copy of a volume", context, () => deleteIfObsolete(context, unrecorded));
    },
  );
}
