/** Reads from the history of Nodes when the controllers took one for lost because it had no session. */
import type { CatalogEntry, ClusterNode, PrivateCatalog, Revision } from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { lostSessionOf, type Node, timeOf } from "@revoada/workload/internal/objects";
import { awaitsSession, type SessionLoss, withSessionLoss } from "./core/lost-session.ts";
import type { Entry } from "./core/entry.ts";
import type { IncidentContext, Observer } from "./observer.ts";
import { objectOfEntry, podsAt, unlessCompacted } from "./pod-history.ts";

/** How many versions of a Node are searched for the one that marked it. */
const maxVersions = 16;
const stale = { consistency: "stale" } as const;

function markOf(stored: CatalogEntry | undefined): ReturnType<typeof lostSessionOf> {
  return lostSessionOf(stored && objectOfEntry<Node>(stored));
}

/** Undefined if the node is not marked. */
async function lossOf(
  catalog: PrivateCatalog,
  { times }: Observer,
  { id, name }: ClusterNode,
): Promise<SessionLoss | undefined> {
  const key = resourceKey({ kind: "Node", name });
  const stored = await catalog.get(key, stale);
  const mark = markOf(stored);
  if (stored === undefined || mark === undefined) return undefined;
  let marked: number = stored.modRevision;
  for (let step = 0; step < maxVersions; step += 1) {
    const read = await catalog.range({ start: key, revision: (marked - 1) as Revision }, stale).catch(unlessCompacted);
    const before = read?.entries[0];
    if (before === undefined || markOf(before) === undefined) break;
    marked = before.modRevision;
  }
  const noticedMs = times.timeOf(marked) ?? timeOf(mark.lastTransitionTime) ?? 0;
  return { node: { id, name }, revision: marked - 1, noticedMs };
}

/** Opens an incident for each node that has lost its session, and notes the return of those that have one again. */
export async function withSessionLosses(
  before: readonly Entry[],
  { cluster, nodes, clock }: IncidentContext,
  observer: Observer,
): Promise<readonly Entry[]> {
  const catalog = cluster.catalog();
  let entries = before;
  for (const node of nodes.list()) {
    const open = entries.find((entry) => awaitsSession(entry) && entry.nodes[0]?.id === node.id);
    if (open === undefined && !observer.sessionless.has(node.name)) continue;
    const loss = await lossOf(catalog, observer, node);
    if (open === undefined && loss !== undefined)
      entries = withSessionLoss(entries, loss, await podsAt(catalog, [node.name], loss.revision));
    else if (open !== undefined && loss === undefined && node.isAlive)
      entries = entries.with(entries.indexOf(open), { ...open, restoredMs: Math.round(clock.wallMs()) });
  }
  return entries;
}
