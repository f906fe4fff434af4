import type { FormatAdapter, PlainValue, ResourceDocument } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { encodeUtf8 } from "@revoada/utils";
import { FormatEmptyError, FormatInvalidError } from "./errors.ts";
import { isNativeJson, parseJsonNatively } from "./json-native.ts";
import { JsonReader } from "./json-text.ts";
import { writeJson } from "./json-writer.ts";
import { checkCount, PlainFault, toPlain } from "./plain.ts";
import { resourcesOf } from "./resource-identity.ts";
import { decodeText, positionOf } from "./text.ts";

/** `JSON.parse` has no limit on nesting, so its input is bounded. */
const maxNativeLength = 262_144;

/**
 * JSON: an object, concatenated objects, an array, or a Kubernetes `List`. Writes one document as an object and several
 * as an array, indented by two spaces.
 */
export function jsonFormat(): FormatAdapter {
  return { format: "json", decode: decodeJson, encode };
}

/** The `decode` of {@link jsonFormat}. */
export function decodeJson(bytes: Uint8Array, source: string): readonly ResourceDocument[] {
  const text = decodeText(bytes, source);
  return (text.length <= maxNativeLength ? decodeNatively(text) : undefined) ?? decodeExactly(text, source);
}

/** Returns undefined for any text that is not plainly valid. `decodeExactly` then finds the position of the error. */
function decodeNatively(text: string): readonly ResourceDocument[] | undefined {
  const value = parseJsonNatively(text);
  if (value === undefined) return undefined;
  try {
    const documents = Array.isArray(value) ? value.flatMap(resourcesOf) : resourcesOf(value);
    checkCount(documents);
    return documents.length === 0 ? undefined : documents;
  } catch (error) {
    if (error instanceof PlainFault) return undefined;
    throw error;
  }
}

function decodeExactly(text: string, source: string): readonly ResourceDocument[] {
  const reader = new JsonReader(text, source);
  const documents: ResourceDocument[] = [];
  const add = (value: PlainValue, offset: number): void => {
    try {
      for (const resource of resourcesOf(value)) documents.push(resource);
      checkCount(documents);
    } catch (error) {
      if (error instanceof PlainFault) throw new FormatInvalidError(source, error.message, positionOf(text, offset));
      throw error;
    }
  };
  for (let offset = reader.nextOffset(); offset !== undefined; offset = reader.nextOffset()) {
    if (text[offset] === "[") for (const item of reader.items()) add(item.value, item.offset);
    else {
      const value = reader.value();
      // As in kubectl, `null` is an empty document.
      if (value !== null) add(value, offset);
    }
  }
  if (documents.length === 0) throw new FormatEmptyError(source);
  return documents;
}

function encode(documents: readonly ResourceDocument[]): Uint8Array {
  const only = documents.length === 1 ? documents[0]?.value : undefined;
  if (isNativeJson(only)) return encodeUtf8(`${JSON.stringify(only, undefined, 2)}\n`);
  const values = documents.map(({ ref, value }) => {
    try {
      return toPlain(value, { bytes: false });
    } catch (error) {
      if (error instanceof PlainFault) throw new FormatInvalidError(formatResourceRef(ref), error.message);
      throw error;
    }
  });
  const [first] = values;
  return encodeUtf8(`${writeJson(values.length === 1 && first !== undefined ? first : values, 2)}\n`);
}
