/** What the record says for later imports and exports, in annotations. */
import type { KubernetesObject } from "@revoada/workload/objects";
import { containersIn, type Workload } from "../cluster/workloads.ts";

/** When data was last imported, by the clock of the machine that had it. */
const importedAnnotation = "compose.revoada.dev/imported";
/** The images of the last `up` and their Secrets, for a helper pod while the app is down. */
const pullsAnnotation = "compose.revoada.dev/pulls";

/** Images that the nodes have pulled for a project. */
export interface Pulls {
  readonly images: readonly string[];
  readonly secrets: readonly string[];
}

export function pullsOf(workloads: readonly Workload[], record?: KubernetesObject): Pulls {
  const earlier = JSON.parse(record?.metadata.annotations?.[pullsAnnotation] ?? "{}") as Partial<Pulls>;
  const images = workloads.flatMap(containersIn).flatMap(({ image }) => image ?? []);
  const secrets = workloads.flatMap(({ spec }) => spec.template.spec.imagePullSecrets ?? []);
  return {
    images: [...new Set([...images, ...(earlier.images ?? [])])],
    secrets: [...new Set([...secrets.flatMap(({ name }) => name ?? []), ...(earlier.secrets ?? [])])],
  };
}

/** When the cluster last got data from outside. Undefined if it has none. */
export function importedMsOf(
  record: KubernetesObject | undefined,
  claims: readonly KubernetesObject[],
): number | undefined {
  if (record === undefined || claims.length === 0) return undefined;
  const time = record.metadata.annotations?.[importedAnnotation] ?? record.metadata.creationTimestamp;
  return time === undefined ? undefined : Date.parse(time);
}

export function withTransferNotes(
  record: KubernetesObject,
  earlier: KubernetesObject | undefined,
  workloads: readonly Workload[],
  hasImported: boolean,
): KubernetesObject {
  const time = hasImported ? new Date().toISOString() : earlier?.metadata.annotations?.[importedAnnotation];
  const annotations = {
    ...record.metadata.annotations,
    ...(time !== undefined && { [importedAnnotation]: time }),
    [pullsAnnotation]: JSON.stringify(pullsOf(workloads)),
  };
  return { ...record, metadata: { ...record.metadata, annotations } };
}
