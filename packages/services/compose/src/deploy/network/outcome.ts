/** The last phase of `up` and `rollback`: waits until visitors can reach the app. */
import { FabricError } from "@revoada/fabric";
import type { Node } from "@revoada/workload/internal/objects";
import { isScheduled } from "../../pod/schedule.ts";
import type { Translation } from "../../types.ts";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { hasCompleted, recentCrash } from "../cluster/service-state.ts";
import { isJob, type LiveWorkload, readLiveWorkloads, serviceOf } from "../cluster/workloads.ts";
import { awaitAddress, describePorts } from "./addresses.ts";
import { awaitHosts, type HostCheck } from "./await-hosts.ts";
import { awaitFloatingAddress } from "./client-address.ts";
import { describeHosts } from "./hosts.ts";
import { servicesNotListening } from "./listeners.ts";
import { warnIfApart, warnIfTaken } from "./loopback-ports.ts";

const listenMs = 15_000;

/** What is to be reached. */
type Exposure = Pick<Translation, "objects" | "ports" | "urls">;

/** Where an app whose services have started can be visited. */
export interface DeployOutcome {
  /** True if a host has answered, and none is in doubt. */
  readonly isUp: boolean;
  /** A line for each published port, such as `web: http://192.0.2.1:8080`. */
  readonly ports: readonly string[];
  readonly urls: readonly string[];
  /** `COMPOSE_NOT_CONVERTED`: the app runs, but its data is not protected as the settings ask. */
  readonly failure?: FabricError | undefined;
}

/** Warns of the services at whose published ports nothing listens. This does not fail the command: an app may open them later. */
async function warnOfSilence(api: ProjectApi, { ports }: Exposure): Promise<void> {
  for (const [service, why] of await servicesNotListening(api, ports, listenMs))
    warn(api.caller, `${service}: ${why}. If it is not still starting, see why with: revoada compose logs ${service}`);
}

/** An exit with 0 is no finished work for a service that has a host. One that publishes a port may be either, as certbot shows. */
function checkEndedServers(api: ProjectApi, { objects, ports }: Exposure, running: readonly LiveWorkload[]): void {
  for (const { workload } of running.filter((one) => !isJob(one.workload) && hasCompleted(one.workload))) {
    const service = serviceOf(workload);
    const message = `${service}: exited with code 0, so it serves nobody. See why with: revoada compose logs ${service}`;
    if (objects.some((object) => object.kind === "Ingress" && serviceOf(object) === service))
      throw new FabricError("COMPOSE_SERVICE_FAILED", message);
    if (ports.some((port) => port.service === service)) warn(api.caller, message);
  }
}

/** Waits until the app answers, and reports what was not checked. */
export async function awaitOutcome(
  api: ProjectApi,
  translation: Exposure,
  nodes: readonly Node[],
  check: HostCheck,
): Promise<DeployOutcome> {
  const { caller } = api;
  const running = await readLiveWorkloads(api);
  checkEndedServers(api, translation, running);
  warnIfApart(api, running);
  await warnIfTaken(api, running);
  for (const { workload, pods } of running.filter((one) => !isScheduled(one.workload))) {
    const crash = isJob(workload) ? undefined : recentCrash(pods, Date.now());
    for (const message of [pods[0]?.status?.message, crash])
      if (message) warn(caller, `${serviceOf(workload)}: ${message}`);
  }
  const address = await awaitAddress(api, translation, nodes);
  await awaitFloatingAddress(api, translation);
  const { isUp, unchecked } = await awaitHosts(api, check);
  await warnOfSilence(api, translation);
  const gaps = Object.values(check.gaps);
  if (gaps.length === 0) await describeHosts(api, nodes);
  for (const gap of gaps) warn(caller, gap);
  for (const what of unchecked) note(caller, `not checked: ${what}`);
  if (translation.urls.length === 0) note(caller, "not checked: whether the app answers, because it has no host");
  else if (address !== undefined) note(caller, "not checked: whether the published ports answer");
  const ports = address === undefined ? [] : describePorts(translation, address);
  return { isUp, ports, urls: translation.urls };
}
