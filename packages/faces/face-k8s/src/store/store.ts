import { setImmediate } from "node:timers/promises";
import {
  type CatalogObject,
  type Clock,
  isFabricError,
  type ObjectCatalog,
  type ObjectListOptions,
  type ObjectPage,
  type ObjectValue,
  type ObjectWrite,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import type { TaskContext } from "@revoada/utils";
import { derivedUid, isDecodable } from "@revoada/workload/internal/controller";
import { isMap, type Json, type KubeObject, sorted } from "../api/object.ts";
import { notFound, tooLargeVersion } from "../api/status.ts";
import { inStoredVersion, inVersion } from "../kinds/conversion.ts";
import { complete } from "../kinds/defaults.ts";
import { apiVersionOf, type Kind, refOf, resourceName } from "../kinds/kind.ts";
import { withRestoredIntegers } from "../migrations/large-integers.ts";
import { KindFeed, type FeedBatch } from "./feed.ts";
import type { Scope } from "./scope-index.ts";
import type { VersionFormat } from "./version-format.ts";
import type { Converter } from "../kinds/conversion-webhook.ts";
import { completeCustomValue, completeShape, pruneStored } from "../schema/index.ts";
import { Listable } from "./listable.ts";

/** An object and its revision. */
export interface Found {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  readonly object: KubeObject;
  /** True for a custom resource that is not stored in the storage version, so that any update has to write it. */
  readonly needsMigration?: boolean;
}

/** One object that is written, or deleted. */
export interface StoreWrite {
  readonly ref: ResourceRef;
  /** The required revision; 0 if it must not exist, absent for an unconditional write. */
  readonly expect?: Revision | 0;
  /** Absent to delete. */
  readonly object?: KubeObject;
}

/** An object that a transaction does not write, and the revision that it must have. */
export type Precondition = Pick<Found, "ref" | "revision">;

/** Read consistency: linearizable, local, or not older than a revision. */
export type Freshness = "newest" | "any" | { readonly notBefore: Revision };

/** Objects of one kind at one revision, by namespace and name. */
export type Page = Omit<ObjectPage, "changedRevision">;

interface GetOptions {
  readonly freshness?: Freshness;
  readonly signal?: AbortSignal;
}

/** Where a list starts, and how it is read. */
export interface PageOptions {
  readonly revision?: Revision;
  readonly freshness?: Freshness;
  readonly after?: ResourceRef;
  /** The number of objects that the caller expects to need. It sizes the first page. */
  readonly wanted?: number;
  /** Gives the first page `remaining`, unless `after` is set. */
  readonly isCounted?: boolean;
  readonly signal: AbortSignal;
}

/** The number of objects per catalog read. */
const pageSize = 1000;
/** A page is decoded without yielding to the event loop. */
const pageBytes = 2 * 1024 * 1024;
const conversionBatch = 50;

/** Reads and writes catalog objects in their API representation. */
export class Store {
  readonly clock: Clock;
  readonly versions: VersionFormat;
  readonly listable: Listable;
  readonly #objects: ObjectCatalog;
  readonly #converter: Converter;
  readonly #feeds = new Map<string, KindFeed>();
  /** Results of conversion webhooks, by API version. */
  readonly #converted = new WeakMap<CatalogObject, Map<string, KubeObject>>();

  constructor(
    context: TaskContext & { readonly objects: ObjectCatalog },
    converter: Converter,
    versions: VersionFormat,
  ) {
    const { objects, clock } = context;
    this.listable = new Listable((...given) => this.present(...given), context);
    this.versions = versions;
    this.clock = clock;
    this.#objects = objects;
    this.#converter = converter;
  }

  revision(): Revision {
    return this.#objects.revision();
  }

  /** The API representation of a stored object. Nested values are shared: copy before changing them. */
  present(kind: Kind, stored: CatalogObject, revision: Revision = stored.revision): KubeObject {
    const { custom } = kind;
    if (custom === undefined) {
      // Controllers and agents leave out empty fields, some of which generated clients require.
      const object = completeShape(kind.type, inVersion(kind, this.#withMetadata(kind, stored, revision)));
      return withSecretData(kind, withRawFields(kind, object as KubeObject));
    }
    const converted = this.#converted.get(stored)?.get(kind.version);
    const given = this.#withMetadata(kind, stored, revision, converted);
    const object = inVersion(kind, converted === undefined ? withStoredDefaults(kind, given) : given);
    const mayHaveOthers = stored.revision < custom.revision || stored.value["apiVersion"] !== object.apiVersion;
    return mayHaveOthers ? (pruneStored(custom.schema, object) as KubeObject) : object;
  }

  /** An object as it will be read once it is stored: a custom resource gets the defaults of its storage version. */
  async asRead(kind: Kind, object: KubeObject): Promise<KubeObject> {
    const { custom } = kind;
    if (custom === undefined) return object;
    const stored = withStoredDefaults(kind, await this.convert(kind, object, custom.storageVersion));
    return this.convert(kind, stored);
  }

  /** Converts an object to a version of its kind, by the conversion webhook if there is one. */
  async convert(kind: Kind, object: KubeObject, version: string = kind.version): Promise<KubeObject> {
    const apiVersion = apiVersionOf({ group: kind.group, version });
    if (object.apiVersion === apiVersion) return object;
    const [converted = object] =
      kind.custom?.conversionWebhook === undefined
        ? [inVersion({ ...kind, version }, object)]
        : await this.#converter(kind, [object], apiVersion);
    const schema = kind.custom?.schemas?.get(apiVersion);
    return schema === undefined ? converted : (pruneStored(schema, converted) as KubeObject);
  }

  /** Calls the conversion webhook for objects that were just read, so that {@link present} can stay synchronous. */
  async #preconvert(kind: Kind, items: readonly CatalogObject[]): Promise<void> {
    if (kind.custom?.conversionWebhook === undefined) return;
    const apiVersion = apiVersionOf(kind);
    const pending = items.filter(
      (item) =>
        isDecodable(item) && item.value["apiVersion"] !== apiVersion && !this.#converted.get(item)?.has(kind.version),
    );
    while (pending.length > 0) {
      const batch = pending.splice(0, conversionBatch);
      const converted = await this.#converter(
        kind,
        batch.map((item) => withStoredDefaults(kind, this.#withMetadata(kind, item, item.revision))),
        apiVersion,
      );
      for (const [index, item] of batch.entries())
        this.#converted.set(item, new Map(this.#converted.get(item)).set(kind.version, converted[index] as KubeObject));
    }
  }

  #withMetadata(
    kind: Kind,
    stored: CatalogObject,
    revision: Revision,
    content: Readonly<Json> = stored.value,
  ): KubeObject {
    const { ref } = stored;
    const schema = kind.custom?.schemas?.get(String(content["apiVersion"])) ?? kind.custom?.schema;
    const value = withRestoredIntegers(content, schema);
    const metadata = isMap(value["metadata"]) ? value["metadata"] : {};
    return {
      ...value,
      apiVersion: typeof value["apiVersion"] === "string" ? value["apiVersion"] : apiVersionOf(kind),
      kind: kind.kind,
      metadata: {
        ...metadata,
        name: ref.name,
        ...(ref.namespace === undefined ? {} : { namespace: ref.namespace }),
        ...(metadata["uid"] === undefined ? { uid: derivedUid(stored) } : {}),
        ...(metadata["creationTimestamp"] === undefined ? { creationTimestamp: null } : {}),
        resourceVersion: this.versions.ofObject(revision, ref),
      },
    };
  }

  /** Reads a catalog object. An invalid name is not found. */
  async stored(
    kind: Kind,
    namespace: string,
    name: string,
    options: GetOptions = {},
  ): Promise<CatalogObject | undefined> {
    const { freshness = "newest", signal } = options;
    if (typeof freshness !== "string") await this.#reach(freshness.notBefore, signal);
    try {
      const found = await this.#objects.get(refOf(kind, namespace, name), {
        consistency: freshness === "newest" ? "linearizable" : "stale",
        ...(signal === undefined ? {} : { signal }),
      });
      if (found !== undefined && kind.custom !== undefined) await this.#preconvert(kind, [found]);
      return found;
    } catch (error) {
      if (isFabricError(error, "FABRIC_INVALID_VALUE")) return undefined;
      throw error;
    }
  }

  async get(kind: Kind, namespace: string, name: string, options: GetOptions = {}): Promise<Found | undefined> {
    const found = await this.stored(kind, namespace, name, options);
    if (found === undefined) return undefined;
    const { group, custom } = kind;
    const needsMigration = custom !== undefined && found.value["apiVersion"] !== `${group}/${custom.storageVersion}`;
    return { ref: found.ref, revision: found.revision, object: this.present(kind, found), needsMigration };
  }

  /** Reads the newest state of an object. Rejects with a 404 if it does not exist. */
  async require(
    kind: Kind,
    key: Readonly<Record<"namespace" | "name", string>>,
    signal: AbortSignal,
  ): Promise<KubeObject> {
    const found = await this.get(kind, key.namespace, key.name, { signal });
    if (found === undefined) throw notFound(resourceName(kind), key.name);
    return found.object;
  }

  /** The revision of any catalog object; 0 if it does not exist. */
  async revisionOf(ref: ResourceRef, freshness: Freshness, signal: AbortSignal): Promise<Revision | 0> {
    const consistency = freshness === "any" ? "stale" : "linearizable";
    return (await this.#objects.get(ref, { consistency, signal }))?.revision ?? 0;
  }

  /** Lists one namespace, or all, in at least one page. `name` is a hint: other objects may be left out. */
  async *pages(
    kind: Kind,
    { namespace, name = "" }: { readonly namespace: string; readonly name?: string },
    options: PageOptions,
  ): AsyncGenerator<Page, void, undefined> {
    const { freshness = "newest", revision, after, wanted = pageSize, isCounted = false, signal } = options;
    if (name !== "" && (namespace !== "" || !kind.isNamespaced) && (revision ?? after) === undefined)
      return yield await this.#pageOfOne(kind, namespace, name, freshness, signal);
    const selector = this.#selector(kind, namespace);
    const read = { order: "name", limit: pageSize, maxBytes: pageBytes, signal } as const;
    let page = await this.#objects.list(selector, {
      ...read,
      limit: Math.min(wanted, pageSize),
      count: isCounted,
      ...(await this.#startOfList(options)),
      ...(after === undefined ? {} : { after }),
    });
    for (;;) {
      await this.#preconvert(kind, page.items);
      yield page;
      if (page.next === undefined) return;
      // Lets heartbeats and other requests run during a long list.
      await setImmediate();
      const position = { after: page.next, revision: page.revision };
      page = await this.#objects.list(selector, { ...read, ...position, consistency: "stale" });
    }
  }

  async #pageOfOne(
    kind: Kind,
    namespace: string,
    name: string,
    freshness: Freshness,
    signal: AbortSignal,
  ): Promise<Page> {
    // A watch from the list's revision must not miss a change that happened during the read.
    const before = freshness === "any" ? this.revision() : await this.latestRevision(signal);
    const found = await this.stored(kind, namespace, name, { freshness, signal });
    return { revision: Math.max(before, found?.revision ?? 0) as Revision, items: found === undefined ? [] : [found] };
  }

  /** All {@link pages} as one. */
  async snapshot(kind: Kind, namespace: string, options: PageOptions): Promise<Page> {
    const items: CatalogObject[] = [];
    let revision = 0 as Revision;
    for await (const page of this.pages(kind, { namespace }, options)) {
      items.push(...page.items);
      ({ revision } = page);
    }
    return { revision, items };
  }

  /** The revision that {@link pages} would read, and the last one up to it that may have changed an object of this kind and namespace. */
  async lastChange(
    kind: Kind,
    namespace: string,
    options: PageOptions,
  ): Promise<{ readonly revision: Revision; readonly changedRevision: Revision }> {
    const start = await this.#startOfList(options);
    return this.#objects.list(this.#selector(kind, namespace), { ...start, limit: 1, count: false });
  }

  /** Waits until this replica can serve a list, and returns the options of its first read. */
  async #startOfList({ freshness = "newest", revision, signal }: PageOptions): Promise<ObjectListOptions> {
    if (typeof freshness !== "string") await this.#reach(freshness.notBefore, signal);
    if (revision === undefined) return { consistency: freshness === "newest" ? "linearizable" : "stale", signal };
    await this.#reach(revision, signal);
    return { consistency: "stale", revision, signal };
  }

  /** Lists objects in their API representation. */
  async list(
    kind: Kind,
    signal: AbortSignal,
    namespace = "",
  ): Promise<{ readonly revision: Revision; readonly objects: readonly { ref: ResourceRef; object: KubeObject }[] }> {
    const objects = [];
    let revision = 0 as Revision;
    for await (const page of this.pages(kind, { namespace }, { signal })) {
      for (const item of page.items) {
        const object = this.listable.present(kind, item);
        if (object !== undefined) objects.push({ ref: item.ref, object });
      }
      ({ revision } = page);
    }
    return { revision, objects };
  }

  /** Watches a kind; see {@link KindFeed}. */
  follow(kind: Kind, after: Revision, signal: AbortSignal, scope?: Scope): AsyncIterable<FeedBatch> {
    const key = `${kind.storageGroup}/${kind.kind}`;
    let feed = this.#feeds.get(key);
    if (feed === undefined) {
      feed = new KindFeed(this.#objects, this.#selector(kind, ""), this.clock);
      this.#feeds.set(key, feed);
    }
    const batches = feed.follow(after, signal, scope);
    return kind.custom?.conversionWebhook === undefined ? batches : this.#preconverted(kind, batches);
  }

  async *#preconverted(kind: Kind, batches: AsyncIterable<FeedBatch>): AsyncGenerator<FeedBatch> {
    for await (const batch of batches) {
      const states = batch.changes.flatMap((change) => [
        change.previous,
        change.type === "put" ? change.object : undefined,
      ]);
      await this.#preconvert(
        kind,
        states.filter((state) => state !== undefined),
      );
      yield batch;
    }
  }

  /** The cluster's latest revision. This node has applied it when the promise resolves. */
  async latestRevision(signal?: AbortSignal): Promise<Revision> {
    // Bindings are never stored, so this is a linearizable read of an empty range.
    return (
      await this.#objects.list({ group: "", kind: "Binding" }, { limit: 1, count: false, ...(signal && { signal }) })
    ).revision;
  }

  /** Writes atomically. Resolves with undefined if an expected revision does not match. */
  async write(
    writes: readonly StoreWrite[],
    signal?: AbortSignal,
    preconditions: readonly Precondition[] = [],
  ): Promise<Revision | undefined> {
    const { succeeded, revision } = await this.#objects.write(
      {
        expect: [
          ...writes.flatMap(({ ref, expect }) => (expect === undefined ? [] : { ref, revision: expect })),
          ...preconditions,
        ],
        writes: writes.map(({ ref, object }): ObjectWrite =>
          object === undefined ? { type: "delete", ref } : { type: "put", ref, value: storedValue(object) },
        ),
      },
      signal === undefined ? {} : { signal },
    );
    return succeeded ? revision : undefined;
  }

  #selector(kind: Kind, namespace: string): ResourceSelector {
    return { group: kind.storageGroup, kind: kind.kind, ...(namespace === "" ? {} : { namespace }) };
  }

  /** Waits for this replica to reach a revision that the client may have got from another node. */
  async #reach(revision: Revision, signal: AbortSignal | undefined): Promise<void> {
    if (revision <= this.#objects.revision()) return;
    const latest = await this.latestRevision(signal);
    if (revision > latest) throw tooLargeVersion(String(revision), latest);
  }
}

