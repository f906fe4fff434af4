/** What a restore knows of the objects that `revoada compose` writes. */
import { isRecord } from "@revoada/utils";
import {
  type ConfigMap,
  earlierComposeMaxLoss,
  type Job,
  localClass,
  maxLossAnnotation,
  type PersistentVolumeClaim,
  sizeLimitAnnotation,
  storageClassRef,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOf, ofKind } from "./kinds.ts";

export const projectRecordName = "revoada-compose";
/** The class that Compose gives a claim by default. */
const composeClass = "compose";
const projectLabel = "compose.revoada.dev/project";
/** Those of `compose run`, and of the pods that pull images and copy files. */
const helperLabels = ["compose.revoada.dev/run", "compose.revoada.dev/helper"];
const deletionLabel = "compose.revoada.dev/deletion";
const deletedVolumesAnnotation = "compose.revoada.dev/deleted-volumes";

/** True for the ConfigMap that has a project's settings and the places of its data. */
export function isProjectRecord(object: KubernetesObject): boolean {
  return kindOf(object) === "ConfigMap" && object.metadata.name === projectRecordName;
}

/** True for a StorageClass that Compose has made for its projects. */
export function isComposeClass(object: KubernetesObject): boolean {
  const { name } = object.metadata;
  const isOwn = name === composeClass || earlierComposeMaxLoss(name) !== undefined;
  return isOwn && kindOf(object) === "storage.k8s.io/StorageClass";
}

/** True for what the next `up` can make again, which is all but the claims. */
export function isMadeByCompose(object: KubernetesObject): boolean {
  const { labels = {}, namespace } = object.metadata;
  const isOwn = labels[projectLabel] === namespace || helperLabels.some((label) => label in labels);
  return isOwn && kindOf(object) !== "PersistentVolumeClaim";
}

/** True for a Job that removes the files of a `down --volumes` after a week. */
export function isDeletionJob(object: KubernetesObject): boolean {
  return kindOf(object) === "batch/Job" && object.metadata.labels?.[deletionLabel] !== undefined;
}

function volumesOf({ metadata }: KubernetesObject): readonly string[] {
  try {
    const listed: unknown = JSON.parse(metadata.annotations?.[deletedVolumesAnnotation] ?? "");
    return [listed].flat().flatMap((one) => (isRecord(one) && typeof one["volume"] === "string" ? one["volume"] : []));
  } catch {
    return [];
  }
}

/** The deletions among the objects that `undelete` can still undo, each with its volumes. */
export function undoableDeletions(objects: readonly KubernetesObject[]): readonly string[] {
  const waiting = objects.filter(
    (one) => isDeletionJob(one) && (one as Job).spec.suspend === true && one.metadata.deletionTimestamp === undefined,
  );
  return Array.from(
    Map.groupBy(waiting, ({ metadata }) => metadata.labels?.[deletionLabel]),
    ([id, jobs]) => `${jobs.flatMap(volumesOf).join(", ") || "unknown volumes"} (deletion ${id})`,
  );
}

/** Undefined for a damaged key, which the next `up` reports. */
export function textsOf({ data }: ConfigMap, key: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(data?.[key] ?? "{}");
    return isRecord(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** A project's record, with the nodes that stand for those of its paths. Otherwise the next `up` would take its services back to the former ones. */
export function withRenamedNodes(record: ConfigMap, nodes: ReadonlyMap<string, string>): ConfigMap {
  const node = (name: string): string => nodes.get(name) ?? name;
  const place = (text: string): string => text.replace(/(?<=^node )[^:]+(?=:)/, node);
  const changes: Readonly<Record<string, (key: string, value: string) => readonly [string, string]>> = {
    nodes: (service, name) => [service, node(name)],
    places: (volume, text) => [volume, place(text)],
    backups: (text, value) => [place(text), value],
    flags: (path, value) => [path, /^(services\..+\.)?node$/.test(path) ? node(value) : value],
  };
  const changed = Object.entries(changes).flatMap(([key, change]) => {
    const before = Object.entries(textsOf(record, key) ?? {});
    const after = before.map(([name, value]) => change(name, String(value)));
    if (JSON.stringify(before) === JSON.stringify(after)) return [];
    return [[key, JSON.stringify(Object.fromEntries(after), after.map(([name]) => name).toSorted(), 1)] as const];
  });
  return changed.length === 0 ? record : { ...record, data: { ...record.data, ...Object.fromEntries(changed) } };
}

/** What the paths of a claim's settings begin with. */
function prefixesOf(record: ConfigMap, claim: string): readonly string[] {
  if (claim === "data") return [""];
  const places = Object.entries(textsOf(record, "places") ?? {});
  return places.flatMap(([volume, place]) =>
    `${String(place)}/`.startsWith(`claim ${claim}/`) ? `volumes.${volume}.` : [],
  );
}

const requestOf = ({ spec }: PersistentVolumeClaim): string => String(spec?.resources?.requests?.["storage"]);

/** The settings under which `up` leaves a claim as it is. A volume has a claim of its own only while it has one of them. */
function settingsOf(claim: PersistentVolumeClaim): Readonly<Record<string, string>> {
  const className = storageClassRef(claim).name;
  const { [sizeLimitAnnotation]: limit = "none", [maxLossAnnotation]: maxLoss = "none" } =
    claim.metadata.annotations ?? {};
  if (className === composeClass) return { size: limit, "max-loss": maxLoss, "storage-class": className };
  const size = requestOf(claim);
  const seconds = earlierComposeMaxLoss(className);
  if (seconds === undefined) return { size, "max-loss": "none", history: "none", "storage-class": className };
  if (seconds > 0) return { size, "max-loss": `${seconds}s`, "storage-class": "none" };
  return { size, "max-loss": "none", history: "true", "storage-class": "none" };
}

/**
 * A project's record, with flags for the claims that a restore gives another size, `max-loss` or class than the record was written for. Otherwise the next `up`
 * would try to shrink, grow or convert them. Returns the same object if nothing changes.
 */
export function withClaimSettings(
  record: ConfigMap,
  before: readonly KubernetesObject[],
  after: readonly KubernetesObject[],
): ConfigMap {
  const former = ofKind<PersistentVolumeClaim>(before, "PersistentVolumeClaim");
  const added = [...ofKind<PersistentVolumeClaim>(after, "PersistentVolumeClaim")].flatMap(([name, claim]) => {
    const old = former.get(name);
    if (old === undefined || claim.metadata.labels?.[projectLabel] !== record.metadata.namespace) return [];
    const isSameClass = storageClassRef(claim).name === storageClassRef(old).name;
    // The request of a local claim limits nothing. As a size, it would once the claim gets a copy again.
    const needsNoSize = storageClassRef(claim).name === localClass && requestOf(claim) === requestOf(old);
    const changed = Object.entries(settingsOf(claim)).filter(
      ([key, value]) => (!isSameClass || value !== settingsOf(old)[key]) && !(key === "size" && needsNoSize),
    );
    const keepsOwnClaim = changed.length > 0 && storageClassRef(claim).name === composeClass;
    const settings = keepsOwnClaim ? [...changed, ["storage-class", composeClass] as const] : changed;
    return prefixesOf(record, claim.metadata.name).flatMap((prefix) =>
      settings.map(([key, value]) => [prefix + key, value]),
    );
  });
  const flags = textsOf(record, "flags");
  if (added.length === 0 || flags === undefined) return record;
  const all = { ...flags, ...Object.fromEntries(added) } as object;
  return { ...record, data: { ...record.data, flags: JSON.stringify(all, Object.keys(all).toSorted(), 1) } };
}
