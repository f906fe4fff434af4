import type { FormatRegistry, PlainValue, ResourceDocument, ResourceFormat, ResourceRef } from "@revoada/fabric";
import { decodeCbor, encodeCbor, formatResourceRef } from "@revoada/fabric/internal";
import { deflateSync, inflateSync } from "fflate";
import { FormatInvalidError, StoredEncryptedError, StoredInvalidError, StoredNewerError } from "./errors.ts";
import { maxDocumentBytes, setField } from "./plain.ts";

const storedVersion = 1;
/** A separate version, so that older releases detect that they cannot read it. */
const compressedVersion = 2;
const encryptedMagic = new TextEncoder().encode("RVDE");
const valueContent = 0;
const exactContent = 1;
/** Compression threshold. The catalog limits values to 1 MiB. */
const compressedFromBytes = 1_000_000;
/** Most bytes that a compressed resource may grow to. */
const maxInflatedBytes = 2 * maxDocumentBytes;

/** A resource as the catalog stores it: the format in which it was applied, and either its value or its exact bytes. */
export type StoredValue =
  | { readonly format: ResourceFormat; readonly exact: Uint8Array }
  | { readonly format: ResourceFormat; readonly value: PlainValue };

/**
 * Encodes a document as every face stores it in the catalog, under the key that `resourceKey` of `@revoada/fabric` gives.
 *
 * The encoding is the canonical CBOR (RFC 8949 §4.2.1) of `[1, format, 0, value]`, or of `[1, format, 1, exact]` where the document has to
 * come back byte for byte. Equal documents have equal encodings, so an apply that changes nothing is recognized by comparing bytes. An encoding of more than 1,000,000 bytes is
 * stored as `[2, length, deflated]` (RFC 1951).
 *
 * @example
 * ```ts
 * const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "a", namespace: "default" } };
 * const ref = { kind: "Pod", namespace: "default", name: "a" };
 * await catalog.put(resourceKey(ref), encodeStored("json", { ref, value: pod }));
 * ```
 */
export function encodeStored(format: ResourceFormat, document: ResourceDocument): Uint8Array {
  const { exact, value } = document;
  const encoded = encodeCbor([
    storedVersion,
    format,
    exact === undefined ? valueContent : exactContent,
    exact ?? value,
  ]);
  if (encoded.length <= compressedFromBytes) return encoded;
  return encodeCbor([compressedVersion, encoded.length, deflateSync(encoded, { level: 1 })]);
}

/** Decodes what {@link encodeStored} wrote. Throws `FACE_STORED_INVALID` or `FACE_NEWER_FORMAT`, naming `ref`. */
export function decodeStored(bytes: Uint8Array, ref: ResourceRef): StoredValue {
  if (encryptedMagic.every((byte, index) => bytes[index] === byte)) throw new StoredEncryptedError(ref);
  let fields: unknown;
  try {
    fields = decodeCbor(bytes);
  } catch (error) {
    throw new StoredInvalidError(ref, error instanceof Error ? error.message : "not CBOR");
  }
  if (!Array.isArray(fields)) throw new StoredInvalidError(ref, "expected a list");
  const [version, format, type, content] = fields as readonly unknown[];
  if (version === compressedVersion) return decodeStored(inflate(fields, ref), ref);
  if (typeof version === "number" && version > compressedVersion)
    throw new StoredNewerError(ref, version, compressedVersion);
  if (version !== storedVersion || fields.length !== 4)
    throw new StoredInvalidError(ref, "expected [1, format, type, content]");
  if (typeof format !== "string") throw new StoredInvalidError(ref, "its format is not text");
  if (type === valueContent) return { format: format as ResourceFormat, value: content as PlainValue };
  if (type === exactContent && content instanceof Uint8Array)
    return { format: format as ResourceFormat, exact: content };
  throw new StoredInvalidError(ref, "its content is of an unknown type");
}

/** True if a resource is stored as the CBOR of its value: not byte for byte, compressed or encrypted. Reads only the header. */
export function storedAsValue(bytes: Uint8Array): boolean {
  const formatLength = (bytes[2] ?? 0) - 0x60;
  return (
    bytes[0] === 0x84 && bytes[1] === storedVersion && formatLength < 24 && bytes[3 + formatLength] === valueContent
  );
}

