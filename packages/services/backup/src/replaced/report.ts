import { listAppData } from "../app-data.ts";
import { holdOn, type Replacement, weekMs } from "../core/replaced.ts";
import type { BackupHost } from "../host.ts";
import { stateRecord } from "../store.ts";
import { readReplaced } from "./store.ts";

/** What apps write outside of claims, and what restores have replaced. */
export interface DataOnDisks {
  readonly paths: readonly { readonly node: string; readonly path: string; readonly namespaces: readonly string[] }[];
  /** For how long replaced data is kept at least. */
  readonly keepMs: number;
  readonly replaced: readonly (Replacement & {
    /** What is left of its week. */
    readonly leftMs: number;
    /** What else it waits for: a whole backup, or its owner, because the data that took its place is gone. */
    readonly hold: "backup" | "owner" | undefined;
  })[];
}

/** Asks no node. Works also in a cluster that does not use backups. */
export async function readDataOnDisks(
  host: Pick<BackupHost, "catalog" | "objects" | "random">,
  options: { readonly consistency?: "stale" },
): Promise<DataOnDisks> {
  const state = (await stateRecord.get(host, options)) ?? {};
  const { volumes, paths } = await listAppData(host, state);
  return {
    keepMs: weekMs,
    paths: paths.flatMap(({ node, path, namespaces }) => (node && path ? { node, path, namespaces } : [])),
    replaced: (await readReplaced(host, options)).map((entry) => ({
      ...entry,
      leftMs: Math.max(0, weekMs - entry.keptMs),
      hold: holdOn(entry, state, [...volumes, ...paths]),
    })),
  };
}
