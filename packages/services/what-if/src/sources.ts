/** The Secrets and ConfigMaps that pods need in order to start. */
import type { CatalogObject, Clock, ObjectCatalog, ResourceRef, Revision } from "@revoada/fabric";
import { unlessCode } from "@revoada/utils";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { containersOf, refText } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";

interface Reference {
  readonly name?: string | undefined;
  readonly optional?: boolean | undefined;
  readonly key?: string;
  readonly items?: readonly { readonly key: string }[];
}

interface RequiredSource {
  readonly ref: ResourceRef;
  /** Empty if the pod takes whichever there are. */
  readonly keys: readonly string[];
  readonly isForVariable: boolean;
}

interface Reader {
  readonly objects: Pick<ObjectCatalog, "get" | "list">;
  readonly clock: Clock;
  readonly signal?: AbortSignal;
}

/** Few enough to decode without delaying a heartbeat. */
const podsPerTurn = 25;
const keyFields = ["configMapKeyRef", "secretKeyRef", "items"];

function referencesOf(pod: Pod): Readonly<Record<"ConfigMap" | "Secret", readonly (Reference | undefined)[]>> {
  const { volumes = [] } = pod.spec;
  const variables = containersOf(pod).flatMap(({ env = [] }) => env.flatMap(({ valueFrom }) => valueFrom ?? []));
  const bulk = containersOf(pod).flatMap(({ envFrom = [] }) => envFrom);
  const projections = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  return {
    ConfigMap: [
      ...variables.map((one) => one.configMapKeyRef),
      ...bulk.map((one) => one.configMapRef),
      ...[...volumes, ...projections].map((one) => one.configMap),
    ],
    Secret: [
      ...variables.map((one) => one.secretKeyRef),
      ...bulk.map((one) => one.secretRef),
      ...projections.map((one) => one.secret),
      ...volumes.map(({ secret }) => secret && { ...secret, name: secret.secretName }),
    ],
  };
}

export function requiredSources(pod: Pod): readonly RequiredSource[] {
  const { namespace = "default" } = pod.metadata;
  return Object.entries(referencesOf(pod)).flatMap(([kind, references]) =>
    references.flatMap(({ name, optional, key, items = [] } = {}) => {
      // The controllers make the cluster's certificate again by themselves.
      if (!name || optional === true || name === "kube-root-ca.crt") return [];
      const keys = key === undefined ? items.map((item) => item.key) : [key];
      return { ref: { kind, namespace, name }, keys, isForVariable: key !== undefined };
    }),
  );
}

function sourcesReadByKey(pod: CatalogObject): readonly ResourceRef[] {
  if (keyFields.every((field) => pod.mayHaveField?.(field) === false) || storedFault(pod) !== undefined) return [];
  return requiredSources(usableObject<Pod>(pod)).flatMap(({ ref, keys }) => (keys.length > 0 ? ref : []));
}

/** How a key of `binaryData` is listed. Only volumes can read those, and no real key has a slash. */
export function binaryKey(key: string): string {
  return `binaryData/${key}`;
}

function dataKeysOf({ value }: CatalogObject): readonly string[] {
  const keysOf = (field: string): readonly string[] => Object.keys(value[field] ?? {});
  return [...keysOf("data"), ...keysOf("stringData"), ...keysOf("binaryData").map(binaryKey)];
}

/** The keys of the sources that some pod reads by key, by `refText`. Leaves out those that this node cannot read. */
export async function readDataKeys(
  { objects, clock, signal }: Reader,
  revision: Revision,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const options = { consistency: "stale", ...(signal && { signal }) } as const;
  const nextTurn = (): Promise<void> => new Promise((resolve) => clock.nextTurn(resolve));
  const wanted = new Map<string, ResourceRef>();
  let after: ResourceRef | undefined;
  do {
    const page = await objects.list(
      { group: "", kind: "Pod" },
      { ...options, revision, limit: podsPerTurn, count: false, ...(after && { after }) },
    );
    for (const ref of page.items.flatMap(sourcesReadByKey)) wanted.set(refText(ref), ref);
    after = page.next;
    await nextTurn();
  } while (after !== undefined);
  const dataKeys = new Map<string, readonly string[]>();
  for (const [text, ref] of wanted) {
    // A name that cannot be a key of the catalog names no object.
    const source = await objects
      .get(ref, options)
      .catch(unlessCode("ACCESS_SECRET_UNREADABLE", "FABRIC_INVALID_VALUE"));
    if (source !== undefined && storedFault(source) === undefined) dataKeys.set(text, dataKeysOf(source));
    await nextTurn();
  }
  return dataKeys;
}
