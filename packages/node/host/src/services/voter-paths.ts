import type { NodeService, ServiceProblem } from "@revoada/fabric";
import { cutPairs } from "@revoada/utils";
import type { CoreContext } from "../service.ts";

function problemsOf({ cluster, nodes }: CoreContext): readonly ServiceProblem[] {
  if (!cluster.isRunning()) return [];
  return cutPairs(nodes).map(({ nodes: [one, other], cause }) => ({
    subject: "path",
    message: `the voters ${one.name} and ${other.name} do not reach each other: ${cause}`,
    failsHealth: true,
  }));
}

/** Fails the health of every node while two live voters lastingly do not reach each other. */
export function voterPathsService(): NodeService<CoreContext> {
  return { name: "voter-paths", create: () => ({ start: () => undefined, problems: problemsOf }) };
}
