import type { KubernetesObject } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { Caller } from "../api/caller.ts";
import type { ClusterClient } from "../api/client.ts";
import { refusal } from "../api/errors.ts";
import { ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { type ContainerState, statesOf } from "../cluster/container-states.ts";
import { readLiveServices } from "../cluster/live-services.ts";
import { originOf } from "../local/origin.ts";

/** A project of which the cluster has services, or data and settings. */
export interface ProjectSummary {
  /** Its namespace, which also serves as its name. */
  readonly name: string;
  /** How many containers are in each state. Empty if it is down. */
  readonly containers: Readonly<Partial<Record<ContainerState, number>>>;
  /** From which it was last deployed. */
  readonly directory: string | null;
}

async function allRecords(client: ClusterClient, { signal }: Caller): Promise<readonly KubernetesObject[]> {
  const call = { query: { fieldSelector: `metadata.name=${recordName}` }, signal };
  const list = await client.call<{ items: KubernetesObject[] }>("/api/v1/configmaps", call).catch(unlessForbidden);
  if (list !== undefined) return list.items;
  throw refusal("you may not list the ConfigMaps of all namespaces. For one project, run: revoada compose -p NAME ps");
}

/** Lists the projects of a cluster by name. Rejects with `COMPOSE_REFUSED` for a user with rights in single namespaces. */
export async function listProjects(client: ClusterClient, caller: Caller): Promise<readonly ProjectSummary[]> {
  const projects: ProjectSummary[] = [];
  for (const record of await allRecords(client, caller)) {
    const { namespace: name = "" } = record.metadata;
    const states = (await readLiveServices(new ProjectApi(client, name, caller), [])).flatMap(statesOf);
    const containers: Partial<Record<ContainerState, number>> = {};
    for (const state of states.toSorted()) containers[state] = (containers[state] ?? 0) + 1;
    projects.push({ name, containers, directory: originOf(record).directory ?? null });
  }
  return projects.toSorted((one, other) => (one.name < other.name ? -1 : 1));
}
