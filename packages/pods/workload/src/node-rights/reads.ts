import {
  type Catalog,
  type CatalogEntry,
  type CatalogEvent,
  FabricError,
  type RangeRequest,
  type RangeResult,
  type ReadOptions,
  type ResourceSelector,
  type WatchBatch,
} from "@revoada/fabric";
import { findResourceRef, NodeRestrictedError, resourceRange } from "@revoada/fabric/internal";
import { privateKey } from "@revoada/fabric/objects";
import { keyAfter } from "@revoada/utils";
import { policyModeKey } from "../contract/network-policies.ts";
import { patienceKey } from "../contract/patience.ts";
import { claimRange, epochKey, sessionKey, workloadKeys } from "../contract/session.ts";
import { standbyKind } from "../contract/standby-volume.ts";
import { volumeHoldKind } from "../contract/volume-hold.ts";
import type { Event } from "../types/core.ts";
import type { Pod } from "../types/pod.ts";
import { contains, decodeEntry, describeKey, type KeyRange, type NodeAuthorizerOptions } from "./scope.ts";

/** The kinds of which every node may read all objects. */
export const kindsOpenToNodes: readonly ResourceSelector[] = [
  ...["Node", "Service", "Endpoints", "PersistentVolume"].map((kind) => ({ group: "", kind })),
  volumeHoldKind,
  standbyKind,
  ...["AddressPool", "FloatingAddress"].map((kind) => ({ group: "addresses.revoada.dev", kind })),
  { group: "discovery.k8s.io", kind: "EndpointSlice" },
  { group: "networking.k8s.io", kind: "IPAddress" },
  { group: "node.k8s.io", kind: "RuntimeClass" },
  ...["CSIDriver", "CSINode", "StorageClass"].map((kind) => ({ group: "storage.k8s.io", kind })),
];

/** How many entries a list reads at once while it looks for visible ones. */
const scanLimit = 256;
const noValue = new Uint8Array(0);

/** What a node sees of a part of the catalog: everything, only the names, its own pods, or its own events. */
interface Area extends KeyRange {
  readonly shows: "all" | "names" | "pods" | "events";
}

function areasOf(node: string, { openKinds = [], openKeys = [] }: NodeAuthorizerOptions): readonly Area[] {
  const ofKind = (kind: string, shows: Area["shows"]): Area => ({ ...resourceRange({ group: "", kind }), shows });
  const own = [sessionKey(node), patienceKey(node), epochKey, policyModeKey].map((key) => ({
    start: key,
    end: keyAfter(key),
  }));
  const open = [
    ...[...kindsOpenToNodes, ...openKinds].map(resourceRange),
    ...[...own, claimRange].map(({ start, end }) => ({
      start: privateKey(workloadKeys, start),
      end: privateKey(workloadKeys, end),
    })),
    ...openKeys,
  ];
  return [
    ...open.map((range): Area => ({ ...range, shows: "all" })),
    // The agent watches these for changes, and gets those that its pods use.
    ofKind("Secret", "names"),
    ofKind("ConfigMap", "names"),
    ofKind("Pod", "pods"),
    // Like a pod, an attachment has `spec.nodeName`. Its status can hold credentials.
    { ...resourceRange({ group: "storage.k8s.io", kind: "VolumeAttachment" }), shows: "pods" } as const,
    ofKind("Event", "events"),
  ].toSorted((one, other) => Buffer.compare(one.start, other.start));
}

/** The reads of one restricted node. Lists and watches leave out what it may not see. */
export class NodeReads {
  readonly node: string;
  readonly #catalog: Catalog;
  readonly #options: NodeAuthorizerOptions;
  readonly #areas: readonly Area[];

  constructor(node: string, catalog: Catalog, options: NodeAuthorizerOptions) {
    this.node = node;
    this.#catalog = catalog;
    this.#options = options;
    this.#areas = areasOf(node, options);
  }

  async get(key: Uint8Array, options?: ReadOptions): Promise<CatalogEntry | undefined> {
    const view = await this.#viewOfKey(key);
    const entry = await this.#catalog.get(key, options);
    return entry && view(entry);
  }

