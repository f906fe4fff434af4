/** Reads objects with their revisions. Unlike the host's own lists, these decrypt Secrets. */
import { codec } from "@revoada/backup/internal";
import type { CatalogObject, ObjectListOptions, ResourceRef, ResourceSelector, Revision } from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { HistoryHost } from "./host.ts";

/** In small pages, because Raft shares this thread. All are of one revision, by default the newest. */
export async function listStored(
  { catalog, signal }: HistoryHost,
  selectors: readonly ResourceSelector[],
  at?: number,
): Promise<readonly CatalogObject[]> {
  const objects = objectCatalog(catalog, codec);
  const all: CatalogObject[] = [];
  let when: ObjectListOptions = at === undefined ? {} : { revision: at as Revision };
  for (const selector of selectors) {
    for (let from: ObjectListOptions | undefined = {}; from !== undefined;) {
      const page = await objects.list(selector, {
        limit: 100,
        maxBytes: 2 ** 20,
        count: false,
        signal,
        ...when,
        ...from,
      });
      all.push(...page.items);
      when = { revision: page.revision };
      from = page.next && { after: page.next };
    }
  }
  return all;
}

/** Leaves out what the controllers would skip. */
export function validObjects<Type extends KubernetesObject>(stored: readonly CatalogObject[]): readonly Type[] {
  return stored.filter((one) => storedFault(one) === undefined).map((one) => usableObject<Type>(one));
}

export async function listObjects<Type extends KubernetesObject>(
  host: HistoryHost,
  ...selectors: readonly ResourceSelector[]
): Promise<readonly Type[]> {
  return validObjects(await listStored(host, selectors));
}

export async function readObject<Type extends KubernetesObject>(
  { objects, signal }: HistoryHost,
  ref: ResourceRef,
): Promise<Type | undefined> {
  const stored = await objects.get(ref, { signal });
  return stored && validObjects<Type>([stored])[0];
}
