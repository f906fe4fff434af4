import type { FormatAdapter, PlainValue, ResourceRef } from "@revoada/fabric";
import { encodeTape, fieldOf, hasOnlyTexts, maxTapeBytes, parseTape, textOf } from "./json-tape.ts";
import { decodeJson } from "./json.ts";
import { PlainFault } from "./plain.ts";
import { resourceOf } from "./resource-identity.ts";
import { encodeStored } from "./stored.ts";

/** A document in the encoding of {@link encodeStored}. */
export interface EncodedDocument {
  readonly ref: ResourceRef;
  readonly value: Uint8Array;
}

/** What precedes the value in the encoding of a JSON document. `null` takes one byte. */
const jsonPrefix = encodeStored("json", { ref: { kind: "A", name: "a" }, value: null }).slice(0, -1);

/**
 * The documents of a body as {@link encodeStored} encodes them. Throws as `adapter.decode` does. A small JSON object is converted directly, which is
 * about twice as fast as decoding it first.
 */
export function encodeStoredBody(adapter: FormatAdapter, body: Uint8Array, source: string): readonly EncodedDocument[] {
  const isDirect = adapter.decode === decodeJson && adapter.format === "json" && body.length <= maxTapeBytes;
  const only = isDirect && body[0] === 0x7b ? convertJson(body) : undefined;
  if (only !== undefined) return [only];
  return adapter
    .decode(body, source)
    .map((document) => ({ ref: document.ref, value: encodeStored(adapter.format, document) }));
}

/** Returns undefined for anything but one valid resource. The adapter then decodes the body, or reports the error with its position. */
function convertJson(body: Uint8Array): EncodedDocument | undefined {
  try {
    const root = parseTape(body);
    const identity = identityOf(root);
    return identity && { ref: resourceOf(identity as PlainValue), value: encodeTape(root, jsonPrefix) };
  } catch (error) {
    if (error instanceof PlainFault) return undefined;
    throw error;
  }
}

/** The fields that name the resource. Undefined if `resourcesOf` would act on others. */
function identityOf(root: number): object | undefined {
  const apiVersion = textOf(root, "apiVersion");
  const kind = textOf(root, "kind");
  if (apiVersion === undefined)
    return { group: textOf(root, "group"), kind, name: textOf(root, "name"), namespace: textOf(root, "namespace") };
  if (fieldOf(root, "items") !== 0) return undefined;
  const metadata = fieldOf(root, "metadata");
  if (!hasOnlyTexts(fieldOf(metadata, "labels")) || !hasOnlyTexts(fieldOf(metadata, "annotations"))) return undefined;
  return { apiVersion, kind, metadata: { name: textOf(metadata, "name"), namespace: textOf(metadata, "namespace") } };
}