  /** Returns as soon as it has found something, so `more` may be set although the limits were not reached. */
  async range(request: RangeRequest, options: ReadOptions = {}): Promise<RangeResult> {
    const { start, end, limit = Infinity, maxBytes } = request;
    const view = end === undefined ? await this.#viewOfKey(start) : (entry: CatalogEntry) => this.#view(entry);
    const parts = end === undefined ? [{ start, end: keyAfter(start) }] : this.partsOf({ start, end });
    const bounds = {
      count: false,
      ...(limit === Infinity ? {} : { limit: Math.max(limit, scanLimit) }),
      ...(maxBytes === undefined ? {} : { maxBytes }),
    };
    const read = (part: KeyRange, at: RangeRequest["revision"], how: ReadOptions): Promise<RangeResult> =>
      this.#catalog.range({ ...part, ...bounds, ...(at === undefined ? {} : { revision: at }) }, how);
    const [first = { start, end: start }, ...rest] = parts;
    let part = first;
    let page = await read(part, request.revision, options);
    const { revision, ageMs, changedRevision } = page;
    for (;;) {
      const found = page.entries.flatMap((entry) => view(entry) ?? []);
      const last = page.more ? page.entries.at(-1) : undefined;
      const next = last === undefined ? rest.shift() : { ...part, start: keyAfter(last.key) };
      if (found.length > 0 || next === undefined) {
        const entries = found.slice(0, limit).map((one) => (request.keysOnly ? { ...one, value: noValue } : one));
        const changed = parts.length === 1 && changedRevision !== undefined ? { changedRevision } : {};
        const more = next !== undefined || found.length > limit;
        return { revision, ageMs, entries, more, count: entries.length, ...changed };
      }
      part = next;
      page = await read(part, revision, { ...options, consistency: "stale" });
    }
  }

  /** The readable parts of a range. Throws if it has none, unless it reaches to the end of the resources, as a scan for a kind in any group does. */
  partsOf({ start, end }: KeyRange): readonly KeyRange[] {
    const parts = this.#areas
      .map((area) => ({
        start: Buffer.compare(area.start, start) > 0 ? area.start : start,
        end: Buffer.compare(area.end, end) < 0 ? area.end : end,
      }))
      .filter((part) => Buffer.compare(part.start, part.end) < 0);
    if (parts.length === 0 && end.length > 1) throw new NodeRestrictedError("list what its pods do not need");
    return parts;
  }

  filter(batch: WatchBatch): WatchBatch {
    if (batch.type === "progress") return batch;
    if (batch.type === "reset") return { ...batch, entries: batch.entries.flatMap((one) => this.#view(one) ?? []) };
    const { revision } = batch;
    const events = batch.events.flatMap((event) => this.#viewEvent(event) ?? []);
    return events.length === 0 ? { type: "progress", revision } : { type: "events", revision, events };
  }

  #areaOf(key: Uint8Array): Area | undefined {
    return this.#areas.find((area) => contains(area, key));
  }

  async #viewOfKey(key: Uint8Array): Promise<(entry: CatalogEntry) => CatalogEntry | undefined> {
    const shows = this.#areaOf(key)?.shows;
    if (shows !== undefined && shows !== "names") return (entry) => this.#view(entry);
    const { uses, mayGet } = this.#options;
    const ref = findResourceRef(key);
    if (ref !== undefined && ((await mayGet?.(this.node, ref)) === true || (await uses.isUsedOn(this.node, ref))))
      return (entry) => entry;
    const refusal = new NodeRestrictedError(`read ${describeKey(key)}, which no pod that was bound to it uses`);
    // Workers of faces take this code for a Secret that they need not have.
    throw ref?.kind === "Secret" ? new FabricError("ACCESS_SECRET_UNREADABLE", refusal.message) : refusal;
  }

  #view(entry: CatalogEntry): CatalogEntry | undefined {
    const { codec, mayHaveText } = this.#options;
    switch (this.#areaOf(entry.key)?.shows) {
      case "all":
        return entry;
      case "names":
        return { ...entry, value: noValue };
      case "pods":
        if (mayHaveText?.(entry.value, this.node) === false) return undefined;
        return this.#placeOf(entry) === "here" ? entry : undefined;
      case "events":
        return decodeEntry<Event>(codec, entry)?.source?.host === this.node ? entry : undefined;
      case undefined:
        return undefined;
    }
  }

  /** A pod that was just applied again has neither uid nor node until the controllers restore them, and must keep running. */
  #placeOf(entry: CatalogEntry | undefined): "here" | "elsewhere" | "unknown" {
    const pod = entry && decodeEntry<Pod>(this.#options.codec, entry);
    if ((pod as Partial<Pod> | undefined)?.spec?.nodeName === this.node) return "here";
    return pod?.metadata.uid === undefined ? "unknown" : "elsewhere";
  }

  #viewEvent(event: CatalogEvent): CatalogEvent | undefined {
    const { key, modRevision } = event.type === "put" ? event.entry : event;
    const shows = this.#areaOf(key)?.shows;
    if (shows === "all" || shows === undefined) return shows && event;
    const seen = event.previous && this.#view(event.previous);
    const previous = seen === undefined ? {} : { previous: seen };
    const entry = event.type === "put" ? this.#view(event.entry) : undefined;
    if (entry !== undefined) return { type: "put", entry, ...previous };
    if (event.type === "put" && (event.entry.version === 1 || this.#placeOf(event.entry) === "unknown"))
      return undefined;
    const mayHaveSeen = seen !== undefined || (shows === "pods" && this.#placeOf(event.previous) === "unknown");
    // For this node, a pod that is replaced by one on another node is deleted.
    return mayHaveSeen || event.previous === undefined ? { type: "delete", key, modRevision, ...previous } : undefined;
  }
}
