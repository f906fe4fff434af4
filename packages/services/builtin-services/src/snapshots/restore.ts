import { linkCheckKey } from "@revoada/backup/internal/service";
import type { Catalog } from "@revoada/fabric";
import type { CoreContext } from "@revoada/host/internal/service";

/** Makes the restore of a snapshot keep what belongs to this cluster's machines. `catalog` must be a plain object. Loads `@revoada/backup` on first use. */
export function keepingMachines(catalog: Catalog, started: Promise<CoreContext>): Catalog {
  return {
    ...catalog,
    async restore(chunks, options) {
      const context = await started;
      const { restoreSnapshot } = await import("@revoada/backup");
      const isOnLink = context.service(linkCheckKey) ?? (() => true);
      return restoreSnapshot({ ...context, catalog, isOnLink }, chunks, options);
    },
  };
}
