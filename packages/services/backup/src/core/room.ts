/** Whether the volumes of a restore fit beside the present data, and into their limits. */
import type { PoolRoom } from "@revoada/pod-host/internal/keys";
import { formatBytes } from "@revoada/utils";
import { localClass } from "@revoada/workload/internal/objects";
import { minStandbyBytes } from "./storage.ts";

const mebibyte = 2 ** 20;
/** A claim may come back this much over its limit. That covers the headers of an archive too. */
const overfullBytes = 256 * mebibyte;

/** What one volume takes on its node. */
export interface Need {
  readonly name: string;
  /** The size of its archive, in which files that shared their blocks are separate, and holes are left out. */
  readonly fileBytes: number;
  /** Present if it gets a pool. */
  readonly pool?:
    | { readonly diskBytes: number; readonly limitBytes: number; readonly isLimitGiven: boolean }
    | undefined;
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

const sum = (amounts: readonly number[]): number => amounts.reduce((total, one) => total + one, 0);
const sizeText = (bytes: number): string =>
  bytes % 2 ** 30 === 0 ? `${bytes / 2 ** 30}Gi` : `${Math.ceil(bytes / mebibyte)}Mi`;

export function poolBytesOf(needs: readonly Need[]): number {
  return sum(needs.map(({ pool }) => pool?.diskBytes ?? 0));
}

/** A round limit that leaves the files under the share at which health warns: one of four in each doubling. */
function comfortableLimit({ fileBytes }: Need): string {
  const bytes = Math.max(fileBytes / 0.8, minStandbyBytes);
  const step = 2 ** (Math.floor(Math.log2(bytes)) - 2);
  return sizeText(Math.ceil(bytes / step) * step);
}

function whyOverLimit(need: Need): readonly string[] {
  const { name, fileBytes, pool } = need;
  if (pool === undefined || fileBytes <= pool.limitBytes + (pool.isLimitGiven ? 0 : overfullBytes)) return [];
  const fault = `the files of ${name} take ${formatBytes(fileBytes)}, and its limit is ${sizeText(pool.limitBytes)}`;
  return [`${fault}. It fits with --size ${name}=${comfortableLimit(need)}`];
}

function whyNodeLacksRoom({ node, needs, freeBytes, pools }: NodeRoom): readonly string[] {
  const stagedBytes = sum(needs.map(({ isStaged, fileBytes }) => (isStaged ? fileBytes : 0)));
  const poolBytes = poolBytesOf(needs);
  if (poolBytes > 0 && pools?.obstacle !== undefined) {
    const flags = needs.flatMap(({ name, pool }) => (pool === undefined ? [] : `--class ${name}=${localClass}`));
    return [
      `node ${node} can make no pool: ${pools.obstacle}. To go without copies and history, add ${flags.join(" ")}`,
    ];
  }
  const together = pools?.sharesDisk === true ? stagedBytes + poolBytes : undefined;
  const lack = [
    ...(stagedBytes > 0 ? [{ bytes: together ?? stagedBytes, room: freeBytes }] : []),
    ...(poolBytes > 0 && pools ? [{ bytes: together ?? poolBytes, room: pools.spareBytes }] : []),
  ].find(({ bytes, room }) => bytes > room);
  if (lack === undefined) return [];
  const names = needs.map(({ name }) => name).join(", ");
  const fault = `node ${node} has room for ${formatBytes(Math.max(0, lack.room))} above its reserve, and needs ${formatBytes(lack.bytes)} for ${names}`;
  return [`${fault}. Choose another node with --node, or see what can be freed: revoada df`];
}

/** Why the restore cannot fit, and what would help. */
export function whyNoRoom(rooms: readonly NodeRoom[]): string | undefined {
  const faults = [...rooms.flatMap(({ needs }) => needs.flatMap(whyOverLimit)), ...rooms.flatMap(whyNodeLacksRoom)];
  return faults.length === 0 ? undefined : faults.join("; ");
}

/** For claims that come back as full as they were. */
export function overfullNotes(needs: readonly Need[]): readonly string[] {
  return needs
    .filter(({ fileBytes, pool }) => pool !== undefined && fileBytes > pool.limitBytes)
    .map((need) => `warning: the files of ${need.name} may exceed its limit; raise that to ${comfortableLimit(need)}`);
}
