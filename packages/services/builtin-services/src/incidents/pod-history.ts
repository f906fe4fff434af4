/** Reads pods as they are and as they were. It runs beside Raft, so it pauses between pages and decodes only those that may matter. */
import { setImmediate } from "node:timers/promises";
import { type CatalogEntry, isFabricError, type PrivateCatalog, type Revision } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/internal";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import { isPodReady, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import { type Entry, isWaiting } from "./core/entry.ts";
import { programOf, type SeenPod } from "./core/programs.ts";
import type { RevisionTimes } from "./core/revision-times.ts";

const pageSize = 100;
/** How many versions of a pod are searched for the one that made it ready. */
const maxVersions = 16;
const allPods = resourceRange({ group: "", kind: "Pod" });
const codec = storedObjectCodec(defaultFormats());
const stale = { consistency: "stale" } as const;

interface FoundPod {
  readonly stored: CatalogEntry;
  readonly pod: Pod;
}

function mentions({ value }: CatalogEntry, names: readonly string[]): boolean {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return names.some((name) => bytes.includes(name));
}

/** Undefined for bytes that are no valid object. */
export function objectOfEntry<Type extends KubernetesObject>({
  key,
  value,
  modRevision: revision,
  createRevision,
}: CatalogEntry): Type | undefined {
  try {
    const ref = findResourceRef(key);
    const stored = ref && { ref, revision, createRevision, value: codec.decode(value, ref) };
    return stored === undefined || storedFault(stored) !== undefined ? undefined : usableObject<Type>(stored);
  } catch {
    return undefined;
  }
}

export function unlessCompacted(error: unknown): undefined {
  if (!isFabricError(error, "CATALOG_COMPACTED", "CATALOG_FUTURE_REVISION")) throw error;
}

async function scan(
  catalog: PrivateCatalog,
  mayMatter: (stored: CatalogEntry) => boolean,
  revision: number = catalog.revision(),
): Promise<readonly FoundPod[]> {
  const found = [];
  for (let { start } = allPods; ; await setImmediate()) {
    const page = { ...allPods, start, revision: revision as Revision, limit: pageSize, count: false };
    const { entries, more } = await catalog.range(page, stale);
    for (const stored of entries) {
      const pod = mayMatter(stored) ? objectOfEntry<Pod>(stored) : undefined;
      if (pod !== undefined) found.push({ stored, pod });
    }
    if (!more) return found;
    start = Uint8Array.from([...(entries.at(-1)?.key ?? []), 0]);
  }
}

/** The pods that mention one of these nodes at a revision. None if that is compacted, as after a restore: its present pods are other ones. */
export async function podsAt(
  catalog: PrivateCatalog,
  nodes: readonly string[],
  revision: number,
): Promise<readonly Pod[]> {
  const found = await scan(catalog, (stored) => mentions(stored, nodes), revision).catch(unlessCompacted);
  return found?.map(({ pod }) => pod) ?? [];
}

/** A program that restarts at once may never be reported as not ready. */
function runsOf({ status }: Pod): string {
  return (status?.containerStatuses ?? []).map(({ restartCount }) => restartCount).join();
}

async function readiness(
  catalog: PrivateCatalog,
  times: RevisionTimes,
  { stored: { key, modRevision }, pod: present }: FoundPod,
  lostRevision: number,
): Promise<SeenPod["ready"]> {
  let revision: number = modRevision;
  for (let step = 0; step < maxVersions && revision > lostRevision; step += 1) {
    await setImmediate();
    const read = await catalog
      .range({ start: key, revision: (revision - 1) as Revision }, stale)
      .catch(unlessCompacted);
    if (read === undefined) break;
    const [before] = read.entries;
    const pod = before && objectOfEntry<Pod>(before);
    if (before === undefined || pod === undefined || !isPodReady(pod) || runsOf(pod) !== runsOf(present))
      return { revision, atMs: times.timeOf(revision) };
    revision = before.modRevision;
  }
  return { revision };
}

/** Tells without decoding which pods the waiting ones depend on: themselves, and newer pods of their programs. */
function awaitedBy(entries: readonly Entry[]) {
  const waiting = entries.filter(({ pods }) => pods.some(isWaiting));
  const programs = waiting.flatMap(({ pods }) => pods.filter(isWaiting).map(({ program }) => program));
  const listed = new Set(programs.flatMap(({ pod, replacement = pod }) => [pod, replacement]));
  const names = [...new Set(programs.map(({ name }) => name))];
  const lostRevision = Math.min(...waiting.map(({ revision = 0 }) => revision));
  const isListed = (key: Uint8Array): boolean => listed.has(findResourceRef(key)?.name ?? "");
  const mayMatter = (stored: CatalogEntry): boolean =>
    isListed(stored.key) || (stored.createRevision > lostRevision && mentions(stored, names));
  return { isListed, mayMatter };
}

/** The pods that wait and those that may replace them, as they are now. */
export async function podsOfWaiting(
  catalog: PrivateCatalog,
  times: RevisionTimes,
  entries: readonly Entry[],
): Promise<readonly SeenPod[]> {
  const lostRevisions = new Map<string, number>();
  for (const { pods, revision = 0 } of entries.toReversed())
    for (const { family } of pods.filter(isWaiting)) lostRevisions.set(family, revision);
  if (lostRevisions.size === 0) return [];
  const seen: SeenPod[] = [];
  for (const { stored, pod } of await scan(catalog, awaitedBy(entries).mayMatter)) {
    const lostRevision = lostRevisions.get(programOf(pod).family);
    if (lostRevision === undefined) continue;
    const ready = isPodReady(pod) ? await readiness(catalog, times, { stored, pod }, lostRevision) : undefined;
    seen.push({ pod, createRevision: stored.createRevision, ready });
  }
  return seen;
}

/** Resolves when one of these pods changes after a revision. */
export async function untilPodChange(
  catalog: PrivateCatalog,
  entries: readonly Entry[],
  { revision, signal }: { readonly revision: number; readonly signal: AbortSignal },
): Promise<void> {
  const { isListed, mayMatter } = awaitedBy(entries);
  const fromRevision = (revision + 1) as Revision;
  for await (const batch of catalog.watch({ ...allPods, fromRevision, signal, previous: false, resetEntries: false })) {
    if (batch.type === "progress") continue;
    if (
      batch.type === "reset" ||
      batch.events.some((one) => (one.type === "put" ? mayMatter(one.entry) : isListed(one.key)))
    )
      return;
  }
}
