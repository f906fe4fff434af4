import type { PrivateCatalog } from "@revoada/fabric";
import type { LastBackups } from "./reports.ts";

/** Reads the last whole backup, and the newest that has each volume, such as from the store of a stopped node. */
export async function readLastBackups(catalog: PrivateCatalog): Promise<LastBackups> {
  return (await import("./lost-volumes.ts")).lastBackupsIn(catalog);
}
