import { shortId } from "@revoada/fabric";
import type { NodeService, ServiceContext, ServiceProblem } from "../../service.ts";

function problemsOf({ cluster, nodes }: ServiceContext): readonly ServiceProblem[] {
  const full = cluster.isRunning() ? cluster.health().fullDisks : undefined;
  if (full === undefined) return [];
  const names = full.nodes.map((id) => nodes.list().find((node) => node.id === id)?.name ?? shortId(id)).join(", ");
  const message = full.refusesGrowth
    ? `new data is refused, because the disk is full on ${names}. Free space there, or delete resources or keys`
    : `the disk is full on ${names}. Free space there`;
  return [{ subject: "disk", message, failsHealth: true }];
}

/** Lets every node name the voters whose disks are full. */
export function diskService(): NodeService {
  return {
    name: "disk",
    create() {
      let started: ServiceContext | undefined;
      return {
        start(context) {
          started = context;
        },
        problems: () => (started === undefined ? [] : problemsOf(started)),
      };
    },
  };
}
