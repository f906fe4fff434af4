import {
  type AppliedResource,
  type Clock,
  type Face,
  type FaceKinds,
  type FormatRegistry,
  isFabricError,
  type ObjectValue,
  type ResourceDocument,
  type ResourceRef,
  type Revision,
  type StoredResource,
} from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { systemClock } from "@revoada/fabric/node";
import { sleep } from "@revoada/utils";
import { FaceDuplicateResourceError } from "./face-errors.ts";

type Store = Pick<Face, "apply" | "get" | "delete">;
type ApplyInput = Parameters<Face["apply"]>[0];
type ApplyOptions = Parameters<Face["apply"]>[1];

/**
 * The input of {@link applyCompleted}.
 *
 * @internal
 */
export interface CompletedApply extends Omit<ApplyInput, "body"> {
  readonly documents: readonly ResourceDocument[];
  /** The documents as they were written, which is sent if no face completes any. */
  readonly body?: Uint8Array;
  readonly formats: FormatRegistry;
  /** Times the attempts. Default: the system's. */
  readonly clock?: Pick<Clock, "schedule" | "monotonicMs">;
  /** The faces that may act on a document. */
  readonly facesOf: (document: ResourceDocument) => readonly FaceKinds[] | Promise<readonly FaceKinds[]>;
}

/** The result of a read. */
interface Reading {
  readonly ref: ResourceRef;
  readonly resource: StoredResource | undefined;
}

/** What an attempt does with one document. */
interface Step {
  readonly given: ResourceDocument;
  /** What is stored for it. */
  readonly document: ResourceDocument;
  /** What `document` was computed from. */
  readonly reading?: Reading;
  /** True if the stored resource has the wanted value. */
  readonly isUnchanged?: boolean;
  /** The revision of a copy at the place of `given`, if the face keeps the object at another. */
  readonly strayRevision?: Revision;
  /** How often another writer has changed the resource between the read and the write. */
  readonly conflicts?: number;
}

/**
 * Of many writers of one resource, only one passes a condition on its revision at a time. So after this many conflicts a resource keeps the
 * condition only if the write would otherwise set back its status.
 */
const maxConflicts = 3;
/** After this time the write has no condition: controllers can change some object of a large batch during every attempt. */
const conditionalMs = 5_000;
const maxPauseMs = 250;
const concurrentReads = 32;
/** Base64 and defaults can take a document of this size over the catalog's limit for a value. */
const largeBytes = 512 * 1024;

function unlessNotFound(error: unknown): undefined {
  if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
}

/** Applying an object again is the way to repair one that cannot be read. */
function unlessUnreadable(error: unknown): undefined {
  const unreadable = ["ACCESS_SECRET_UNREADABLE", "FACE_STORED_INVALID", "FACE_NEWER_FORMAT", "FORMAT_INVALID"];
  if (!isFabricError(error, ...unreadable, "CLUSTER_NODE_RESTRICTED")) throw error;
}

function revisionOf({ resource }: Reading): Revision {
  return resource?.revision ?? (0 as Revision);
}

function asWritten(given: ResourceDocument): Step {
  return { given, document: given };
}

function isMoved({ given, document }: Step): boolean {
  return formatResourceRef(given.ref) !== formatResourceRef(document.ref);
}

async function inBatches<From, To>(items: readonly From[], map: (item: From) => Promise<To>): Promise<readonly To[]> {
  const results: To[] = [];
  for (let start = 0; start < items.length; start += concurrentReads)
    results.push(...(await Promise.all(items.slice(start, start + concurrentReads).map(map))));
  return results;
}

/** One call of {@link applyCompleted}. */
class Application {
  readonly #store: Store;
  readonly #input: CompletedApply;
  readonly #options: ApplyOptions;
  /** Only the face can check the caller's own conditions. */
  readonly #hasConditions: boolean;

  constructor(store: Store, input: CompletedApply, options: ApplyOptions) {
    this.#store = store;
    this.#input = input;
    this.#options = options;
    this.#hasConditions = (input.ifRevision ?? input.ifRevisions) !== undefined;
  }

