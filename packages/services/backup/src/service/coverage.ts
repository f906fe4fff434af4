import type { ObjectCatalog, OverviewPathBackup, PrivateCatalog } from "@revoada/fabric";

/** Reads when each path of a machine, and each share without a claim, was last saved. It loads only the code that lists them. */
export async function readPathBackups(host: {
  readonly catalog: PrivateCatalog;
  readonly objects: ObjectCatalog;
}): Promise<readonly OverviewPathBackup[]> {
  return (await import("../coverage.ts")).readPathBackups(host);
}
