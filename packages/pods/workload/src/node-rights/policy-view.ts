/**
 * What a node needs to enforce NetworkPolicies: the policies, the labels of namespaces, and the identities of all pods.
 *
 * Nothing of it is stored. Each entry is derived from an object when it is read, has that object's key behind a private prefix, and holds JSON.
 * An empty value stands for an object that does not count, such as a finished pod.
 */
import type { Catalog, CatalogEntry, CatalogEvent, Revision, WatchBatch } from "@revoada/fabric";
import { NodeRestrictedError, resourceRange } from "@revoada/fabric/internal";
import { type ObjectCodec, privateKey } from "@revoada/fabric/objects";
import { keyAfter, mapAsync } from "@revoada/utils";
import { identityOfPod } from "../contract/network-policies.ts";
import { withoutNulls } from "../core/engine/shape.ts";
import { isPodFinished } from "../helpers/pods.ts";
import type { Pod } from "../types/pod.ts";
import { contains, decodeEntry, type KeyRange } from "./scope.ts";

const viewKey = (key: Uint8Array): Uint8Array => privateKey("policy-view", key);
const prefix = viewKey(new Uint8Array(0));
/** How many objects one call decodes. */
const pageLimit = 128;
const progressMs = 2_000;
/** Begins each part. To a worker with full rights, a replica that does not serve the view would show an empty view instead of refusing it. */
const marker = { value: new Uint8Array(0), createRevision: 1 as Revision, modRevision: 1 as Revision, version: 1 };

function rangeOf(group: string, kind: string): KeyRange {
  const { start, end } = resourceRange({ group, kind });
  return { start: viewKey(start), end: viewKey(end) };
}

/** The parts of the view. */
export const policyViewRanges: Readonly<Record<"policies" | "namespaces" | "pods", KeyRange>> = {
  policies: rangeOf("networking.k8s.io", "NetworkPolicy"),
  namespaces: rangeOf("", "Namespace"),
  pods: rangeOf("", "Pod"),
};

export function isInPolicyView(key: Uint8Array): boolean {
  return key[0] === prefix[0] && Buffer.compare(key.subarray(0, prefix.length), prefix) === 0;
}

function beginsPart(key: Uint8Array): boolean {
  return Object.values(policyViewRanges).some(({ start }) => Buffer.compare(start, key) === 0);
}

function storedRange({ start, end = keyAfter(start) }: { start: Uint8Array; end?: Uint8Array }): KeyRange {
  if (!Object.values(policyViewRanges).some((part) => contains(part, start) && Buffer.compare(end, part.end) <= 0))
    throw new NodeRestrictedError("list what NetworkPolicies do not need");
  return { start: start.subarray(prefix.length), end: end.subarray(prefix.length) };
}

/** Undefined for a pod that was just applied again. It keeps running, but has no uid until the controllers restore it. */
function summaryOf(entry: CatalogEntry, codec: ObjectCodec): string | undefined {
  try {
    const object = decodeEntry<Pod>(codec, entry);
    if (object === undefined) return "";
    const { namespace, name, uid, labels } = object.metadata;
    const key = viewKey(entry.key);
    if (contains(policyViewRanges.namespaces, key))
      return namespace === undefined ? JSON.stringify({ name, labels: { ...labels } }) : "";
    if (namespace === undefined) return "";
    if (contains(policyViewRanges.policies, key)) return JSON.stringify({ namespace, name, spec: object.spec });
    if (uid === undefined) return undefined;
    return !object.spec.nodeName || isPodFinished(object) ? "" : JSON.stringify(identityOfPod(withoutNulls(object)));
  } catch {
    return "";
  }
}

function viewEntry(entry: CatalogEntry, summary = ""): CatalogEntry {
  return { ...entry, key: viewKey(entry.key), value: Buffer.from(summary) };
}

/** Watchers get the same object for a recent change, so it is decoded once for all of them. */
const viewedEvents = new WeakMap<CatalogEvent, readonly CatalogEvent[]>();

function viewEvent(event: CatalogEvent, codec: ObjectCodec): readonly CatalogEvent[] {
  if (event.type === "delete") return [{ type: "delete", key: viewKey(event.key), modRevision: event.modRevision }];
  let viewed = viewedEvents.get(event);
  if (viewed === undefined) {
    const summary = summaryOf(event.entry, codec);
    const entry = viewEntry(event.entry, summary);
    // Most changes of a pod are to parts of its status that do not matter here.
    const before = contains(policyViewRanges.pods, entry.key) && event.previous && summaryOf(event.previous, codec);
    viewed = summary === undefined || summary === before ? [] : [{ type: "put", entry }];
    viewedEvents.set(event, viewed);
  }
  return viewed;
}

/** Serves {@link policyViewRanges} from a whole catalog. A reset has no entries: list again. */
export function policyView(
  catalog: Pick<Catalog, "range" | "watch">,
  codec: ObjectCodec,
): Pick<Catalog, "range" | "watch"> {
  const viewBatch = (batch: WatchBatch): WatchBatch => {
    if (batch.type !== "events") return batch.type === "reset" ? { ...batch, entries: [] } : batch;
    const events = batch.events.flatMap((event) => viewEvent(event, codec));
    return events.length === 0 ? { type: "progress", revision: batch.revision } : { ...batch, events };
  };
  return {
    async range(request, options) {
      const { keysOnly = false, limit = pageLimit } = request;
      const bounds = keysOnly ? {} : { limit: Math.min(limit, pageLimit) };
      const page = await catalog.range({ ...request, ...storedRange(request), ...bounds }, options);
      const entries = page.entries.map((one) => viewEntry(one, keysOnly ? "" : summaryOf(one, codec)));
      return {
        ...page,
        entries: beginsPart(request.start) ? [{ ...marker, key: request.start }, ...entries] : entries,
      };
    },
    watch(request) {
      const { fromRevision, signal } = request;
      const from = fromRevision === undefined ? {} : { fromRevision };
      const batches = catalog.watch({ ...storedRange(request), ...from, signal, progressMs, resetEntries: false });
      return mapAsync(batches, viewBatch, signal);
    },
  };
}

/** Reads the view from the catalog that `serving` returns. Lists reject with `CLUSTER_NODE_RESTRICTED` if that does not serve it. */
export function servedPolicyView(serving: () => Pick<Catalog, "range" | "watch">): Pick<Catalog, "range" | "watch"> {
  return {
    async range(request, options) {
      const page = await serving().range(request, options);
      if (!beginsPart(request.start)) return page;
      if (page.entries.length === 0) throw new NodeRestrictedError("read NetworkPolicies from this replica");
      return { ...page, entries: page.entries.slice(1) };
    },
    watch: (request) => serving().watch(request),
  };
}
