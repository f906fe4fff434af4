/** Finds the namespaces that concern the service. It reads only keys, so a cluster without projects pays next to nothing. */
import type { CatalogObject, ResourceRef, Revision } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/internal";
import { privateCatalog } from "@revoada/fabric/objects";
import { keyAfter } from "@revoada/utils";
import { historyGroup } from "@revoada/workload/internal/objects";
import { recordName } from "./core/names.ts";
import { type HistoryHost, serviceName } from "./host.ts";

const selectors = [{ group: "", kind: "ConfigMap" }, { group: historyGroup }];
/** The watch has no use for progress, which would wake it after every write. */
const progressMs = 3_600_000;

type Reader = Pick<HistoryHost["catalog"], "range">;

/** True for a project's record, its history, and a request. */
export function marksProject({ group, kind, name }: ResourceRef): boolean {
  return group === historyGroup || (group === undefined && kind === "ConfigMap" && name === recordName);
}

/** In small pages, because Raft shares this thread. */
export async function keysIn(
  catalog: Reader,
  range: { readonly start: Uint8Array; readonly end: Uint8Array },
  signal: AbortSignal,
): Promise<readonly Uint8Array[]> {
  const keys: Uint8Array[] = [];
  for (let { start } = range; ;) {
    const request = { start, end: range.end, keysOnly: true, count: false, limit: 500 };
    const { entries, more } = await catalog.range(request, { signal });
    keys.push(...entries.map(({ key }) => key));
    const last = keys.at(-1);
    if (!more || last === undefined) return keys;
    start = keyAfter(last);
  }
}

/** Also those of which only stored points are left. A watch from after `revision` misses no further one. */
export async function findNamespaces({
  catalog,
  objects,
  signal,
}: HistoryHost): Promise<{ readonly revision: Revision; readonly namespaces: Set<string> }> {
  const { revision } = await objects.list({ group: historyGroup }, { limit: 1, count: false, signal });
  const namespaces = new Set<string>();
  for (const selector of selectors) {
    for (const key of await keysIn(catalog, resourceRange(selector), signal)) {
      const ref = findResourceRef(key);
      if (ref?.namespace !== undefined && marksProject(ref)) namespaces.add(ref.namespace);
    }
  }
  const all = { start: Uint8Array.of(), end: Uint8Array.of(255) };
  for (const key of await keysIn(privateCatalog(catalog, serviceName), all, signal))
    namespaces.add(Buffer.from(key).toString().split("/")[1] ?? "");
  return { revision, namespaces };
}

/** Resolves once there is such a namespace. */
export async function untilFirstUse(host: HistoryHost): Promise<void> {
  const { objects, signal } = host;
  const { revision, namespaces } = await findNamespaces(host);
  if (namespaces.size > 0) return;
  const fromRevision = (revision + 1) as Revision;
  const ignores = ({ ref }: CatalogObject): boolean => !marksProject(ref);
  const options = { fromRevision, signal, within: selectors, ignores, progressMs, previous: false };
  for await (const batch of objects.watch({}, options))
    if (batch.type === "changes" && batch.changes.some((one) => one.type === "put" && marksProject(one.object.ref)))
      return;
  signal.throwIfAborted();
}
