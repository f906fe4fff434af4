/** Divides what a pool takes of its disk among its purposes. */
import type { PoolUsage } from "@revoada/pod-host/internal/keys";
import { holdersOf, type VolumeRecord } from "./record.ts";
import type { Space } from "./space.ts";

/** What a node knows of one of its pools. */
export interface PoolFigures extends Pick<Space, "reservedBytes" | "usedBytes"> {
  /** The size of the live files, if the primary has measured them. */
  readonly fileBytes: number | undefined;
  /** What only the set-aside writes have. Undefined if there are none. */
  readonly setAsideBytes: number | undefined;
}

const nothing = { dataBytes: 0, historyBytes: 0, copyBytes: 0, setAsideBytes: 0, spareBytes: 0 };

function stateOf(record: VolumeRecord | undefined, node: string): PoolUsage["state"] {
  // A search decides which pool has the newest data, and a deletion needs no command.
  if (record?.isSearching === true || record?.isDeleted === true) return "used";
  if (record === undefined || !holdersOf(record).includes(node)) return "unused";
  if (record.isReplaced === true) return "replaced";
  return record.isUnused === true ? "unused" : "used";
}

/** The amounts add up to `reservedBytes`. Snapshots share their blocks, so the history is what the files and the set-aside writes leave. */
export function dividePool(
  record: VolumeRecord | undefined,
  node: string,
  figures: PoolFigures,
): Pick<PoolUsage, "state" | keyof typeof nothing> {
  const { reservedBytes, fileBytes } = figures;
  const state = stateOf(record, node);
  const isOnlySetAside = record?.retired.includes(node) === true && figures.setAsideBytes !== undefined;
  if (state !== "used" || isOnlySetAside) return { state, ...nothing, setAsideBytes: reservedBytes };
  const usedBytes = Math.min(figures.usedBytes, reservedBytes);
  const setAsideBytes = Math.min(figures.setAsideBytes ?? 0, usedBytes);
  const restBytes = usedBytes - setAsideBytes;
  const common = { state, ...nothing, setAsideBytes, spareBytes: reservedBytes - usedBytes };
  if (record?.primary !== node || record.preparation !== undefined) return { ...common, copyBytes: restBytes };
  const dataBytes = Math.min(fileBytes ?? restBytes, restBytes);
  if ((record.history ?? []).length > 0) return { ...common, dataBytes, historyBytes: restBytes - dataBytes };
  return { ...common, dataBytes, spareBytes: reservedBytes - setAsideBytes - dataBytes };
}
