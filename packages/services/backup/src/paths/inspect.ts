/** Tells the master, before anything is frozen, what a path of this machine is and how it can be copied. */
import { lstat } from "node:fs/promises";
import { isFabricError } from "@revoada/fabric";
import { freeBytesAt } from "@revoada/fabric/node";
import { unlessMissing } from "@revoada/utils";
import type { Call } from "../calls.ts";
import type { PathEntry } from "../core/manifest.ts";
import { mayFreeze, usesAny } from "../core/volumes.ts";
import type { BackupHost } from "../host.ts";
import { exceeds, measure } from "../volume-files.ts";
import { resolvePath, standingOf } from "./location.ts";

/** A slow disk copies this much. A path that would take longer than the longest freeze is not frozen at all. */
const bytesPerMs = 50_000;
/** So little is also uploaded within a freeze. */
const smallBytes = 64 * 2 ** 20;

export interface InspectOrder {
  readonly entry: PathEntry;
  readonly repositories: readonly string[];
  readonly maxFreezeMs: number;
  /** Absent if its owner wants it at any size. */
  readonly maxBytes: number | undefined;
}

export type Inspection =
  | { readonly type: "missing" | "large" }
  | { readonly type: "foreign"; readonly why: string }
  | {
      readonly type: "directory" | "file";
      readonly resolved: string;
      /** As in `Standing`. */
      readonly own: readonly string[];
      readonly isLive: boolean;
    };

async function canFreeze({ volumes }: BackupHost, entry: PathEntry): Promise<boolean> {
  try {
    await volumes?.checkFreezer?.((pod) => usesAny(pod, [entry]) && mayFreeze(pod));
    return true;
  } catch (error) {
    if (isFabricError(error, "RUNTIME_UNSUPPORTED")) return false;
    throw error;
  }
}

export async function inspectPath(host: BackupHost, order: InspectOrder, { signal }: Call): Promise<Inspection> {
  const { entry, maxBytes = Infinity } = order;
  if (host.volumes === undefined) return { type: "missing" };
  const resolved = await resolvePath(entry.path ?? "/");
  const { foreign, own } = await standingOf(host, resolved, order.repositories);
  if (foreign !== undefined) return { type: "foreign", why: foreign };
  const stats = await lstat(resolved).catch(unlessMissing);
  // A link is left only if it leads nowhere.
  if (stats === undefined || stats.isSymbolicLink()) return { type: "missing" };
  if (!stats.isDirectory() && !stats.isFile()) return { type: "foreign", why: "it is a socket, a pipe or a device" };
  const tree = { path: resolved, without: [...(entry.without ?? []), ...own] };
  if (stats.isFile() ? stats.size > maxBytes : await exceeds(host, tree, maxBytes, signal)) return { type: "large" };
  const bytes = stats.isFile() ? stats.size : await measure(host, tree, signal);
  const hasRoom = (await freeBytesAt(host.directory)) - 1.5 * bytes > host.volumes.reserveBytes;
  const isQuick = bytes <= smallBytes || (hasRoom && bytes <= bytesPerMs * order.maxFreezeMs);
  const isLive = entry.isLive === true || !isQuick || !(await canFreeze(host, entry));
  return { type: stats.isFile() ? "file" : "directory", resolved, own, isLive };
}
