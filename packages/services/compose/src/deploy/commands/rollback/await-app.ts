/** Waits for a project as the cluster has it, without its files. */
import { FabricError } from "@revoada/fabric";
import type { Node } from "@revoada/workload/internal/objects";
import { publishedName } from "../../../names.ts";
import { isScheduled } from "../../../pod/schedule.ts";
import type { PublishedPort } from "../../../types.ts";
import { note } from "../../api/caller.ts";
import { type ProjectApi, unlessForbidden } from "../../api/project-api.ts";
import { startStep } from "../../cluster/restart.ts";
import { defaultTimeoutMs, rollOut, type Step } from "../../cluster/rollout.ts";
import { hasCompleted } from "../../cluster/service-state.ts";
import {
  containersIn,
  isStopped,
  liveServicesOf,
  type LiveWorkload,
  readLiveWorkloads,
  serviceOf,
} from "../../cluster/workloads.ts";
import { type ExposedObject, hostsOf } from "../../network/addresses.ts";
import { gapsOfHosts } from "../../network/host-gaps.ts";
import { awaitOutcome, type DeployOutcome } from "../../network/outcome.ts";

export interface AwaitOptions {
  readonly timeoutMs: number | undefined;
  readonly skipsVisit: boolean;
  /** Starts the services if all are stopped, as they are in the point of an update that followed `stop`. */
  readonly startsStopped: boolean;
  /** True if the point has no services. */
  readonly wasDown: boolean;
}

function publishedPorts(
  published: ExposedObject | undefined,
  running: readonly LiveWorkload[],
): readonly PublishedPort[] {
  const open = running.flatMap(liveServicesOf).flatMap(({ service, container, workload }) => {
    const { ports = [] } = containersIn(workload).find(({ name }) => name === container) ?? {};
    return ports.map((port) => ({ service, ...port }));
  });
  return (published?.spec?.ports ?? []).flatMap(({ port, targetPort }) => {
    const found = open.find(({ name }) => name === targetPort);
    if (found === undefined) return [];
    const { service, containerPort: target, protocol = "TCP" } = found;
    return { service, published: port, target, protocol };
  });
}

/** Makes a step that only waits for a service. It counts as changed, so that a container which is about to exit is not taken for ready. */
function watchStep(live: LiveWorkload): Step {
  return { workload: live.workload, live, isChanged: true, start: async () => undefined };
}

/** Rejects as a deployment does. */
export async function awaitApp(api: ProjectApi, options: AwaitOptions): Promise<DeployOutcome> {
  const { timeoutMs = defaultTimeoutMs, skipsVisit, startsStopped, wasDown } = options;
  const running = await readLiveWorkloads(api);
  if (running.length === 0 && !wasDown)
    throw new FabricError(
      "COMPOSE_SERVICE_FAILED",
      "its services have been removed since. To bring them back, add --again",
    );
  const servers = running.filter(({ workload }) => !hasCompleted(workload) && !isScheduled(workload));
  const stopped = servers.filter(({ workload }) => isStopped(workload));
  const started = startsStopped && stopped.length === servers.length ? stopped : [];
  const resting = stopped.filter((one) => !started.includes(one)).map(({ workload }) => serviceOf(workload));
  if (running.length === 0)
    note(api.caller, "the project was down at that point. To start it, run: revoada compose up");
  if (started.length > 0) note(api.caller, "all services are stopped, so they are started");
  if (resting.length > 0)
    note(api.caller, `some services are stopped. To start them, run: revoada compose start ${resting.join(" ")}`);
  const steps = running.map((one) => (started.includes(one) ? startStep(one) : watchStep(one)));
  await rollOut(api, steps, { timeoutMs: options.timeoutMs });
  if (running.length === 0) return { isUp: false, ports: [], urls: [] };
  const objects = (await api.listOwn<ExposedObject>("Ingress")).filter((one) => !resting.includes(serviceOf(one)));
  const urls = objects.flatMap(hostsOf).map((host) => `https://${host}`);
  const active = running.filter(({ workload }) => !resting.includes(serviceOf(workload)));
  const app = {
    objects,
    urls,
    ports: publishedPorts(await api.get("Service", publishedName), active),
  };
  const nodes = (await api.list<Node>("Node").catch(unlessForbidden)) ?? [];
  return awaitOutcome(api, app, nodes, { gaps: await gapsOfHosts(api, app), timeoutMs, skipsVisit, urls });
}
