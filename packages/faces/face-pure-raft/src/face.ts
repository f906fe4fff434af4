import { FaceNotRunningError } from "@revoada/control/internal";
import {
  type AppliedResource,
  type Catalog,
  type Face,
  type FaceComponents,
  type FaceFactory,
  type FaceLeases,
  type FaceReadOptions,
  type Fence,
  type FormatRegistry,
  InvalidValueError,
  parseFence,
  parseRevision,
  type ResourceList,
  type ResourceRef,
  type ResourceSelector,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { parseResourceSelector, type ResourceWatchEvent } from "@revoada/fabric/internal";
import { parseResourceRef, resourceKey } from "@revoada/fabric/objects";
import { applyBody } from "./apply.ts";
import { BodyReader } from "./body-reader.ts";
import { FaceConflictError, FaceResourceNotFoundError } from "./errors.ts";
import { FaceLifecycle } from "./face-lifecycle.ts";
import { faceLeases } from "./leases.ts";
import { linkSignals } from "./link-signals.ts";
import { defaultPageLimits, type PageLimits, type PageRequest, readPage } from "./pages.ts";
import { changeEvents, type ResetEvent, stateEvents } from "./watch-events.ts";

export interface PureRaftFaceOptions {
  /** Most items in one page of a list; 1,000 by default. A larger `limit` is reduced to it. */
  readonly pageItems?: number;
  /** Most bytes of bodies in one page of a list; 4 MiB by default. The first item is given whatever its size. */
  readonly pageBytes?: number;
}

/**
 * The native face: the verbs over the catalog itself, in this process.
 *
 * A body comes back in the format in which it was applied unless another is asked for, byte for byte where that is `native`. Pages of
 * a list are all read at one revision. If the wanted format cannot represent a value, a list or watch gives that resource in the
 * format in which it was applied, and `get` rejects with `FORMAT_INVALID`. Applying the same document in another format is a change.
 *
 * @example
 * ```ts
 * const face = pureRaftFace().create({ face, catalog, formats, clock, logger });
 * await face.start();
 * await face.apply({ format: "yaml", body: new TextEncoder().encode("kind: Machine\nname: rack-7") });
 * ```
 */
export function pureRaftFace(options: PureRaftFaceOptions = {}): FaceFactory {
  const limits: PageLimits = {
    items: checkSize(options.pageItems ?? defaultPageLimits.items, "pageItems"),
    bytes: checkSize(options.pageBytes ?? defaultPageLimits.bytes, "pageBytes"),
  };
  return { protocol: "pure-raft", create: (components) => new PureRaftFace(components, limits) };
}

function checkSize(value: number, path: string): number {
  if (Number.isSafeInteger(value) && value >= 1) return value;
  throw new InvalidValueError(path, value, "a whole number from 1");
}

class PureRaftFace extends FaceLifecycle implements Face {
  readonly leases: FaceLeases;
  readonly #catalog: Catalog;
  readonly #formats: FormatRegistry;
  readonly #reader: BodyReader;
  readonly #parts: Parameters<typeof readPage>[0];
  #subscribers = 0;

  constructor(components: FaceComponents, limits: PageLimits) {
    const { face, catalog, formats, clock } = components;
    super({ face, formats: formats.formats(), listens: false });
    this.#catalog = catalog;
    this.#formats = formats;
    this.#reader = new BodyReader(components);
    this.#parts = { catalog, formats, clock, limits, reader: this.#reader };
    this.leases = faceLeases(catalog, () => this.requireRunning());
  }

  override shutdown(): Promise<void> {
    const stopped = super.shutdown();
    this.#reader.close();
    return stopped;
  }

  apply(
    input: Parameters<Face["apply"]>[0],
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<readonly AppliedResource[]> {
    if (!this.isRunning()) return Promise.reject(new FaceNotRunningError(this.manifest.face.name));
    return applyBody(this.#parts, input, options.signal);
  }

  async get(ref: ResourceRef, options: FaceReadOptions = {}): Promise<StoredResource> {
    this.requireRunning();
    const { format } = options;
    const checked = parseResourceRef(ref);
    if (format !== undefined) this.#formats.get(format);
    const key = resourceKey(checked);
    // Only a range tells the age of a stale read.
    const stale = options.consistency === "stale" ? await this.#catalog.range({ start: key }, options) : undefined;
    const entry = stale === undefined ? await this.#catalog.get(key, options) : stale.entries[0];
    if (entry === undefined) throw new FaceResourceNotFoundError(checked);
    const found = await this.#reader.resource(entry, { format, strict: true, ref: checked });
    return stale === undefined ? found : { ...found, ageMs: stale.ageMs };
  }

  async list(
    selector: ResourceSelector,
    options: FaceReadOptions & { readonly limit?: number; readonly next?: string } = {},
  ): Promise<ResourceList> {
    this.requireRunning();
    return readPage(this.#parts, { ...options, selector: parseResourceSelector(selector) });
  }

  async delete(
    ref: ResourceRef,
    options: { readonly ifRevision?: Revision; readonly fence?: Fence; readonly signal?: AbortSignal } = {},
  ): Promise<{ readonly revision: Revision }> {
    this.requireRunning();
    const checked = parseResourceRef(ref);
    const key = resourceKey(checked);
    const expected = options.ifRevision === undefined ? undefined : parseRevision(options.ifRevision, "ifRevision");
    const { succeeded, revision, results } = await this.#catalog.txn(
      {
        compare: [
          { key, target: "createRevision", is: "!=", value: 0 },
          ...(expected === undefined ? [] : [{ key, target: "modRevision", is: "=", value: expected } as const]),
        ],
        then: [{ type: "delete", key }],
        else: [{ type: "get", key }],
        ...(options.fence === undefined ? {} : { fence: parseFence(options.fence) }),
      },
      options.signal === undefined ? {} : { signal: options.signal },
    );
    if (succeeded) return { revision };
    const [found] = results;
    const entry = found?.type === "get" ? found.entries[0] : undefined;
    if (entry === undefined) throw new FaceResourceNotFoundError(checked);
    throw new FaceConflictError(checked, `expected revision ${expected}, it is at ${entry.modRevision}`);
  }

  async *watch(
    selector: ResourceSelector,
    options: Parameters<Face["watch"]>[1],
  ): AsyncGenerator<ResourceWatchEvent, void, undefined> {
    const life = this.requireRunning();
    const { format, fromRevision } = options;
    const checked = parseResourceSelector(selector);
    const from = fromRevision === undefined ? undefined : parseRevision(fromRevision, "fromRevision");
    if (format !== undefined) this.#formats.get(format);
    const { signal, release } = linkSignals(options.signal, life.signal);
    this.#subscribers++;
    try {
      let next = from ?? (((yield* this.#state(checked, format, signal)) + 1) as Revision);
      for (;;) {
        const reset = yield* changeEvents(this.#parts, { selector: checked, fromRevision: next, format, signal });
        if (reset === undefined) break;
        next = ((yield* this.#state(checked, format, signal, reset)) + 1) as Revision;
      }
    } catch (error) {
      // An abort by the consumer ends the watch without an error.
      if (!options.signal.aborted) throw error;
    } finally {
      this.#subscribers--;
      release();
    }
    // If the face was shut down, the consumer must not take this for a regular end.
    if (!options.signal.aborted) life.signal.throwIfAborted();
  }

  /** Reads the state in pages. After a reset it needs no quorum, like the watch itself. */
  #state(
    selector: ResourceSelector,
    format: StoredResource["format"] | undefined,
    signal: AbortSignal,
    reset?: ResetEvent,
  ): AsyncGenerator<ResourceWatchEvent, Revision, undefined> {
    // Only the first attempt reads at the revision of the reset. Another follows if that has been compacted.
    let pinned = reset?.revision;
    return stateEvents((next) => {
      signal.throwIfAborted();
      const revision = pinned;
      pinned = undefined;
      const request: PageRequest = {
        selector,
        signal,
        consistency: reset === undefined ? "linearizable" : "stale",
        ...(format === undefined ? {} : { format }),
        ...(next === undefined ? {} : { next }),
      };
      return readPage(this.#parts, request, revision);
    }, reset?.reason);
  }

  async *snapshot(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal, release } = linkSignals(options.signal, this.requireRunning().signal);
    try {
      for await (const chunk of this.#catalog.snapshot({ signal })) {
        signal.throwIfAborted();
        yield chunk;
      }
      signal.throwIfAborted();
    } finally {
      release();
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>, options: { readonly signal?: AbortSignal } = {}): Promise<Revision> {
    this.requireRunning();
    return this.#catalog.restore(chunks, options.signal === undefined ? {} : { signal: options.signal });
  }

  counts(): { readonly resources: number; readonly subscribers: number } {
    const { keys, privateKeys = 0 } = this.#catalog.counts();
    return { resources: keys - privateKeys, subscribers: this.#subscribers };
  }
}
