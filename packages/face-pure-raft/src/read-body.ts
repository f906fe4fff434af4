import { type Face, type FormatRegistry, resourceKey, type ResourceRef } from "@revoada/fabric";
import { encodeStoredBody } from "@revoada/format";
import { FaceDuplicateResourceError } from "./errors.ts";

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
