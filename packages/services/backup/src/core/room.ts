/** Whether the volumes of a restore fit beside the present data, and which flags would make them. */
import type { PoolRoom } from "@revoada/pod-host/internal/keys";
import { formatBytes } from "@revoada/utils";
import { localClass } from "@revoada/workload/internal/objects";
import { minStandbyBytes } from "./storage.ts";

const mebibyte = 2 ** 20;
/** A pool holds this much more than its claim and still has room for snapshots. It covers the headers of an archive too. */
const overfullBytes = 256 * mebibyte;
/** A suggestion must still work when logs have grown a little. */
const marginBytes = 64 * mebibyte;

/** What one volume takes on its node. */
export interface Need {
  readonly name: string;
  /** The size of its archive, in which files that shared their blocks are separate, and holes are left out. */
  readonly fileBytes: number;
  /** The size of its claim, if it gets a pool. */
  readonly sizeBytes?: number | undefined;
  readonly isSizeGiven: boolean;
  /** Its files are unpacked into a directory. */
  readonly isStaged: boolean;
}

export interface NodeRoom {
  readonly node: string;
  readonly needs: readonly Need[];
  /** What directories may take. */
  readonly freeBytes: number;
  /** Absent if the restore makes no pool. */
  readonly pools?: PoolRoom | undefined;
}

type PoolBytes = (sizeBytes: number) => number;

const sum = (amounts: readonly number[]): number => amounts.reduce((total, one) => total + one, 0);
const sizeText = (bytes: number): string =>
  bytes % 2 ** 30 === 0 ? `${bytes / 2 ** 30}Gi` : `${Math.ceil(bytes / mebibyte)}Mi`;

export function bytesNeeded(needs: readonly Need[], bytesFor: PoolBytes): { staged: number; pools: number } {
  return {
    staged: sum(needs.map(({ isStaged, fileBytes }) => (isStaged ? fileBytes : 0))),
    pools: sum(needs.map(({ sizeBytes }) => (sizeBytes === undefined ? 0 : bytesFor(sizeBytes)))),
  };
}

function exceedsClaim({ fileBytes, sizeBytes = Number.POSITIVE_INFINITY, isSizeGiven }: Need): boolean {
  return fileBytes > sizeBytes + (isSizeGiven ? 0 : overfullBytes);
}

/** Why the needs do not fit on the disks of a node. */
function shortage(
  { node, freeBytes, pools }: NodeRoom,
  needs: readonly Need[],
  bytesFor: PoolBytes,
  margin = 0,
): string | undefined {
  const needed = bytesNeeded(needs, bytesFor);
  if (needed.pools > 0 && pools?.obstacle !== undefined) return `node ${node} can make no pool: ${pools.obstacle}`;
  const together = pools?.sharesDisk === true ? needed.staged + needed.pools : undefined;
  const limits = [
    ...(needed.staged > 0 ? [{ bytes: together ?? needed.staged, room: freeBytes }] : []),
    ...(needed.pools > 0 && pools ? [{ bytes: together ?? needed.pools, room: pools.spareBytes }] : []),
  ];
  const { bytes, room = 0 } = limits.find((limit) => limit.bytes > limit.room - margin) ?? {};
  if (bytes === undefined) return undefined;
  const parts = needs.flatMap(({ name, fileBytes, sizeBytes, isStaged }) => [
    ...(sizeBytes === undefined ? [] : [`a pool of ${formatBytes(bytesFor(sizeBytes))} for ${name}`]),
    ...(isStaged ? [`${formatBytes(fileBytes)} of files for ${name}`] : []),
  ]);
  return `node ${node} has room for ${formatBytes(Math.max(0, room))} above its reserve, and its volumes need ${formatBytes(bytes)} beside their present data (${parts.join(", ")})`;
}

/** A round size of at least this many bytes: one of four in each doubling. */
function roundSize(bytes: number): number {
  const step = 2 ** (Math.floor(Math.log2(Math.max(bytes, minStandbyBytes))) - 2);
  return Math.max(minStandbyBytes, Math.ceil(bytes / step) * step);
}

