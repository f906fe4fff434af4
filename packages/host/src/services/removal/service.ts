import { type NodeService, type ServiceMethod, type ServiceProblem, shortId } from "@revoada/fabric";
import { auditFields, onAbort } from "@revoada/fabric/util";
import { ifGone } from "@revoada/workload/objects";
import type { CoreContext } from "../../service.ts";
import { ownVolumesProtocol } from "./protocol.ts";
import { strandedVoters, toFillSeat } from "./stranded-voters.ts";

/** The condition `degraded` fails health already. These add the way out. */
function problemsOf({ cluster }: CoreContext): readonly ServiceProblem[] {
  if (!cluster.isRunning()) return [];
  const names = cluster.names();
  return strandedVoters(cluster.formation()).map((id) => {
    const name = names.of(id) ?? shortId(id);
    const message = names.isDisplaced(id)
      ? `the voter ${name} was removed. ${toFillSeat}`
      : `waiting for node ${name}. ${ifGone(name)}`;
    return { subject: "voter", message, failsHealth: false };
  });
}

const methods: readonly ServiceMethod<CoreContext>[] = [
  {
    name: "node.planLeave",
    answer: async (_, { host }) => ({ volumes: await (await import("./lost-volumes.ts")).ownVolumes(host) }),
  },
  { name: "node.planRemoval", answer: async (order, { host }) => (await import("./plan.ts")).planRemoval(host, order) },
  {
    name: "node.removeGone",
    audit: { input: auditFields("name", "id") },
    answer: async (order, { host, signal }) => (await import("./gone.ts")).removeGone(host, order, signal),
  },
];

function serve(context: CoreContext): void {
  const withdraw = context.transport.handle(ownVolumesProtocol, {
    onRequest: async (_, { peer }) => (await import("./lost-volumes.ts")).answerOwnVolumes(context, peer),
  });
  onAbort(context.signal, withdraw);
}

/** Tells what the loss of a node costs, and frees what a machine held that is gone. */
export function removalService(): NodeService<CoreContext> {
  return { name: "removal", create: () => ({ start: serve, methods, problems: problemsOf }) };
}
