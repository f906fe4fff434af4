import type { NodeService, ServiceMethod, ServiceProblem } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { type CoreContext, hasRuntimeKey, hasVolumesKey } from "@revoada/host/internal/service";
import { onAbort } from "@revoada/utils";
import { ifGone } from "@revoada/workload/internal/objects";
import { lastBackups, planLeave, planRemoval, removeGone } from "../methods.ts";
import { quorumRemedy } from "../overview/quorum-remedy.ts";
import { hasRuntime } from "./has-runtime.ts";
import { ownVolumesProtocol } from "./protocol.ts";
import { strandedVoters, toFillSeat } from "./stranded-voters.ts";

/** The conditions `degraded` and `no-quorum` fail health already. These add the way out. */
function problemsOf(context: CoreContext): readonly ServiceProblem[] {
  const { cluster } = context;
  if (!cluster.isRunning()) return [];
  // Without a quorum, no node can be removed or join.
  const remedy = cluster.health().condition === "no-quorum" && !cluster.isRemoved() ? quorumRemedy(context) : undefined;
  if (remedy !== undefined) return [{ subject: "voter", message: remedy, failsHealth: false }];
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
  planLeave.handle(async (_, { host }) => ({ volumes: await (await import("./lost-volumes.ts")).ownVolumes(host) })),
  lastBackups.handle(async (_, { host }) => (await import("./lost-volumes.ts")).ownLastBackups(host)),
  planRemoval.handle(async (question, { host }) => (await import("./plan.ts")).planRemoval(host, question)),
  removeGone.handle(async (order, { host, signal }) => (await import("./gone.ts")).removeGone(host, order, signal)),
];

const offers = [
  hasVolumesKey.offer(async (context, id) => (await import("./has-volumes.ts")).hasVolumes(context, id)),
  hasRuntimeKey.offer(hasRuntime),
];

function serve(context: CoreContext): void {
  const withdraw = context.transport.handle(ownVolumesProtocol, {
    onRequest: async (_, { peer }) => (await import("./lost-volumes.ts")).answerOwnVolumes(context, peer),
  });
  onAbort(context.signal, withdraw);
}

/** Tells what the loss of a node costs, and frees what a machine held that is gone. */
export function removalService(): NodeService<CoreContext> {
  return { name: "removal", create: () => ({ start: serve, methods, offers, problems: problemsOf }) };
}
