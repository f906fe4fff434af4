/** Nodes of earlier releases restart every service, wait for ever for one that is stopped, and know no stable addresses. */
import { confinementHandler } from "@revoada/workload/internal/controller";
import { endingsHandler, type Node, restartAnnotation, umaskHandler } from "@revoada/workload/internal/objects";
import { isScheduled } from "../../pod/schedule.ts";
import type { Translation } from "../../types.ts";
import { type ProjectApi, unlessForbidden } from "../project-api.ts";
import { refusal } from "../refusal.ts";
import { needsConfinement } from "../up/confinement-support.ts";
import { containerNodes } from "../up/preflight.ts";
import { containersIn, dependenciesOf, dockerOptionsIn, isWorkload, type Running, serviceOf } from "../workloads.ts";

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

/** True for the value of an annotation under which a service can end for good. */
export function canEnd(policy: string | undefined): boolean {
  return /^(no|on-failure)\b/.test(policy ?? "");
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
  ended: readonly Running[],
  stays: readonly Running[],
): Promise<void> {
  const names = ended.map(({ workload }) => workload.metadata.name);
  const dependant = stays.find(({ workload }) => dependenciesOf(workload).some(({ name }) => names.includes(name)));
  if (dependant === undefined) return;
  const nodes = await api.list<Node>("Node").catch(unlessForbidden);
  refuseOutdated(nodes ?? [], `${serviceOf(dependant.workload)} could not start without its dependency`);
}
