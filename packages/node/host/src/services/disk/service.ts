import type { NodeService, ServiceProblem } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { CoreContext } from "../../service.ts";

type Needs = Pick<CoreContext, "cluster" | "nodes">;

function problemsOf({ cluster, nodes }: Needs): readonly ServiceProblem[] {
  const full = cluster.isRunning() ? cluster.health().fullDisks : undefined;
  if (full === undefined) return [];
  const names = full.nodes.map((id) => nodes.list().find((node) => node.id === id)?.name ?? shortId(id)).join(", ");
  const message = full.refusesGrowth
    ? `new data is refused, because the disk is full on ${names}. Free space there, or delete resources or keys. See: revoada df`
    : `the disk is full on ${names}. Free space there. See: revoada df`;
  return [{ subject: "disk", message, failsHealth: true }];
}

/** Lets every node name the voters whose disks are full. */
export function diskService(): NodeService<Needs> {
  return { name: "disk", create: () => ({ start: () => undefined, problems: problemsOf }) };
}
