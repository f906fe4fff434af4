import type { Call } from "./calls.ts";
import type { BackupHost } from "./host.ts";
import { examinePath, stagePath, swapPath } from "./paths/import.ts";
import { inspectPath } from "./paths/inspect.ts";
import { deleteReplaced, listDirectories } from "./replaced/files.ts";
import type { Restic } from "./restic.ts";
import { exportVolumes } from "./volume-export.ts";
import {
  fillClaim,
  fillPool,
  markUnsound,
  roomForPools,
  roomForVolumes,
  stageVolume,
  sweepStaged,
} from "./volume-import.ts";
import { linkLeftOut, packLeftOut } from "./volume-left-out.ts";
import { checkVolumes, tryUnpacking } from "./volume-trial.ts";

interface VolumeVerbs {
  readonly "check-volumes": typeof checkVolumes;
  readonly try: typeof tryUnpacking;
  readonly export: typeof exportVolumes;
  readonly room: typeof roomForVolumes;
  readonly "pool-room": typeof roomForPools;
  readonly "fill-pool": typeof fillPool;
  readonly fill: typeof fillClaim;
  readonly stage: typeof stageVolume;
  readonly mark: typeof markUnsound;
  readonly sweep: typeof sweepStaged;
  readonly "pack-left-out": typeof packLeftOut;
  readonly "link-left-out": typeof linkLeftOut;
  readonly "inspect-path": typeof inspectPath;
  readonly "examine-path": typeof examinePath;
  readonly "stage-path": typeof stagePath;
  readonly "swap-path": typeof swapPath;
  readonly "list-directories": typeof listDirectories;
  readonly "delete-replaced": typeof deleteReplaced;
}

export type VolumeVerb = keyof VolumeVerbs;

/** What the master that runs restic asks of the nodes that have the volumes. */
export const volumeVerbs: VolumeVerbs = {
  "check-volumes": checkVolumes,
  try: tryUnpacking,
  export: exportVolumes,
  room: roomForVolumes,
  "pool-room": roomForPools,
  "fill-pool": fillPool,
  fill: fillClaim,
  stage: stageVolume,
  mark: markUnsound,
  sweep: sweepStaged,
  "pack-left-out": packLeftOut,
  "link-left-out": linkLeftOut,
  "inspect-path": inspectPath,
  "examine-path": examinePath,
  "stage-path": stagePath,
  "swap-path": swapPath,
  "list-directories": listDirectories,
  "delete-replaced": deleteReplaced,
};

/** One command, on the master that runs restic. */
export interface Job {
  readonly host: BackupHost;
  readonly restic: Restic;
  readonly signal: AbortSignal;
  /** Reports a step, and returns the function that counts its bytes. */
  begin(step: string, totalBytes?: number): (bytes: number) => void;
  /** Tells the client at once what it must know before anything changes. */
  warn(warning: string): void;
  ask<Verb extends VolumeVerb>(
    node: string,
    verb: Verb,
    order: Parameters<VolumeVerbs[Verb]>[1],
    call?: Partial<Call>,
  ): ReturnType<VolumeVerbs[Verb]>;
}
