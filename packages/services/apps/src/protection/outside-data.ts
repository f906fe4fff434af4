/** The data that programs keep outside of claims. */
import type { CatalogObject, ObjectCatalog, ObjectListOptions, Revision, ServiceHost } from "@revoada/fabric";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { type CronJob, type Deployment, machinePathsOf } from "@revoada/workload/internal/objects";
import type { Pod, PodSpec } from "@revoada/workload/objects";

/** Paths of machines, and the `SERVER:/PATH` of shares, by the id of a program or pod. */
export type OutsideData = ReadonlyMap<string, readonly string[]>;

/** A program has its data also while it has no pod. */
const selectors = [
  { group: "", kind: "Pod" },
  { group: "apps", kind: "Deployment" },
  { group: "apps", kind: "StatefulSet" },
  { group: "batch", kind: "CronJob" },
];
/** Few enough to decode without delaying a heartbeat. */
const objectsPerTurn = 50;

const lastRead = new WeakMap<ObjectCatalog, { readonly revision: Revision; readonly data: OutsideData }>();

function specOf(item: CatalogObject): PodSpec {
  if (item.ref.kind === "Pod") return usableObject<Pod>(item).spec;
  if (item.ref.kind === "CronJob") return usableObject<CronJob>(item).spec.jobTemplate.spec.template.spec;
  return usableObject<Deployment>(item).spec.template.spec;
}

function placesOf(item: CatalogObject): readonly string[] {
  if (["hostPath", "nfs"].every((field) => item.mayHaveField?.(field) === false)) return [];
  if (storedFault(item) !== undefined) return [];
  const spec = specOf(item);
  return [
    ...machinePathsOf(spec).flatMap(({ path, type }) => (type === "data" ? path : [])),
    ...(spec.volumes ?? []).flatMap(({ nfs }) =>
      nfs === undefined ? [] : `${nfs.server}:${nfs.path.replace(/(.)\/+$/, "$1")}`,
    ),
  ];
}

/** Reads nothing while the catalog does not change. */
export async function readOutsideData({
  objects,
  clock,
  signal,
}: Pick<ServiceHost, "objects" | "clock" | "signal">): Promise<OutsideData> {
  const revision = objects.revision();
  const last = lastRead.get(objects);
  if (last?.revision === revision) return last.data;
  const data = new Map<string, readonly string[]>();
  const options: ObjectListOptions = { consistency: "stale", limit: objectsPerTurn, count: false, signal };
  for (const selector of selectors) {
    const prefix = selector.kind === "Pod" ? "pod" : `program/${selector.kind.toLowerCase()}`;
    for (let from: ObjectListOptions | undefined = {}; from !== undefined;) {
      const { items, next } = await objects.list(selector, { ...options, ...from });
      for (const item of items) {
        const places = placesOf(item);
        if (places.length > 0) data.set(`${prefix}/${item.ref.namespace}/${item.ref.name}`, places);
      }
      from = next && { after: next };
      await new Promise<void>((resolve) => clock.nextTurn(resolve));
    }
  }
  lastRead.set(objects, { revision, data });
  return data;
}