/** False only if a stored resource has no field of this ASCII name at any depth. Does not decode it. */
export function storedMayHaveField(bytes: Uint8Array, name: string): boolean {
  return storedMayHaveText(bytes, name);
}

/** False only if no field name and no string of a stored resource equals this text. Does not decode it. */
export function storedMayHaveText(bytes: Uint8Array, text: string): boolean {
  if (!storedAsValue(bytes) || /\P{ASCII}/u.test(text)) return true;
  // Steps from one CBOR head to the next. Only strings have content in between.
  for (let at = 0; at < bytes.length;) {
    const initial = bytes[at++] as number;
    const additional = initial & 31;
    const end = at + (additional < 24 ? 0 : 1 << (additional - 24));
    let length = additional < 24 ? additional : 0;
    while (at < end) length = length * 256 + (bytes[at++] ?? 0);
    if (initial >> 5 === 3 && length === text.length && hasTextAt(bytes, at, text)) return true;
    if (initial >> 5 === 2 || initial >> 5 === 3) at += length;
  }
  return false;
}

/** How many bytes {@link storedBody} has to convert to give a stored resource in `format`, by default its own. Reads only the header. */
export function bytesToConvert(bytes: Uint8Array, format?: ResourceFormat): number {
  if (bytes[1] === compressedVersion) return Math.max(bytes.length, compressedFromBytes);
  const isExact = bytes[3 + (bytes[2] ?? 0) - 0x60] === exactContent;
  return isExact && (format === undefined || hasTextAt(bytes, 3, format)) ? 0 : bytes.length;
}

function hasTextAt(bytes: Uint8Array, start: number, text: string): boolean {
  for (let index = 0; index < text.length; index++) if (bytes[start + index] !== text.charCodeAt(index)) return false;
  return true;
}

function inflate([, length, deflated]: readonly unknown[], ref: ResourceRef): Uint8Array {
  const isLength = typeof length === "number" && length > compressedFromBytes && length <= maxInflatedBytes;
  if (!isLength || !(deflated instanceof Uint8Array))
    throw new StoredInvalidError(ref, "expected [2, length, deflated]");
  try {
    // Excess output is truncated and then fails to decode.
    return inflateSync(deflated, { out: new Uint8Array(length) });
  } catch (error) {
    throw new StoredInvalidError(ref, error instanceof Error ? error.message : "it cannot be decompressed");
  }
}

/** The value of a stored resource, whichever form it is stored in. Throws as the adapter of its format does. */
export function storedValue(formats: FormatRegistry, ref: ResourceRef, stored: StoredValue): PlainValue {
  if ("value" in stored) return stored.value;
  const [document] = formats.get(stored.format).decode(stored.exact, formatResourceRef(ref));
  if (document === undefined) throw new FormatInvalidError(formatResourceRef(ref), "there is no document");
  return document.value;
}

/**
 * A stored resource as a body in `format`: its exact bytes where it is stored in that format byte for byte, else its value, encoded with sorted keys.
 *
 * Throws `FORMAT_UNSUPPORTED` for a format without an adapter, and `FORMAT_INVALID` for a value that the format cannot represent.
 */
export function storedBody(
  formats: FormatRegistry,
  ref: ResourceRef,
  stored: StoredValue,
  format: ResourceFormat,
): Uint8Array {
  if ("exact" in stored && stored.format === format) return stored.exact;
  return formats.get(format).encode([{ ref, value: sortKeys(storedValue(formats, ref, stored)) }]);
}

/** Canonical CBOR puts shorter keys first; text formats show keys in alphabetical order. */
function sortKeys(value: PlainValue): PlainValue {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return (value as readonly PlainValue[]).map(sortKeys);
  const fields = value as { readonly [key: string]: PlainValue };
  const sorted: Record<string, PlainValue> = {};
  const keys = Object.keys(fields);
  const isSorted = keys.every((key, index) => index === 0 || (keys[index - 1] as string) < key);
  for (const key of isSorted ? keys : keys.toSorted()) setField(sorted, key, sortKeys(fields[key] as PlainValue));
  return sorted;
}
