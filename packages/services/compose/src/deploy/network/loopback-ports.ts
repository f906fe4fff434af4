/** Ports on 127.0.0.1 belong to a machine, so another project or a program of the host can have the same one. */
import { ignore } from "@revoada/utils";
import type { ContainerPort } from "@revoada/workload/internal/objects";
import type { Pod, PodSpec } from "@revoada/workload/objects";
import { loopbackRemedy } from "../../network/loopback-ports.ts";
import { togetherLabel } from "../../network/together.ts";
import type { Translation } from "../../types.ts";
import { warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { isWorkload, type LiveWorkload, serviceOf, type Workload } from "../cluster/workloads.ts";
import { isListenedOn, readSockets } from "./listeners.ts";

function hostPortsOf({ containers }: PodSpec): readonly ContainerPort[] {
  return containers.flatMap(({ ports = [] }) => ports).filter(({ hostPort = 0 }) => hostPort > 0);
}

function clashes(own: ContainerPort, { hostPort, protocol = "TCP", hostIP = "" }: ContainerPort): boolean {
  return own.hostPort === hostPort && own.protocol === protocol && ["", "0.0.0.0", own.hostIP].includes(hostIP);
}

/** Returns the node on which the workload will run, or undefined if it could be any. */
function nodeOf(workload: Workload, running: readonly LiveWorkload[]): string | undefined {
  const live = running.find((one) => keyOf(one.workload) === keyOf(workload));
  return workload.spec.template.spec.nodeSelector?.["kubernetes.io/hostname"] ?? live?.pods[0]?.spec.nodeName;
}

/** The scheduler would notice only after the old pod has stopped. Rejects with `COMPOSE_REFUSED`. */
export async function checkLoopbackPorts(
  { client, caller, namespace }: ProjectApi,
  { objects }: Translation,
  running: readonly LiveWorkload[],
): Promise<void> {
  const workloads = objects.filter(isWorkload).filter(({ spec }) => hostPortsOf(spec.template.spec).length > 0);
  if (workloads.length === 0) return;
  const list = client.call<{ readonly items: Pod[] }>("/api/v1/pods", { signal: caller.signal });
  const others = ((await list.catch(unlessForbidden))?.items ?? [])
    .filter(({ metadata, spec }) => metadata.namespace !== namespace && spec.nodeName !== undefined)
    .filter(({ status }) => !["Succeeded", "Failed"].includes(status?.phase ?? ""));
  for (const workload of workloads) {
    const node = nodeOf(workload, running);
    const neighbours = others.filter(({ spec }) => node === undefined || spec.nodeName === node);
    for (const port of hostPortsOf(workload.spec.template.spec)) {
      const rival = neighbours.find(({ spec }) => hostPortsOf(spec).some((other) => clashes(port, other)));
      if (rival === undefined) continue;
      const { metadata, spec } = rival;
      const problem = `${serviceOf(workload)} needs ${port.hostIP}:${port.hostPort}, which the pod ${metadata.namespace}/${metadata.name} has on node ${spec.nodeName}`;
      throw refusal(`${problem}. Publish another port, or choose another machine with --node. ${loopbackRemedy}`);
    }
  }
}

/** Warns if services that share loopback ports run on different nodes. Their affinity yields to one that is full or cordoned. */
export function warnIfApart({ caller }: ProjectApi, running: readonly LiveWorkload[]): void {
  const pods = running
    .flatMap((service) => service.pods)
    .filter(({ metadata, status }) => metadata.labels?.[togetherLabel] !== undefined && status?.phase === "Running");
  if (new Set(pods.map(({ spec }) => spec.nodeName)).size < 2) return;
  const places = pods.map((pod) => `${serviceOf(pod)} on ${pod.spec.nodeName}`).join(", ");
  warn(caller, `some ports do not answer, as they need one machine: ${places}. Choose one with --node NODE`);
}

/** A host port has no socket. So one that a service in the host's network sees is another program's, and that gets the connections. */
export async function warnIfTaken(api: ProjectApi, running: readonly LiveWorkload[]): Promise<void> {
  const pods = running.flatMap((service) => service.pods).filter(({ status }) => status?.phase === "Running");
  const client = pods.find(({ spec }) => spec.hostNetwork === true);
  const servers = pods.filter(({ spec }) => spec.hostNetwork !== true && hostPortsOf(spec).length > 0);
  if (client === undefined || servers.length === 0) return;
  const table = (await readSockets(api, client).catch(ignore("the node reports it too"))) ?? "";
  for (const server of servers)
    for (const { hostIP = "", hostPort = 0, protocol } of hostPortsOf(server.spec)) {
      if (protocol !== "TCP" || !isListenedOn(table, hostIP, hostPort)) continue;
      const problem = `a program of node ${client.spec.nodeName} listens at ${hostIP}:${hostPort}, so ${serviceOf(client)} reaches that instead of ${serviceOf(server)}`;
      warn(api.caller, `${problem}. Stop it, or publish another port. ${loopbackRemedy}`);
    }
}
