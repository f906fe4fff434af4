import type { PlainValue } from "@revoada/fabric";
import { JsonReader } from "../../json-text.ts";
import { isPlainObject } from "../../plain.ts";
import { readYaml } from "../../yaml/reader.ts";
import { HclValueError } from "../errors.ts";
import { unicodeEscape } from "../print.ts";
import { hclFunction, type HclFunction } from "../scope.ts";
import { canonicalJson, isList, sortedEntries } from "../values.ts";
import { stringFunction } from "./strings.ts";

export const encodingFunctions: Readonly<Record<string, HclFunction>> = {
  base64decode: decoder("base64", (text) =>
    new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(Uint8Array.fromBase64(text)),
  ),
  base64encode: stringFunction((text) => new TextEncoder().encode(text).toBase64()),
  csvdecode: decoder("CSV", csvDecode),
  jsondecode: decoder("JSON", jsonDecode),
  jsonencode: hclFunction(jsonEncode),
  urlencode: stringFunction((text) =>
    new URLSearchParams({ "": text }).toString().slice(1).replaceAll("*", "%2A").replaceAll("%7E", "~"),
  ),
  yamldecode: decoder("YAML", yamlDecode),
  yamlencode: hclFunction(
    (value) => `${(isBlock(value) ? yamlLines(value) : hanging("", yamlLines(value))).join("\n")}\n`,
  ),
};

/** JSON as Go writes it: sorted keys, and HTML characters escaped. */
export function jsonEncode(value: PlainValue): string {
  return canonicalJson(value).replaceAll(/[<>&\u2028\u2029]/g, unicodeEscape);
}

function decoder(format: string, decode: (text: string) => PlainValue): HclFunction {
  return stringFunction((text) => {
    try {
      return decode(text);
    } catch (error) {
      throw new HclValueError(`invalid ${format}: ${(error as Error).message}`);
    }
  });
}

function jsonDecode(text: string): PlainValue {
  const reader = new JsonReader(text, "argument");
  const value = reader.value();
  if (reader.nextOffset() !== undefined) throw new HclValueError("unexpected text after the value");
  return value;
}

function yamlDecode(text: string): PlainValue {
  const [first, second] = readYaml(text);
  if (first === undefined || second !== undefined) throw new HclValueError("expected one document");
  return first.value;
}

/** RFC 4180, with the first row as the keys. */
function csvDecode(text: string): PlainValue {
  const field = /(?:"([^"]*(?:""[^"]*)*)"|([^",\r\n]*))(,|[\r\n]+|$)/y;
  const rows: string[][] = [];
  for (let row: string[] = []; field.lastIndex < text.length || row.length > 0;) {
    const [, quoted, bare = "", separator] = field.exec(text) ?? [];
    if (separator === undefined) throw new HclValueError(`misplaced quote in row ${rows.length + 1}`);
    row.push(quoted?.replaceAll('""', '"') ?? bare);
    if (separator === ",") continue;
    rows.push(row);
    row = [];
  }
  const [header, ...records] = rows;
  if (header === undefined) throw new HclValueError("missing header line");
  return records.map((record, index) => {
    if (record.length !== header.length) throw new HclValueError(`wrong number of fields in row ${index + 2}`);
    return Object.fromEntries(header.map((key, column) => [key, record[column] ?? ""]));
  });
}

function isBlock(value: PlainValue): boolean {
  return typeof value === "object" && value !== null && Object.keys(value).length > 0;
}

/** Block style with quoted or literal strings, the layout of `yamlencode` in Nomad and Terraform. */
function yamlLines(value: PlainValue): readonly string[] {
  if (
    typeof value === "string" &&
    value.includes("\n") &&
    !/^\s| $|[^\P{Cc}\n]|\n\n$/u.test(value) &&
    !value.includes(" \n")
  )
    return [value.endsWith("\n") ? "|" : "|-", ...value.trimEnd().split("\n")];
  if (isBlock(value) && isList(value)) return value.flatMap((item) => hanging("- ", yamlLines(item)));
  if (!isBlock(value) || !isPlainObject(value)) return [canonicalJson(value)];
  return sortedEntries(value).flatMap(([key, item]) => {
    const label = `${canonicalJson(key)}:`;
    const lines = yamlLines(item);
    if (!isBlock(item)) return hanging(`${label} `, lines);
    return isList(item) ? [label, ...lines] : hanging(label, ["", ...lines]);
  });
}

/** Prefixes the first line and indents the others. */
function hanging(prefix: string, [first = "", ...rest]: readonly string[]): readonly string[] {
  return [prefix + first, ...rest.map((line) => line && `  ${line}`)];
}
