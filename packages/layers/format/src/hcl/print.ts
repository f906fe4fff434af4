import type { PlainValue } from "@revoada/fabric";
import { isPlainObject } from "../plain.ts";
import { isIdentifier } from "./cursor.ts";
import { HclValueError } from "./errors.ts";
import { asString, type HclObject, isList } from "./values.ts";

const escapes: Readonly<Record<string, string>> = {
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  '"': '\\"',
  "\\": "\\\\",
  "${": "$${",
  "%{": "%%{",
};

/** Prints an object as the arguments of an HCL file, aligned like `terraform fmt`. Top-level keys must be identifiers. */
export function writeHcl(object: HclObject): string {
  const invalid = Object.keys(object).find((key) => !isIdentifier(key));
  if (invalid !== undefined) throw new HclValueError(`${JSON.stringify(invalid)} is not a valid argument name`);
  return printEntries(Object.entries(object), "");
}

function printEntries(entries: readonly (readonly [string, PlainValue])[], indent: string): string {
  // Equals signs are aligned within each run of single-line values.
  const runs: (readonly [string, string])[][] = [[]];
  for (const [key, value] of entries) {
    const text = printValue(value, indent);
    if (text.includes("\n")) runs.push([[key, text]], []);
    else runs.at(-1)?.push([key, text]);
  }
  return runs
    .flatMap((run) => {
      const width = run.reduce((widest, [key]) => Math.max(widest, key.length), 0);
      return run.map(([key, text]) => `${indent}${key.padEnd(width)} = ${text}\n`);
    })
    .join("");
}

function printValue(value: PlainValue, indent: string): string {
  const inner = `${indent}  `;
  if (isList(value)) {
    const items = value.map((item) => printValue(item, inner));
    const line = items.join(", ");
    if (line.length <= 80 && !line.includes("\n")) return `[${line}]`;
    return `[\n${items.map((item) => `${inner}${item},\n`).join("")}${indent}]`;
  }
  if (isPlainObject(value)) {
    const entries = Object.entries(value).map(
      ([key, item]) => [isIdentifier(key) && key !== "for" ? key : quote(key), item] as const,
    );
    return entries.length === 0 ? "{}" : `{\n${printEntries(entries, inner)}${indent}}`;
  }
  if (value === null) return "null";
  return typeof value === "string" ? quote(value) : asString(value);
}

function quote(text: string): string {
  return `"${text.replaceAll(/["\\\p{Cc}\ufeff]|[$%]\{/gu, (found) => escapes[found] ?? unicodeEscape(found))}"`;
}

export function unicodeEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