/** It leaves the claim under the share at which health warns. */
const comfortableSize = ({ fileBytes }: Need): number => roundSize(fileBytes / 0.8);

/** The largest sizes that fit, found by halving all claims. Undefined if none do. */
function sizeFlags(room: NodeRoom, bytesFor: PoolBytes): readonly string[] | undefined {
  for (let divisor = 1; divisor <= 2 ** 24; divisor *= 2) {
    const resized = room.needs.map((need) => {
      if (need.sizeBytes === undefined) return need;
      const smaller = Math.min(need.sizeBytes, Math.max(comfortableSize(need), roundSize(need.sizeBytes / divisor)));
      return { ...need, sizeBytes: exceedsClaim(need) ? comfortableSize(need) : smaller };
    });
    if (shortage(room, resized, bytesFor, marginBytes) !== undefined) continue;
    return resized.flatMap(({ name, sizeBytes = 0 }, at) =>
      sizeBytes === (room.needs[at]?.sizeBytes ?? 0) ? [] : `--size ${name}=${sizeText(sizeBytes)}`,
    );
  }
  return undefined;
}

function classFlags(room: NodeRoom, bytesFor: PoolBytes): readonly string[] | undefined {
  const local = room.needs.map((need) => ({ ...need, sizeBytes: undefined, isStaged: true }));
  if (shortage(room, local, bytesFor, marginBytes) !== undefined) return undefined;
  return room.needs.flatMap(({ name, sizeBytes }) => (sizeBytes === undefined ? [] : `--class ${name}=${localClass}`));
}

function faultsOn(room: NodeRoom, bytesFor: PoolBytes): readonly string[] {
  const overfull = room.needs
    .filter(exceedsClaim)
    .map(
      ({ name, fileBytes, sizeBytes = 0 }) =>
        `the files of ${name} take ${formatBytes(fileBytes)}, and its claim has ${sizeText(sizeBytes)}`,
    );
  return [...overfull, ...[shortage(room, room.needs, bytesFor) ?? []].flat()];
}

/** Why the restore cannot fit, and what would help. Each set of flags that it names fits on all nodes. */
export function whyNoRoom(rooms: readonly NodeRoom[], bytesFor: PoolBytes): string | undefined {
  const short = rooms.filter((room) => faultsOn(room, bytesFor).length > 0);
  if (short.length === 0) return undefined;
  const flagsBy = (first: typeof sizeFlags, second: typeof sizeFlags): readonly string[] => {
    const flags = short.map((room) => first(room, bytesFor) ?? second(room, bytesFor));
    return flags.includes(undefined) ? [] : [flags.flat().join(" ")];
  };
  const choices = [...new Set([...flagsBy(sizeFlags, classFlags), ...flagsBy(classFlags, sizeFlags)])];
  const cramped = short.filter((room) => shortage(room, room.needs, bytesFor) !== undefined);
  const formerPools = cramped.flatMap(({ pools }) => pools?.formerPools ?? []);
  const remedies = [
    ...(choices.length === 0 ? [] : [`It fits with ${choices.join(", or without copies with ")}`]),
    ...(choices.length > 0 && cramped.length === 0
      ? []
      : [`${choices.length === 0 ? "Free" : "Or free"} space, or choose another node with --node`]),
    ...formerPools.slice(0, 3).map((id) => `An earlier restore has left a pool: revoada volume discard --pool ${id}`),
  ];
  return [short.flatMap((room) => faultsOn(room, bytesFor)).join("; "), ...remedies].join(". ");
}

/** For claims that come back as full as they were. */
export function overfullNotes(needs: readonly Need[]): readonly string[] {
  return needs
    .filter(({ fileBytes, sizeBytes = Number.POSITIVE_INFINITY }) => fileBytes > sizeBytes)
    .map(
      (need) =>
        `warning: the files of ${need.name} may exceed its claim; raise its request to ${sizeText(comfortableSize(need))}`,
    );
}
