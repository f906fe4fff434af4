/** The list of services that every node has, over the core. */
import { join } from "node:path";
import { InvalidValueError, type ServiceHost } from "@revoada/fabric";
import { podAccessKey } from "@revoada/fabric/internal";
import { programsKey } from "@revoada/pod-host/internal";
import { refuseUnknown } from "@revoada/utils";
import type { Composition } from "../composition.ts";
import { ballastName } from "../data-directory/paths.ts";
import { retentionDefaults } from "../defaults.ts";
import { coreOptionNames, type CoreOptions } from "../options.ts";
import { type HostParts, startCore } from "../start/start-core.ts";
import { addressService } from "./addresses.ts";
import { Ballast } from "./disk/ballast.ts";
import { clockService } from "./clocks.ts";
import { diskService } from "./disk/service.ts";
import { workloads } from "./factories.ts";
import { failingFacesService } from "./failing-faces.ts";
import { failingTasksService } from "./failing-tasks.ts";
import { healthChecksService } from "./health-checks.ts";
import { lostKeysService } from "./lost-keys.ts";
import { incidentService } from "./incidents/service.ts";
import { overviewService } from "./overview/service.ts";
import { featureStatus, withFeatures, withProvided, withProvides } from "./released/bridge.ts";
import type { HostedNode, NodeService } from "./released/types.ts";
import { removalService } from "./removal/service.ts";
import { snapshotService } from "./snapshots/service.ts";
import { withWayBack } from "./snapshots/way-back.ts";
import { voterPathsService } from "./voter-paths.ts";

/** What a node is made of, and how it comes to its cluster. */
export interface NodeOptions extends CoreOptions {
  /** Such as `workloads()` and `content()`. A node with a face has `workloads()` without runtimes by default. */
  readonly services?: readonly NodeService[] | undefined;
  /** The snapshots that a voter keeps in its data directory. Default: five, 15 minutes apart. `keep: 0` saves none. */
  readonly snapshots?: { readonly keep?: number | undefined; readonly intervalMs?: number | undefined } | undefined;
  /** How long an Event is kept, and how many incidents, from 1 to 100. Give all nodes the same. Default: an hour, and 100. */
  readonly retention?: { readonly eventMs?: number | undefined; readonly incidents?: number | undefined } | undefined;
}

function checkRetention({ retention = {} }: NodeOptions): void {
  refuseUnknown("retention", retention, ["eventMs", "incidents"]);
  const { eventMs = 1000, incidents = 1 } = retention;
  if (!Number.isFinite(eventMs) || eventMs < 1000)
    throw new InvalidValueError("retention.eventMs", eventMs, "at least 1000");
  if (!Number.isInteger(incidents) || incidents < 1 || incidents > retentionDefaults.incidents)
    throw new InvalidValueError(
      "retention.incidents",
      incidents,
      `a whole number from 1 to ${retentionDefaults.incidents}`,
    );
}

/** Throws `FABRIC_INVALID_VALUE`. */
function checkServices(options: NodeOptions): void {
  refuseUnknown("node", options, [...coreOptionNames, "services", "snapshots", "retention"]);
  const { services = [] } = options;
  refuseUnknown("snapshots", options.snapshots ?? {}, ["keep", "intervalMs"]);
  const { keep = 0, intervalMs = 1000 } = options.snapshots ?? {};
  if (!Number.isInteger(keep) || keep < 0) throw new InvalidValueError("snapshots.keep", keep, "a whole number");
  if (!(intervalMs >= 1000)) throw new InvalidValueError("snapshots.intervalMs", intervalMs, "at least 1000");
  const repeated = services.find((one, index) => services.findIndex((other) => other.name === one.name) < index);
  if (repeated !== undefined) throw new InvalidValueError("services", repeated.name, "each service once");
}

/** Starts the node of a data directory, founding or joining a cluster if it has none. On failure, everything that it acquired is released. */
export async function hostNode(options: NodeOptions, parts: HostParts): Promise<HostedNode> {
  checkServices(options);
  checkRetention(options);
  let service: ServiceHost["service"] = () => undefined;
  const composition: Composition = {
    async addServices(set, faces) {
      service = (key) => set.find(key);
      await set.add([
        incidentService(options.retention?.incidents),
        overviewService(),
        addressService(),
        snapshotService(options.snapshots),
        removalService(),
        voterPathsService(),
        diskService(),
        failingTasksService(),
        failingFacesService(),
        clockService(),
        healthChecksService(),
        lostKeysService(),
        ...(options.services ?? []).map(withProvides),
      ]);
      // Faces need the controllers and the agents' calls.
      if (faces.length > 0 && set.find(podAccessKey) === undefined) await set.add([withProvides(workloads())]);
      if (set.find(programsKey) !== undefined && !set.duties().some(({ name }) => name === "workloads"))
        await set.add([(await import("./controllers.ts")).controllerService(options.retention?.eventMs)]);
    },
    contextOf: withProvided,
    statusOf: featureStatus,
    openDisk: (directory, clock, logger) => new Ballast(join(directory, ballastName), clock, logger),
  };
  try {
    return withFeatures(await startCore(options, parts, composition), service);
  } catch (error) {
    throw await withWayBack(options.directory, error);
  }
}
