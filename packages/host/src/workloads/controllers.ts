import { isFabricError, objectCatalog, privateCatalog, type AgentAccess, type Duty } from "@revoada/fabric";
import { defaultFormats, storedObjectCodec } from "@revoada/format";
import type { ClusterOperations } from "@revoada/formation";
import { foundWorkloads, sleep, type TaskContext, workloadDuty, workloadKeys } from "@revoada/workload";
import { runFaceControllers } from "../faces/face-controllers.ts";
import type { ServiceContext } from "../service.ts";

const retryMs = 500;

/** The duty that runs the scheduler, the built-in controllers and the controllers of faces. Waits for the node's services. */
export function controllersOf(node: Promise<ServiceContext>, agents: AgentAccess): Duty {
  return {
    name: "workloads",
    kind: "singleton",
    revokeOnEviction: true,
    async start(context) {
      const { cluster, nodes, access, faces, random } = await node;
      const { catalog, clock, logger } = context;
      const codec = storedObjectCodec(defaultFormats());
      const builtIn = await workloadDuty({
        codec,
        nodes: () => nodes,
        random,
        placement: () => cluster.declaration.strategy.placement,
        sessions: () => cluster.declaration.strategy.sessions,
        leases: cluster.catalog().leases,
        certificateAuthority: () => access.certificateAuthority(),
        onAuthorityChange: (listener) => access.onChange?.(listener) ?? (() => undefined),
      }).start(context);
      const stop = new AbortController();
      const faceControllers = runFaceControllers(faces, {
        ...{ nodes, access, clock, random, logger },
        objects: objectCatalog(catalog, codec),
        agents,
        signal: AbortSignal.any([context.signal, stop.signal]),
      });
      return {
        async [Symbol.asyncDispose]() {
          stop.abort();
          await Promise.all([builtIn[Symbol.asyncDispose](), faceControllers]);
        },
      };
    },
  };
}

/** Marks a new cluster as having no dormant objects, as soon as it accepts writes. */
export async function markFounded(cluster: ClusterOperations, context: TaskContext): Promise<void> {
  while (!context.signal.aborted) {
    try {
      return await foundWorkloads(privateCatalog(cluster.catalog(), workloadKeys));
    } catch (error) {
      // The write is idempotent, so an unknown outcome is retried too.
      if (!isFabricError(error) || !(error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN"))
        return context.logger.error("failed to activate workloads; apply them again", { error });
    }
    await sleep(retryMs, context);
  }
}
