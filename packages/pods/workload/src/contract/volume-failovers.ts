/** The failovers in which a standby volume has lost writes. The volume carries them itself, since it may have had no pod then. */
import { isRecord } from "@revoada/utils";
import type { PersistentVolume } from "../types/storage.ts";
import { failoversAnnotation, standbyIdOf } from "./standby-volume.ts";

const maxKept = 4;

/** A failover that has lost writes. */
export interface VolumeFailover {
  /** The names of the former and the new primary. */
  readonly from: string;
  readonly to: string;
  /** By the leader's clock. */
  readonly atMs: number;
  /** The most time for which writes were lost. */
  readonly lostWritesMs: number;
}

function isFailover(value: unknown): value is VolumeFailover {
  if (!isRecord(value)) return false;
  const isName = (name: unknown): boolean => typeof name === "string" && /^[\w.-]{1,253}$/.test(name);
  const isTime = (ms: unknown): boolean => typeof ms === "number" && ms >= 0 && ms < 1e14;
  return isName(value["from"]) && isName(value["to"]) && isTime(value["atMs"]) && isTime(value["lostWritesMs"]);
}

/** The last few, the oldest first. None if the annotation is malformed, or is about the data that the volume had before a restore. */
export function failoversOf(volume: PersistentVolume): readonly VolumeFailover[] {
  let noted: unknown;
  try {
    noted = JSON.parse(volume.metadata.annotations?.[failoversAnnotation] ?? "null");
  } catch {
    return [];
  }
  if (!isRecord(noted) || noted["id"] !== standbyIdOf(volume) || !Array.isArray(noted["failovers"])) return [];
  return noted["failovers"]
    .filter(isFailover)
    .slice(-maxKept)
    .map(({ from, to, atMs, lostWritesMs }) => ({ from, to, atMs, lostWritesMs }));
}

/** The volume with one more failover noted. */
export function withFailover(volume: PersistentVolume, failover: VolumeFailover): PersistentVolume {
  const noted = { id: standbyIdOf(volume), failovers: [...failoversOf(volume), failover].slice(-maxKept) };
  const annotations = { ...volume.metadata.annotations, [failoversAnnotation]: JSON.stringify(noted) };
  return { ...volume, metadata: { ...volume.metadata, annotations } };
}
