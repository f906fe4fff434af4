/** What a restore of the whole cluster keeps of who may visit its Compose projects. */
import type { Catalog, RestoredEntry } from "@revoada/fabric";
import { resourceRange } from "@revoada/fabric/internal";
import { accessLabel, isAccessRecord } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOf, selectorOf } from "./core/kinds.ts";
import { idOf } from "./core/namespace-plan.ts";
import { presentAccess } from "./core/present-access.ts";
import { entryOf, objectIn, readEntries } from "./stored-entries.ts";

type Objects = readonly KubernetesObject[];

/** Who could visit at the time of a later backup. */
export interface LaterAccess {
  readonly objects: Objects;
  /** That backup cannot be read. */
  readonly isUncertain?: boolean;
}

/** The kinds of a snapshot that {@link keptAccess} needs. */
export const accessKinds: readonly string[] = [
  "Namespace",
  "ConfigMap",
  "Service",
  "apps/Deployment",
  "networking.k8s.io/Ingress",
];

/** The kinds of what guards need. */
export const partKinds: readonly string[] = ["Secret", "networking.k8s.io/NetworkPolicy"];

export function isGuardPart(object: KubernetesObject): boolean {
  return partKinds.includes(kindOf(object)) && accessLabel in (object.metadata.labels ?? {});
}

/** Whether an object of those kinds matters. */
export function concernsAccess(object: KubernetesObject): boolean {
  const isOfProject = "compose.revoada.dev/project" in (object.metadata.labels ?? {});
  return object.kind === "Namespace" || (object.kind === "ConfigMap" ? isAccessRecord(object) : isOfProject);
}

async function read(catalog: Catalog, kind: string, namespace?: string): Promise<Objects> {
  const entries = await readEntries(catalog, resourceRange({ ...selectorOf(kind), ...(namespace && { namespace }) }));
  return entries.flatMap((entry) => (entry.lease === undefined ? (objectIn(entry) ?? []) : []));
}

/** A project that the snapshot lacks keeps its namespace, or the next `up` would not know its guards. `latest` speaks for those that the cluster lacks. */
export async function keptAccess(
  catalog: Catalog,
  saved: Objects,
  { objects: latest, isUncertain = false }: LaterAccess,
  newUid: () => string,
): Promise<{
  readonly entries: readonly RestoredEntry[];
  change(object: KubernetesObject): KubernetesObject | undefined;
}> {
  const present: KubernetesObject[] = [];
  for (const kind of accessKinds) present.push(...(await read(catalog, kind)).filter(concernsAccess));
  const homeOf = ({ metadata }: KubernetesObject): string => metadata.namespace ?? metadata.name;
  const known = new Set(present.filter(isAccessRecord).map(homeOf));
  const taken = latest.filter((one) => !known.has(homeOf(one)));
  // What the cluster has comes last, and so has the last word.
  present.unshift(...taken.filter((one) => !present.some((other) => idOf(other) === idOf(one))));
  const namespaces = new Set([...saved, ...present].flatMap(({ metadata }) => metadata.namespace ?? []));
  const plans = new Map(
    Array.from(namespaces, (name) => [name, presentAccess(name, { saved, present, isUncertain, newUid })]),
  );
  const kept: KubernetesObject[] = [];
  for (const [name, { record }] of plans) {
    if (record === undefined) continue;
    const isIt = ({ kind, metadata }: KubernetesObject): boolean => kind === "Namespace" && metadata.name === name;
    const parts = new Map(taken.filter((one) => homeOf(one) === name).map((one) => [idOf(one), one]));
    for (const kind of partKinds) for (const one of await read(catalog, kind, name)) parts.set(idOf(one), one);
    kept.push(record, ...parts.values().filter(isGuardPart), ...(saved.some(isIt) ? [] : present.filter(isIt)));
  }
  return {
    entries: kept.map((object) => entryOf(object)),
    change: (object) => (plans.get(object.metadata.namespace ?? "")?.change ?? ((same) => same))(object),
  };
}