/** As in kube-apiserver, a custom resource is read with the defaults of the version that it is stored in. */
function withStoredDefaults({ custom }: Kind, object: KubeObject): KubeObject {
  const schema = custom?.schemas?.get(object.apiVersion ?? "");
  return schema === undefined ? object : (completeCustomValue(schema, object) as KubeObject);
}

/** Clients compare the data of a ControllerRevision byte by byte with their own encoding, which has sorted keys. */
function withRawFields({ type }: Kind, object: KubeObject): KubeObject {
  return type === "apps.v1.ControllerRevision" && "data" in object
    ? { ...object, data: sorted(object["data"]) }
    : object;
}

/** The stored form: the storage version, without `resourceVersion`. */
function storedValue(object: KubeObject): ObjectValue {
  const { metadata: given, ...rest } = inStoredVersion(object);
  const { resourceVersion: _, ...metadata } = given;
  return { ...rest, metadata } as unknown as ObjectValue;
}

/** True if a read or a watch failed because its revision was compacted. */
export function isCompacted(error: unknown): boolean {
  return isFabricError(error, "CATALOG_COMPACTED") || isFabricError(error, "K8S_WATCH_BEHIND");
}

/** Earlier releases and the raw catalog store `stringData`, which clients never read, and which would override their next change of `data`. */
function withSecretData({ type, storageGroup, kind }: Kind, object: KubeObject): KubeObject {
  if (type !== "core.v1.Secret") return object;
  const data = isMap(object["data"]) ? { data: { ...object["data"] } } : {};
  return complete(storageGroup, kind, { ...object, ...data });
}
