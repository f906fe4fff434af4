import type { ResourceFormat, ResourceRef } from "../objects/resource.ts";

/**
 * A plain value: what JSON can represent, and bytes. Keys are own and enumerable, and may be any text, `constructor` and `__proto__` included.
 *
 * A whole number beyond 2^53 - 1 that an int64 can hold is a `bigint`, so that none is rounded; all others are a `number`.
 */
export type PlainValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | readonly PlainValue[]
  | { readonly [key: string]: PlainValue };

/** One resource as a document: its name, and its content. */
export interface ResourceDocument {
  readonly ref: ResourceRef;
  readonly value: PlainValue;
  /** For formats that must come back byte for byte: the exact bytes of this document. */
  readonly exact?: Uint8Array;
}

/** Converts text or bytes to documents and back. Rejects with `FORMAT_INVALID`, with source, line and column where the format has them. */
export interface FormatAdapter {
  readonly format: ResourceFormat;
  /** Decodes one or several documents; at most 3 MiB. */
  decode(bytes: Uint8Array, source: string): readonly ResourceDocument[];
  encode(documents: readonly ResourceDocument[]): Uint8Array;
}

/** The adapters of a process. `get` throws `FORMAT_UNSUPPORTED` with the known formats. */
export interface FormatRegistry {
  get(format: string): FormatAdapter;
  formats(): readonly ResourceFormat[];
}
