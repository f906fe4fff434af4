/** Collects the warnings and the last lines of the log that explain why a service has failed. */
import { text as textOf } from "node:stream/consumers";
import { ignore } from "@revoada/utils";
import { type Event, stateOfPod, statusOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { note } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { containerOf } from "./workloads.ts";

const tailLines = "20";
const limitBytes = String(1024 * 1024);
const maxEvents = 3;

async function lastLines({ client, caller }: ProjectApi, path: string, container: string): Promise<readonly string[]> {
  for (const previous of ["false", "true"]) {
    const call = { query: { container, tailLines, limitBytes, previous }, signal: caller.signal };
    const text = await client.open(`${path}/log`, call).then(textOf).catch(ignore("it may never have run"));
    if (text) return text.trimEnd().split("\n");
  }
  return [];
}

/** Whether a warning is about a wait that is over, or about a health check that found the container gone. */
function isIrrelevant({ reason }: Event, pod: Pod): boolean {
  if (reason === "FailedScheduling") return pod.spec.nodeName !== undefined;
  return reason === "Unhealthy" && stateOfPod(pod).phase === "crashed";
}

/** The messages of the latest warnings. */
export async function warningsAbout(api: ProjectApi, object: KubernetesObject): Promise<readonly string[]> {
  const { kind, metadata } = object;
  const fieldSelector = `involvedObject.name=${metadata.name},type=Warning`;
  const events = await api.list<Event>("Event", { fieldSelector }).catch(ignore("the failure matters more", []));
  const telling = events
    .filter(({ reason, involvedObject }) => reason !== "BackOff" && involvedObject.kind === kind)
    .filter(({ involvedObject }) => metadata.uid === undefined || involvedObject.uid === metadata.uid)
    .filter((event) => kind !== "Pod" || !isIrrelevant(event, object as Pod))
    .toSorted((one, other) => (one.lastTimestamp ?? "").localeCompare(other.lastTimestamp ?? ""));
  return telling.slice(-maxEvents).flatMap(({ message }) => message ?? []);
}

/** Prints the warnings about a failed service's pod or workload, and the end of its log. */
export async function showDiagnostics(api: ProjectApi, service: string, object: KubernetesObject): Promise<void> {
  const { name } = object.metadata;
  for (const message of await warningsAbout(api, object)) note(api.caller, `${service}: ${message}`);
  if (object.kind !== "Pod") return;
  const pod = object as Pod;
  const container = statusOf(pod)?.name ?? containerOf(pod);
  for (const line of await lastLines(api, api.pathOf("Pod", name), container)) note(api.caller, `${service} | ${line}`);
}