  async run(): Promise<readonly AppliedResource[]> {
    const { documents, format, source = `${format} body`, clock = systemClock() } = this.#input;
    let steps = await inBatches(documents, (given) => this.#step(given));
    // The face does not see the unchanged ones.
    for (const [, repeated] of Map.groupBy(steps, ({ document }) => formatResourceRef(document.ref)).values())
      if (repeated !== undefined) throw new FaceDuplicateResourceError(repeated.document.ref, source);
    const deadlineMs = clock.monotonicMs() + conditionalMs;
    let isConditional = true;
    const isExact = ({ document, conflicts = 0 }: Step): boolean =>
      isConditional && (conflicts < maxConflicts || "status" in (document.value as ObjectValue));
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#write(steps, isExact);
      } catch (error) {
        if (isFabricError(error, "CATALOG_TOO_LARGE", "CONTROL_TOO_LARGE")) {
          const smaller = await this.#smaller(steps);
          if (smaller === undefined) throw error;
          steps = smaller;
          continue;
        }
        if (!isFabricError(error, "FACE_CONFLICT") || this.#hasConditions || !isConditional) throw error;
      }
      await sleep(Math.random() * Math.min(2 ** attempt, maxPauseMs), { clock, signal: this.#options?.signal });
      this.#options?.signal?.throwIfAborted();
      isConditional = clock.monotonicMs() < deadlineMs;
      steps = await inBatches(steps, (step) => this.#refreshed(step, isConditional));
    }
  }

  async #read(ref: ResourceRef): Promise<Reading> {
    return { ref, resource: await this.#store.get(ref, { ...this.#options, format: "json" }).catch(unlessNotFound) };
  }

  async #step(
    given: ResourceDocument,
    read = (ref: ResourceRef) => this.#read(ref),
    isConditional = true,
  ): Promise<Step> {
    const step = (await this.#complete(given, read, isConditional).catch(unlessUnreadable)) ?? asWritten(given);
    const stray = isMoved(step) ? (await this.#read(given.ref).catch(unlessUnreadable))?.resource : undefined;
    return stray === undefined ? step : { ...step, strayRevision: stray.revision };
  }

  async #complete(
    given: ResourceDocument,
    read: (ref: ResourceRef) => Promise<Reading>,
    isConditional: boolean,
  ): Promise<Step | undefined> {
    let reading: Reading | undefined;
    let stored: ResourceDocument | undefined;
    const current = async (ref: ResourceRef): Promise<ResourceDocument | undefined> => {
      reading = await read(ref);
      const json = this.#input.formats.get("json");
      stored = reading.resource && json.decode(reading.resource.body, formatResourceRef(ref))[0];
      return stored;
    };
    for (const face of await this.#input.facesOf(given)) {
      const document = await face.complete?.(given, current, { isConditional });
      if (document !== undefined)
        return { given, document, isUnchanged: document === stored, ...(reading && { reading }) };
    }
    return undefined;
  }

  /** Computes a step again if its resource has changed, or if it is now written without a condition. */
  async #refreshed(step: Step, isConditional: boolean): Promise<Step> {
    if (step.reading === undefined || this.#isKept(step)) return step;
    if (!isConditional) return this.#step(step.given, undefined, false);
    const reading = await this.#read(step.reading.ref).catch(unlessUnreadable);
    if (reading === undefined) return asWritten(step.given);
    if (revisionOf(reading) === revisionOf(step.reading)) return step;
    return { ...(await this.#step(step.given, async () => reading)), conflicts: (step.conflicts ?? 0) + 1 };
  }

  /** A step that writes nothing back that was read: the document as it was written. */
  async #withoutReading(step: Step): Promise<Step> {
    if (this.#isKept(step)) return step;
    // That would leave the object at the face's own place as it is.
    if (isMoved(step) && step.reading?.resource !== undefined) {
      const { reading: _, ...fresh } = await this.#step(step.given, async (ref) => ({ ref, resource: undefined }));
      return fresh;
    }
    return asWritten(step.given);
  }

  /** Completion must not keep out what fits as it was written. The large documents give way first. Undefined if none is left. */
  async #smaller(steps: readonly Step[]): Promise<readonly Step[] | undefined> {
    const adapter = this.#input.formats.get(this.#input.format);
    const completed = steps.filter((step) => step.reading !== undefined && !this.#isKept(step));
    const large = completed.filter(({ document }) => adapter.encode([document]).length > largeBytes);
    const chosen = new Set(large.length > 0 ? large : completed);
    if (chosen.size === 0) return undefined;
    return inBatches(steps, async (step) => (chosen.has(step) ? this.#withoutReading(step) : step));
  }

  #isKept({ isUnchanged, reading, strayRevision }: Step): boolean {
    const { lease, fence } = this.#input;
    const isSame = isUnchanged === true && reading?.resource?.lease === lease && strayRevision === undefined;
    return isSame && !this.#hasConditions && fence === undefined;
  }

  /** The conditions for the documents of `writes`, followed by their stray copies. */
  #conditions(
    writes: readonly Step[],
    isExact: (step: Step) => boolean,
  ): Pick<ApplyInput, "ifRevision" | "ifRevisions"> {
    const { ifRevision, ifRevisions } = this.#input;
    const strays = writes.filter(({ strayRevision }) => strayRevision !== undefined);
    if (!this.#hasConditions) {
      const own = writes.map((step) => (step.reading && isExact(step) ? revisionOf(step.reading) : null));
      return { ifRevisions: [...own, ...strays.map(() => null)] };
    }
    if (strays.length === 0) return ifRevision === undefined ? { ifRevisions: ifRevisions ?? [] } : { ifRevision };
    // The caller has read one of the two copies.
    const wanted = (step: Step): Revision | null => ifRevision ?? ifRevisions?.[writes.indexOf(step)] ?? null;
    const meansStray = (step: Step): boolean => wanted(step) === step.strayRevision;
    return {
      ifRevisions: [
        ...writes.map((step) => (meansStray(step) ? null : wanted(step))),
        ...strays.map((step) => (meansStray(step) ? wanted(step) : null)),
      ],
    };
  }

  async #write(steps: readonly Step[], isExact: (step: Step) => boolean): Promise<readonly AppliedResource[]> {
    const { documents, body, formats, facesOf: _faces, clock: _clock, ...all } = this.#input;
    const adapter = formats.get(all.format);
    if (steps.every(({ given, document }) => given === document))
      return this.#store.apply({ ...all, body: body ?? adapter.encode(documents) }, this.#options);
    const { ifRevision: _one, ifRevisions: _each, ...terms } = all;
    const writes = steps.filter((step) => !this.#isKept(step));
    // An apply cannot delete. The same transaction updates a stray copy, so that it grants nothing that the manifest has dropped.
    const strays = writes.filter(({ strayRevision }) => strayRevision !== undefined).map(({ given }) => given);
    const send = (): Promise<readonly AppliedResource[]> => {
      const encoded = adapter.encode([...writes.map(({ document }) => document), ...strays]);
      return this.#store.apply({ ...terms, ...this.#conditions(writes, isExact), body: encoded }, this.#options);
    };
    const applied = writes.length === 0 ? [] : await send();
    await inBatches(applied.slice(writes.length), (stray) => this.#remove(stray));
    const written = applied.values();
    return steps.map((step) => {
      if (this.#isKept(step))
        return { ref: step.document.ref, revision: revisionOf(step.reading as Reading), outcome: "unchanged" };
      const result = written.next().value as AppliedResource;
      return step.strayRevision === undefined ? result : { ...result, outcome: "updated" };
    });
  }

  /** A stray copy that somebody has written since stays until the next apply. */
  async #remove({ ref, revision }: AppliedResource): Promise<void> {
    const { fence } = this.#input;
    try {
      await this.#store.delete(ref, { ...this.#options, ifRevision: revision, ...(fence && { fence }) });
    } catch (error) {
      if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND", "FACE_CONFLICT")) throw error;
    }
  }
}

/**
 * Stores documents in one transaction, each as its face completes it. Completes an object again if it changes in between.
 *
 * @internal
 */
export function applyCompleted(
  store: Store,
  input: CompletedApply,
  options?: ApplyOptions,
): Promise<readonly AppliedResource[]> {
  return new Application(store, input, options).run();
}
