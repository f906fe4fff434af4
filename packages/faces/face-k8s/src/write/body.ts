import { readJson, spend } from "@revoada/format";
import { decodeText, readYaml } from "@revoada/format/internal";
import { messageOf } from "@revoada/utils";
import { mediaRanges } from "../api/accept.ts";
import { duplicateFields, fieldFinding, maxFindings } from "../api/duplicate-fields.ts";
import { isMap, type Json, jsonValue } from "../api/object.ts";
import { badRequest, unsupportedMediaType } from "../api/status.ts";

/** The nesting limit of JSON bodies. */
const maxDepth = 200;
/** In advance for the passes that every value goes through, such as defaulting and encoding. */
const stepsPerValue = 10;
const stepsPerObject = 20;

/** A parsed body, before schema checks. */
export interface RawBody {
  readonly value: unknown;
  /** Messages about duplicate fields. The last of each counts. */
  readonly duplicates: readonly string[];
  /** The text, if it is JSON. */
  readonly json?: string;
}

/** Charges for the size of a value, and throws a 400 if it is nested too deeply. */
export function checkDepth(value: unknown): void {
  const open: (readonly [unknown, number])[] = [[value, 0]];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const [current, depth] = next;
    if (typeof current !== "object" || current === null) continue;
    if (depth >= maxDepth) throw badRequest(`the body has more than ${maxDepth} levels`);
    const items = Object.values(current);
    spend(stepsPerObject + stepsPerValue * items.length);
    for (const item of items) open.push([item, depth + 1]);
  }
}

function parseJson(text: string): RawBody {
  let value: unknown;
  try {
    value = readJson(text, checkDepth);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw badRequest(`the object provided is unrecognized (must be of type JSON): ${error.message}`, error);
  }
  return { value, duplicates: duplicateFields(text, value).map((path) => fieldFinding("duplicate", path)), json: text };
}

function parseYaml(bytes: Buffer): RawBody {
  try {
    const text = decodeText(bytes, "body");
    const duplicates: string[] = [];
    const onDuplicate = (key: string, offset: number): void => {
      if (duplicates.length >= maxFindings) return;
      let line = 1;
      for (let at = text.indexOf("\n"); at >= 0 && at < offset; at = text.indexOf("\n", at + 1)) line += 1;
      duplicates.push(`line ${line}: key ${JSON.stringify(key)} already set in map`);
    };
    const [document] = readYaml(text, { onDuplicate });
    checkDepth(document?.value);
    return { value: jsonValue(document?.value), duplicates };
  } catch (error) {
    throw badRequest(`error converting YAML to JSON: yaml: ${messageOf(error)}`, error);
  }
}

/** Parses JSON or YAML. Throws a 400 for invalid syntax. */
export function parseText(bytes: Buffer, format: "json" | "yaml" | "either"): RawBody {
  const text = bytes.toString("utf8").replace(/^\ufeff/, "");
  const isJson = format === "json" || (format === "either" && /^\s*\{\s*"/.test(text));
  return isJson ? parseJson(text) : parseYaml(bytes);
}

/** The format that a Content-Type names. Throws a 415 for one that is not known. */
export function bodyFormat(contentType: string | undefined): "json" | "yaml" | "protobuf" {
  const [range] = mediaRanges(contentType ?? "application/json");
  switch (range?.type) {
    case "application/json":
      return "json";
    case "application/yaml":
      return "yaml";
    case "application/vnd.kubernetes.protobuf":
      return "protobuf";
    default:
      throw unsupportedMediaType(["application/json", "application/yaml", "application/vnd.kubernetes.protobuf"]);
  }
}

export function mapOf(value: unknown): Json {
  if (isMap(value)) return value;
  throw badRequest(
    "couldn't get version/kind; json parse error: json: cannot unmarshal the body into Go value of type struct { APIVersion string; Kind string }",
  );
}
