/** Gives saved objects the names of a copy, so that nothing takes them for those of the live app. */
import { isRecord } from "@revoada/utils";
import { copyLabel, networkLabelPrefix, sharedNetworkLabelPrefix } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";

/** Those of `@revoada/compose`. */
export const composePrefix = "compose.revoada.dev/";
export const projectLabel: string = `${composePrefix}project`;
export const publishedName = "revoada-published";
const recordName = "revoada-compose";

/** The fields and labels whose values are namespaces. */
const namespaceKeys: readonly unknown[] = ["namespace", "namespaces", "kubernetes.io/metadata.name", projectLabel];

export interface Renaming {
  readonly from: string;
  readonly to: string;
  /** The new uid for each old one. */
  readonly uids: ReadonlyMap<string, string>;
}

/** On a shared network, a Service would answer to its names for the pods of other projects. */
export function ownNetworks(text: string): string {
  return text.replaceAll(sharedNetworkLabelPrefix, networkLabelPrefix);
}

/** At any depth, so that labels and their selectors stay equal. */
function renamed<T>(value: T, renaming: Renaming, isNamespace = false): T {
  const { from, to, uids } = renaming;
  if (typeof value === "string") return (isNamespace && value === from ? to : (uids.get(value) ?? value)) as T;
  if (Array.isArray(value)) return value.map((one: unknown) => renamed(one, renaming, isNamespace)) as T;
  if (!isRecord(value) || value instanceof Uint8Array) return value;
  const listsNamespaces = namespaceKeys.includes(value["key"]);
  const fields = Object.entries(value).map(([key, inner]) => [
    ownNetworks(key),
    renamed(inner, renaming, namespaceKeys.includes(key) || (listsNamespaces && key === "values")),
  ]);
  return Object.fromEntries(fields) as T;
}

export function withAnnotations<T extends KubernetesObject>(object: T, keeps: (key: string) => boolean): T {
  const kept = Object.entries(object.metadata.annotations ?? {}).filter(([key]) => keeps(key));
  return { ...object, metadata: { ...object.metadata, annotations: Object.fromEntries(kept) } };
}

/** No directory belongs to the copy. The version makes `compose up` of an earlier release refuse it too. */
function withoutOrigin(record: KubernetesObject): KubernetesObject {
  const data = { ...(record as { readonly data?: object }).data, version: "copy" };
  return withAnnotations({ ...record, data }, (key) => !key.startsWith(composePrefix));
}

/** What users have stored, such as the data of a Secret, stays as it is. */
export function inCopy<T extends KubernetesObject>(object: T, renaming: Renaming): T {
  const { spec } = object as { readonly spec?: object };
  const { deletionTimestamp: _time, deletionGracePeriodSeconds: _grace, finalizers, ...rest } = object.metadata;
  // An operator would not know the copy, or would clean up after the live app.
  const own = finalizers?.filter((name) => name.startsWith("kubernetes.io/"));
  const metadata = { ...rest, ...(own && { finalizers: own }) };
  const next = { ...object, ...renamed({ metadata, ...(spec && { spec }) }, renaming) };
  const marked = {
    ...next,
    metadata: { ...next.metadata, labels: { ...next.metadata.labels, [copyLabel]: renaming.from } },
  };
  return (object.kind === "ConfigMap" && rest.name === recordName ? withoutOrigin(marked) : marked) as T;
}
