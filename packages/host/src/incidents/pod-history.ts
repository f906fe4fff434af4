/** Reads pods as they are and as they were. It runs beside Raft, so it pauses between pages and decodes only what mentions a wanted name. */
import { setImmediate } from "node:timers/promises";
import { type CatalogEntry, isFabricError, type PrivateCatalog, type Revision } from "@revoada/fabric";
import { findResourceRef, resourceRange } from "@revoada/fabric/objects";
import { defaultFormats, storedObjectCodec } from "@revoada/format";
import { storedFault, usableObject } from "@revoada/workload/controller";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { type Entry, isWaiting } from "./core/entry.ts";
import { programOf, type SeenPod } from "./core/programs.ts";
import type { RevisionTimes } from "./core/revision-times.ts";

const pageSize = 100;
/** How many versions of a pod are searched for the one that made it ready. */
const maxVersions = 16;
const allPods = resourceRange({ group: "", kind: "Pod" });
const codec = storedObjectCodec(defaultFormats());
const stale = { consistency: "stale" } as const;

function mentions({ value }: CatalogEntry, names: readonly string[]): boolean {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  return names.some((name) => bytes.includes(name));
}

function podOf({ key, value, modRevision: revision, createRevision }: CatalogEntry): Pod | undefined {
  try {
    const ref = findResourceRef(key);
    const stored = ref && { ref, revision, createRevision, value: codec.decode(value, ref) };
    return stored === undefined || storedFault(stored) !== undefined ? undefined : usableObject<Pod>(stored);
  } catch {
    return undefined;
  }
}

function unlessCompacted(error: unknown): undefined {
  if (!isFabricError(error, "CATALOG_COMPACTED", "CATALOG_FUTURE_REVISION")) throw error;
}

async function scan(
  catalog: PrivateCatalog,
  names: readonly string[],
  revision: number = catalog.revision(),
): Promise<readonly { readonly stored: CatalogEntry; readonly pod: Pod }[]> {
  const found = [];
  for (let { start } = allPods; ; await setImmediate()) {
    const page = { ...allPods, start, revision: revision as Revision, limit: pageSize, count: false };
    const { entries, more } = await catalog.range(page, stale);
    for (const stored of entries) {
      const pod = mentions(stored, names) ? podOf(stored) : undefined;
      if (pod !== undefined) found.push({ stored, pod });
    }
    if (!more) return found;
    start = Uint8Array.from([...(entries.at(-1)?.key ?? []), 0]);
  }
}

/** The pods that mention one of these nodes at a revision, or now if that is compacted. */
export async function podsAt(
  catalog: PrivateCatalog,
  nodes: readonly string[],
  revision: number,
): Promise<readonly Pod[]> {
  const found = (await scan(catalog, nodes, revision).catch(unlessCompacted)) ?? (await scan(catalog, nodes));
  return found.map(({ pod }) => pod);
}

async function readiness(
  catalog: PrivateCatalog,
  times: RevisionTimes,
  { key, modRevision }: CatalogEntry,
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
    const pod = before && podOf(before);
    if (before === undefined || pod === undefined || !isPodReady(pod))
      return { revision, atMs: times.timeOf(revision) };
    revision = before.modRevision;
  }
  return { revision };
}

/** The names of the programs that wait. */
export function waitingNames(entries: readonly Entry[]): readonly string[] {
  return [...new Set(entries.flatMap(({ pods }) => pods.filter(isWaiting).map(({ program }) => program.name)))];
}

/** The present pods of the programs that wait. */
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
  for (const { stored, pod } of await scan(catalog, waitingNames(entries))) {
    const lostRevision = lostRevisions.get(programOf(pod).family);
    if (lostRevision === undefined) continue;
    const ready = isPodReady(pod) ? await readiness(catalog, times, stored, lostRevision) : undefined;
    seen.push({ pod, createRevision: stored.createRevision, ready });
  }
  return seen;
}

/** Resolves when a pod is deleted after a revision, or one changes that mentions one of the names. */
export async function untilPodChange(
  catalog: PrivateCatalog,
  names: readonly string[],
  { revision, signal }: { readonly revision: number; readonly signal: AbortSignal },
): Promise<void> {
  const fromRevision = (revision + 1) as Revision;
  for await (const batch of catalog.watch({ ...allPods, fromRevision, signal, previous: false, resetEntries: false })) {
    if (batch.type === "progress") continue;
    if (batch.type === "reset" || batch.events.some((one) => one.type !== "put" || mentions(one.entry, names))) return;
  }
}
