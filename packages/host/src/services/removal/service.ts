import { shortId } from "@revoada/fabric";
import { onAbort } from "@revoada/fabric/util";
import { ifGone } from "@revoada/workload/objects";
import { answerOn } from "../../control/plain.ts";
import type { NodeService, ServiceContext, ServiceProblem } from "../../service.ts";
import { ownVolumesProtocol } from "./protocol.ts";
import { strandedVoters, toFillSeat } from "./stranded-voters.ts";

/** The condition `degraded` fails health already. These add the way out. */
function problemsOf({ cluster }: ServiceContext): readonly ServiceProblem[] {
  const names = cluster.names();
  return strandedVoters(cluster.formation()).map((id) => {
    const name = names.of(id) ?? shortId(id);
    const message = names.isDisplaced(id)
      ? `the voter ${name} was removed. ${toFillSeat}`
      : `waiting for node ${name}. ${ifGone(name)}`;
    return { subject: "voter", message, failsHealth: false };
  });
}

function serve(context: ServiceContext): void {
  const answer = answerOn(context.control);
  answer("node.planLeave", async () => ({ volumes: await (await import("./lost-volumes.ts")).ownVolumes(context) }));
  answer("node.planRemoval", async (order) => (await import("./plan.ts")).planRemoval(context, order));
  answer("node.removeGone", async (order, signal) => (await import("./gone.ts")).removeGone(context, order, signal));
  const withdraw = context.transport.handle(ownVolumesProtocol, {
    onRequest: async (_, { peer }) => (await import("./lost-volumes.ts")).answerOwnVolumes(context, peer),
  });
  onAbort(context.signal, withdraw);
}

/** Tells what the loss of a node costs, and frees what a machine held that is gone. */
export function removalService(): NodeService {
  return {
    name: "removal",
    create() {
      let started: ServiceContext | undefined;
      return {
        problems: () => (started?.cluster.isRunning() === true ? problemsOf(started) : []),
        start(context) {
          started = context;
          serve(context);
        },
      };
    },
  };
}
