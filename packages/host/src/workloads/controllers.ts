import type { Cluster } from "@revoada/cluster";
import {
  isFabricError,
  objectCatalog,
  privateCatalog,
  type AgentAccess,
  type ClusterAccess,
  type ClusterNodes,
  type Duty,
  type FormatRegistry,
  type Random,
} from "@revoada/fabric";
import { foundWorkloads, sleep, type TaskContext, workloadDuty, workloadKeys } from "@revoada/workload";
import { faceExtensions } from "../faces/extensions.ts";
import { runFaceControllers } from "../faces/face-controllers.ts";
import type { FaceHost } from "../faces/face-host.ts";
import { storedObjectCodec } from "../faces/object-codec.ts";

const retryMs = 500;

export interface ControllerParts {
  readonly cluster: Cluster;
  readonly nodes: ClusterNodes;
  readonly access: ClusterAccess;
  readonly faces: Pick<FaceHost, "settings">;
  readonly pods: { readonly agents: AgentAccess };
}

/** The duty that runs the scheduler, the built-in controllers and the controllers of faces. Waits for the node's services. */
export function controllersOf(parts: Promise<ControllerParts>, formats: FormatRegistry, random: Random): Duty {
  return {
    name: "workloads",
    kind: "singleton",
    revokeOnEviction: true,
    async start(context) {
      const { cluster, nodes, access, faces, pods } = await parts;
      const { catalog, clock, logger } = context;
      const codec = storedObjectCodec(formats);
      const extensions = await faceExtensions(faces.settings);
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
      const faceControllers = runFaceControllers(extensions, {
        ...{ nodes, access, clock, random, logger },
        objects: objectCatalog(catalog, codec),
        agents: pods.agents,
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
export async function markFounded(cluster: Cluster, context: TaskContext): Promise<void> {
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
