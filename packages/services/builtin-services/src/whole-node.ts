import type { FacePlugin } from "@revoada/fabric";
import { podAccessKey } from "@revoada/fabric/internal";
import type { HostParts } from "@revoada/host";
import type { NodeFeatures, ServiceList } from "@revoada/host/internal/service";
import { hostNode } from "@revoada/host/node";
import { workloads } from "@revoada/pod-host";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { askWitness } from "@revoada/utils/runtime";
import { WitnessedNodes } from "@revoada/workload/rights";
import { addressService } from "./addresses.ts";
import { diskUsageService } from "./disk-usage/service.ts";
import { formationObjectService } from "./formation-objects.ts";
import { type HostedNode, withFeatures } from "./handle.ts";
import { incidentService } from "./incidents/service.ts";
import { checkOptions, type NodeOptions } from "./options.ts";
import { overviewService } from "./overview/service.ts";
import { removalService } from "./removal/service.ts";
import { podRights } from "./rights/pod-rights.ts";
import { snapshotService } from "./snapshots/service.ts";
import { withWayBack } from "./snapshots/way-back.ts";
import { featureStatus } from "./status.ts";

async function addImpliedServices(
  set: ServiceList,
  faces: readonly FacePlugin[],
  { retention }: NodeOptions,
): Promise<void> {
  // Faces need the controllers and the agents' calls.
  if (faces.length > 0 && set.find(podAccessKey) === undefined) await set.add([workloads()]);
  if (set.find(programsKey) !== undefined && !set.duties().some(({ name }) => name === "workloads"))
    await set.add([(await import("./controllers/service.ts")).controllerService(retention?.eventMs)]);
  if (faces.length > 0) await set.add([formationObjectService()]);
}

function featuresOf(options: NodeOptions): NodeFeatures {
  return {
    services: [
      incidentService(options.retention?.incidents),
      overviewService(),
      addressService(),
      snapshotService(options.snapshots),
      removalService(),
      diskUsageService(),
    ],
    complete: (set, faces) => addImpliedServices(set, faces, options),
    statusOf: featureStatus,
    watchNodes: (parts) => new WitnessedNodes({ ...parts, ask: askWitness }),
    rights: podRights(),
  };
}

/** Starts the node of a data directory as `hostNode` does, with the services that every node has. */
export async function hostWholeNode(options: NodeOptions, parts: Omit<HostParts, "features">): Promise<HostedNode> {
  checkOptions(options);
  try {
    return withFeatures(await hostNode(options, { ...parts, features: featuresOf(options) }));
  } catch (error) {
    throw await withWayBack(options.directory, error);
  }
}
