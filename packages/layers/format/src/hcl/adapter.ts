import type { FormatAdapter, ResourceDocument } from "@revoada/fabric";
import { FormatEmptyError, FormatInvalidError } from "../errors.ts";
import { checkCount, isPlainObject, PlainFault, toPlain } from "../plain.ts";
import { resourcesOf } from "../resource-identity.ts";
import { decodeText } from "../text.ts";
import { checkBody } from "./body.ts";
import { isIdentifier } from "./cursor.ts";
import { bodyToJson } from "./json.ts";
import { parseHcl } from "./parse.ts";
import { writeHcl } from "./print.ts";
import { declarationBlocks, fileScope, type HclOptions } from "./variables.ts";

/** Resources in HCL: the arguments of a file are the fields of one resource, or of a `List` of several. */
export function hclFormat(options: HclOptions = {}): FormatAdapter {
  return {
    format: "hcl",
    decode: (bytes, source) => withSource(source, () => decode(decodeText(bytes, source), source, options)),
    encode: (documents) => withSource("hcl", () => new TextEncoder().encode(encode(documents))),
  };
}

function decode(text: string, source: string, options: HclOptions): readonly ResourceDocument[] {
  const file = parseHcl(text.replaceAll("\r\n", "\n"), source);
  checkBody(
    { ...file, attributes: new Map() },
    { attributes: ["metadata", "spec", "data"], blocks: declarationBlocks },
  );
  if (file.attributes.size === 0) throw new FormatEmptyError(source);
  const value = bodyToJson({ ...file, blocks: [] }, fileScope(file, options));
  const documents = resourcesOf(toPlain(value, { bytes: false }));
  checkCount(documents);
  return documents;
}

function encode(documents: readonly ResourceDocument[]): string {
  const items = documents.map(({ value }) => toPlain(value, { bytes: false }));
  const [first] = items;
  const isSingle = items.length === 1 && isPlainObject(first) && Object.keys(first).every(isIdentifier);
  return writeHcl(isSingle ? first : { apiVersion: "v1", kind: "List", items });
}

function withSource<T>(source: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw error instanceof PlainFault ? new FormatInvalidError(source, error.message) : error;
  }
}
