import {
  type AppliedResource,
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
import { formatResourceRef } from "@revoada/fabric/objects";
import { FaceDuplicateResourceError } from "./errors.ts";

type Store = Pick<Face, "apply" | "get">;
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
  /** The faces that may act on a document. */
  readonly facesOf: (document: ResourceDocument) => readonly FaceKinds[] | Promise<readonly FaceKinds[]>;
}

/** What an attempt does with one document. */
interface Step {
  readonly document: ResourceDocument;
  /** The revision from which it was computed; null if nothing was read. */
  readonly revision: Revision | null;
  /** Set if the stored resource stays as it is. */
  readonly unchanged?: StoredResource;
}

const maxAttempts = 20;
/**
 * Attempts that require all revisions that were read. Of many writers of one resource, only one passes that condition at a time. So later
 * attempts require it only where they would otherwise set back a status.
 */
const exactAttempts = 3;
const concurrentReads = 32;

function unlessNotFound(error: unknown): undefined {
  if (!isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) throw error;
}

async function stepOf(
  store: Store,
  input: CompletedApply,
  document: ResourceDocument,
  options: ApplyOptions,
): Promise<Step> {
  let revision: Revision | null = null;
  let found: { readonly resource: StoredResource; readonly document: ResourceDocument | undefined } | undefined;
  const current = async (ref: ResourceRef): Promise<ResourceDocument | undefined> => {
    const resource = await store.get(ref, { ...options, format: "json" }).catch(unlessNotFound);
    revision = resource?.revision ?? (0 as Revision);
    found = resource && {
      resource,
      document: input.formats.get("json").decode(resource.body, formatResourceRef(ref))[0],
    };
    return found?.document;
  };
  try {
    for (const face of await input.facesOf(document)) {
      const completed = await face.complete?.(document, current);
      if (completed === undefined) continue;
      return { document: completed, revision, ...(completed === found?.document && { unchanged: found.resource }) };
    }
  } catch (error) {
    // Applying an object again is the way to repair one that cannot be read.
    const unreadable = ["ACCESS_SECRET_UNREADABLE", "FACE_STORED_INVALID", "FACE_NEWER_FORMAT", "FORMAT_INVALID"];
    if (!isFabricError(error, ...unreadable, "CLUSTER_NODE_RESTRICTED")) throw error;
  }
  return { document, revision: null };
}

async function stepsOf(store: Store, input: CompletedApply, options: ApplyOptions): Promise<readonly Step[]> {
  const { documents, format, source = `${format} body` } = input;
  const steps: Step[] = [];
  for (let start = 0; start < documents.length; start += concurrentReads) {
    const batch = documents.slice(start, start + concurrentReads);
    steps.push(...(await Promise.all(batch.map((document) => stepOf(store, input, document, options)))));
  }
  // The face does not see the unchanged ones.
  for (const [, repeated] of Map.groupBy(steps, ({ document }) => formatResourceRef(document.ref)).values())
    if (repeated !== undefined) throw new FaceDuplicateResourceError(repeated.document.ref, source);
  return steps;
}

/** A node of release 0.5 or earlier refuses `ifRevisions`, and writes without that condition. */
async function send(store: Store, input: ApplyInput, options: ApplyOptions): Promise<readonly AppliedResource[]> {
  try {
    return await store.apply(input, options);
  } catch (error) {
    if (!isFabricError(error, "FABRIC_INVALID_VALUE") || !/ifRevisions.*no such field/s.test(error.message))
      throw error;
    const { ifRevisions: _, ...known } = input;
    return store.apply(known, options);
  }
}

/**
 * Stores documents in one transaction, each as its face completes it. Starts over if an object that a face has read changes in between.
 *
 * @internal
 */
export async function applyCompleted(
  store: Store,
  input: CompletedApply,
  options?: ApplyOptions,
): Promise<readonly AppliedResource[]> {
  const { documents, body, formats, facesOf: _, ...terms } = input;
  const adapter = formats.get(input.format);
  // Only the face can check the caller's own conditions.
  const hasConditions = (input.ifRevision ?? input.ifRevisions) !== undefined;
  const isKept = ({ unchanged }: Step): boolean =>
    unchanged !== undefined && unchanged.lease === input.lease && !hasConditions && input.fence === undefined;
  for (let attempt = 1; ; attempt++) {
    const steps = await stepsOf(store, input, options);
    if (steps.every(({ document }, index) => document === documents[index]))
      return store.apply({ ...terms, body: body ?? adapter.encode(documents) }, options);
    const writes = steps.filter((step) => !isKept(step));
    const ifRevisions = writes.map(({ document, revision }) =>
      attempt <= exactAttempts || "status" in (document.value as ObjectValue) ? revision : null,
    );
    const write = (): Promise<readonly AppliedResource[]> => {
      const encoded = adapter.encode(writes.map(({ document }) => document));
      return send(store, { ...terms, body: encoded, ...(!hasConditions && { ifRevisions }) }, options);
    };
    try {
      const written = (writes.length === 0 ? [] : await write()).values();
      return steps.map((step) =>
        isKept(step)
          ? { ref: step.document.ref, revision: step.revision as Revision, outcome: "unchanged" }
          : (written.next().value as AppliedResource),
      );
    } catch (error) {
      if (!isFabricError(error, "FACE_CONFLICT") || hasConditions || attempt === maxAttempts) throw error;
    }
  }
}
