/** Nodes of earlier releases restart every service, wait for ever for one that is stopped, and know no stable addresses. */
import { confinementHandler, confinementOptions } from "@revoada/workload/internal/controller";
import { endingsHandler, type Node, restartAnnotation, umaskHandler } from "@revoada/workload/internal/objects";
import { isScheduled } from "../../pod/schedule.ts";
import type { Translation } from "../../types.ts";
import { type Caller, warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import {
  canEnd,
  containerNodes,
  containersIn,
  dependenciesOf,
  dockerOptionsIn,
  isWorkload,
  type LiveWorkload,
  serviceOf,
  type Workload,
} from "./workloads.ts";

/** The names of those that run containers under a release without this handler, by default one before 0.6.0. */
export function outdatedNodes(nodes: readonly Node[], handler: string = endingsHandler): readonly string[] {
  return containerNodes(nodes)
    .filter(({ status }) => !status?.runtimeHandlers?.some(({ name }) => name === handler))
    .map(({ metadata }) => metadata.name);
}

function refuseOutdated(nodes: readonly Node[], consequence: string, handler?: string): void {
  const names = outdatedNodes(nodes, handler);
  if (names.length > 0) throw refusal(`${consequence} on these nodes: ${names.join(", ")}. Upgrade Revoada there`);
}

export function checkRestartPolicies({ objects }: Translation, nodes: readonly Node[]): void {
  const ending = objects.find(({ metadata }) => canEnd(metadata.annotations?.[restartAnnotation]));
  if (ending !== undefined) refuseOutdated(nodes, `${serviceOf(ending)} would be restarted after every exit`);
}

/** The releases that know `umask` are also those that follow the annotations of a schedule, and have it in their history. */
export function checkNewerKeys({ objects }: Translation, nodes: readonly Node[]): void {
  const masked = objects
    .filter(isWorkload)
    .find((one) => containersIn(one).some(({ name }) => dockerOptionsIn(one, name).umask !== undefined));
  if (masked !== undefined) refuseOutdated(nodes, `${serviceOf(masked)} could not start with its umask`, umaskHandler);
  const confined = objects.filter(isWorkload).find(needsConfinement);
  if (confined !== undefined)
    refuseOutdated(nodes, `${serviceOf(confined)} could not start with all of its settings`, confinementHandler);
  const job = objects.find(isScheduled);
  if (job !== undefined) refuseOutdated(nodes, `${serviceOf(job)} would not keep to its schedule`, umaskHandler);
}

/** The releases with the default handler are also those with stable addresses. Earlier ones restarted a proxy with its backend instead. */
export function checkStableAddresses({ services }: Translation, nodes: readonly Node[]): void {
  const isServer = (name: string): boolean => services.some((one) => one.name === name && one.kind === "Deployment");
  const client = services.find(({ name, dependsOn }) => isServer(name) && dependsOn.some(isServer));
  if (client !== undefined) refuseOutdated(nodes, `${client.name} could keep a dead address of a dependency`);
}

/** Refuses to end `ended` if a service that `stays` would wait for it at its next start. */
export async function checkDependants(
  api: ProjectApi,
  ended: readonly LiveWorkload[],
  stays: readonly LiveWorkload[],
): Promise<void> {
  const names = ended.map(({ workload }) => workload.metadata.name);
  const dependant = stays.find(({ workload }) => dependenciesOf(workload).some(({ name }) => names.includes(name)));
  if (dependant === undefined) return;
  const nodes = await api.list<Node>("Node").catch(unlessForbidden);
  refuseOutdated(nodes ?? [], `${serviceOf(dependant.workload)} could not start without its dependency`);
}

/** Whether its pods have a setting that only nodes with `confinementHandler` apply. */
export function needsConfinement(workload: Workload): boolean {
  const options = containersIn(workload).map(({ name }) => dockerOptionsIn(workload, name));
  return (
    options.some((one) => confinementOptions.some((name) => name in one)) ||
    dependenciesOf(workload).some(({ optional }) => optional)
  );
}

/** It is no refusal: the projects that ran on such nodes must stay open to updates during an upgrade. */
export function warnOfOlderNames(caller: Caller, nodes: readonly Node[]): void {
  const names = outdatedNodes(nodes);
  if (names.length === 0) return;
  const lacks = "names ignore networks, and do not resolve at 127.0.0.11 or across projects";
  warn(caller, `${lacks} on these nodes: ${names.join(", ")}. Upgrade Revoada there`);
}
