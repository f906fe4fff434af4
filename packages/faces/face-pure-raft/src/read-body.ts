import { FaceDuplicateResourceError } from "@revoada/control/internal";
import {
  type Face,
  type FormatRegistry,
  isFabricError,
  type ResourceFormat,
  type ResourceRef,
  type StoredResource,
} from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import { decodeStored, encodeStoredBody, storedBody } from "@revoada/format";

/** The fields of an apply that decoding needs. */
export type BodyInput = Pick<Parameters<Face["apply"]>[0], "format" | "body" | "source">;

/** A resource of a body, as it is written to the catalog. */
export interface EncodedResource {
  readonly ref: ResourceRef;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The resources of a body. Throws `FORMAT_INVALID`, `FORMAT_UNSUPPORTED` and `FACE_DUPLICATE_RESOURCE`. */
export function readBody(formats: FormatRegistry, input: BodyInput): readonly EncodedResource[] {
  const source = input.source ?? `${input.format} body`;
  const documents = encodeStoredBody(formats.get(input.format), input.body, source);
  if (documents.length > 1) checkUnique(documents, source);
  return documents.map(({ ref, value }) => ({ ref, key: resourceKey(ref), value }));
}

function checkUnique(documents: readonly { readonly ref: ResourceRef }[], source: string): void {
  const seen = new Set<string>();
  for (const { ref } of documents) {
    const name = `${ref.group ?? ""}/${ref.kind}/${ref.namespace ?? ""}/${ref.name}`;
    if (seen.has(name)) throw new FaceDuplicateResourceError(ref, source);
    seen.add(name);
  }
}

/** How to present a stored resource. */
export interface Conversion {
  readonly ref: ResourceRef;
  /** Default: the format in which it was applied. */
  readonly format: ResourceFormat | undefined;
  /** Unless set, a value that `format` cannot represent comes in its own format: one resource must not make a whole list fail. */
  readonly strict?: boolean;
}

export type Body = Pick<StoredResource, "format" | "body">;

/** The body of a stored resource. */
export function convertStored(formats: FormatRegistry, bytes: Uint8Array, conversion: Conversion): Body {
  const stored = decodeStored(bytes, conversion.ref);
  const { ref, format = stored.format, strict = false } = conversion;
  try {
    return { format, body: storedBody(formats, ref, stored, format) };
  } catch (error) {
    if (strict || format === stored.format || !isFabricError(error, "FORMAT_INVALID")) throw error;
    return { format: stored.format, body: storedBody(formats, ref, stored, stored.format) };
  }
}
