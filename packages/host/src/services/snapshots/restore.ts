/** Makes the restore of a snapshot keep what belongs to this cluster's machines. Loads `@revoada/backup` on first use. */
import { BlockList } from "node:net";
import type { Catalog } from "@revoada/fabric";
import { answerOn } from "../../control/plain.ts";
import { ownInterfaces } from "../../peers/addresses.ts";
import type { ServiceContext } from "../../service.ts";

/** A node that was given its link holds any address there. */
export function isOnLink({ provided }: ServiceContext, address: string): boolean {
  if ((provided.programs?.addressInterface ?? "none") !== "none") return true;
  const subnets = new BlockList();
  for (const { address: own, cidr, family } of ownInterfaces())
    if (family === "IPv4" && cidr !== null) subnets.addSubnet(own, Number(cidr.split("/")[1]));
  return subnets.check(address);
}

/** `catalog` must be a plain object. */
export function keepingMachines(catalog: Catalog, started: Promise<{ readonly context: ServiceContext }>): Catalog {
  return {
    ...catalog,
    async restore(chunks, options) {
      const { context } = await started;
      const { restoreSnapshot } = await import("@revoada/backup");
      return restoreSnapshot(
        { ...context, catalog, isOnLink: (address) => isOnLink(context, address) },
        chunks,
        options,
      );
    },
  };
}

export function serveSnapshotNotes({ control, catalog }: ServiceContext): void {
  answerOn(control)("snapshot.notes", async () => (await import("@revoada/backup")).readSnapshotNotes(catalog));
}
