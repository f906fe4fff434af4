import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { podTokenIssuer } from "@revoada/access";
import { FacePackageError } from "@revoada/fabric/internal";
import { privateCatalog } from "@revoada/fabric/objects";
import { ignore, type TaskContext } from "@revoada/utils";
import { nodeAgent, type NodeAgent } from "@revoada/workload/agent";
import type { FaceWorkerModule } from "@revoada/workload/internal/controller";
import { gitVersionOf, type nodeProblemKeys, workloadKeys } from "@revoada/workload/internal/objects";
import type { KubeletListener } from "../kubelet/listener.ts";
import type { PodHostNeeds } from "../needs.ts";
import { claimDirectory, reclaimVolumes } from "./local-volumes.ts";
import type { NodeNetwork } from "./node-network.ts";
import type { Runtimes } from "./runtimes.ts";
import { staticManifests } from "./static-manifests.ts";
import type { WorkloadOptions } from "./workload-options.ts";

/** What has started before the agent. */
export interface AgentParts {
  readonly task: TaskContext;
  /** The node's IP address. */
  readonly address: string;
  readonly runtimes: Runtimes;
  /** A node without a runtime may get its network later. */
  readonly network: () => NodeNetwork | undefined;
  readonly port: KubeletListener["port"];
  /** Tells the cluster about a problem of the node. An empty message withdraws it. */
  readonly announce: (problem: keyof typeof nodeProblemKeys, message: string) => void;
}

/** The OOM killer spares `Guaranteed` pods, and would pick the daemon before them. Only root can lower its score. */
function outliveGuaranteedPods(): void {
  writeFile("/proc/self/oom_score_adj", "-999").catch(ignore("only root may do this"));
}

async function loadWorker(faces: PodHostNeeds["faces"], face: string): Promise<FaceWorkerModule> {
  const plugin = faces.find(({ name }) => name === face);
  if (plugin === undefined) throw new FacePackageError(face, "this node's `faces` setting does not list it");
  if (plugin.worker === undefined) throw new FacePackageError(face, "it has no pod worker");
  return (await plugin.worker()) as FaceWorkerModule;
}

/** Starts the agent, which registers the node and runs its pods. */
export function startAgent(options: PodHostNeeds & WorkloadOptions, parts: AgentParts): NodeAgent {
  const { node, cluster, catalog, objects, directory, access, faces, clock, random, logger, metrics } = options;
  const volumes = join(directory, "pods", "volumes");
  const claims = { ...parts.task, node: node.name, objects, random, directory: join(volumes, "claims") };
  const { opened, containers, hasAny } = parts.runtimes;
  const { diskReserveBytes, memoryReserveBytes } = options;
  if (hasAny) void reclaimVolumes(claims);
  if (hasAny) outliveGuaranteedPods();
  const evictions = {
    disk: { reserveBytes: diskReserveBytes, onPressure: (message: string) => parts.announce("diskPressure", message) },
    memory: {
      reserveBytes: memoryReserveBytes,
      onPressure: (message: string) => parts.announce("memoryPressure", message),
    },
  };
  return nodeAgent({
    runsAsNodeUser: opened.some(({ runsAsNodeUser }) => runsAsNodeUser),
    staticPods: staticManifests(join(directory, "manifests"), faces),
    loadWorker: (face) => loadWorker(faces, face),
    node: {
      id: node.id,
      name: node.name,
      address: parts.address,
      publicAddress: node.publicAddress,
      formerIds: node.formerIds,
    },
    runtimes: opened.map(({ runtime }) => runtime),
    directory: volumes,
    volumePlugins: hasAny ? options.volumes : [],
    devices: hasAny ? options.devices : undefined,
    ...(hasAny ? evictions : {}),
    claimDirectory: (...claim) => claimDirectory(claims, ...claim),
    serviceEnvironment: (pod) => parts.network()?.environment(pod) ?? {},
    drainMs: (pod) => parts.network()?.drainMs(pod) ?? 0,
    isRouted: (pod) => parts.network()?.isRouted(pod) ?? false,
    session: {
      keys: privateCatalog(catalog, workloadKeys),
      leases: catalog.leases,
      strategy: () => cluster.declaration.strategy.sessions,
    },
    nodeInfo: {
      kubeletVersion: gitVersionOf(node.version),
      containerRuntimeVersion: containers?.version ?? "",
    },
    objects,
    issueToken: podTokenIssuer(access, clock),
    onTokenChange: (listener) => access.onChange(listener),
    port: parts.port,
    clock,
    logger,
    metrics,
  });
}
