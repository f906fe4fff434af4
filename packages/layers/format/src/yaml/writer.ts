import type { PlainValue } from "@revoada/fabric";
import { isPlainObject } from "../plain.ts";
import { valueOfPlain } from "./scalar-value.ts";

/** Longest key that readers look for without `?` before it. */
const maxKeyLength = 1000;

/** What some reader of YAML 1.1 or 1.2 takes for a number, date or special value, though {@link valueOfPlain} does not. */
const ambiguous: readonly RegExp[] = [
  /^[-+]?[0-9_,]*(?:\.[0-9_]*)?(?:[eE][-+]?[0-9_]*)?$/,
  /^[-+]?[0-9][0-9_]*(?::[0-5]?[0-9])+(?:\.[0-9_]*)?$/,
  /^[-+]?0[xXoObB][0-9a-fA-F_]*$/,
  /^[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}(?:[Tt\s].*)?$/,
  /^(?:=|<<)$/,
];

/** Printable characters without line breaks: the only ones outside of quotes and blocks. */
const printable = /^[\x20-\x7e\xa0-\u2027\u202a-\ufefe\uff00-\ufffd]*$/;
const printableLines = /^[\t\n\x20-\x7e\xa0-\u2027\u202a-\ufefe\uff00-\ufffd]*$/;
const plainStart = /^(?:[^\s\-?:,[\]{}#&*!|>'"%@`]|-[^\s-]|--[^\s-])/;

/** Writes a value in block style, so that readers of YAML 1.1 and 1.2 understand the same. Throws for bytes. */
export function writeYaml(value: PlainValue): string {
  const lines: string[] = [];
  writeNode(lines, "", "", value);
  return `${lines.join("\n")}\n`;
}

/** Adds the lines of a value: the first one begins with `start`, further ones with `indent`. */
function writeNode(lines: string[], start: string, indent: string, value: PlainValue): void {
  if (Array.isArray(value) && value.length > 0) {
    writeItems(lines, start, indent, value as readonly PlainValue[]);
  } else if (isPlainObject(value) && Object.keys(value).length > 0) {
    writeFields(lines, start, indent, value);
  } else {
    lines.push(start + scalarText(value, indent === "" ? "  " : indent));
  }
}

function writeItems(lines: string[], start: string, indent: string, items: readonly PlainValue[]): void {
  let first = start;
  for (const item of items) {
    writeNode(lines, `${first}- `, `${indent}  `, item);
    first = indent;
  }
}

function writeFields(
  lines: string[],
  start: string,
  indent: string,
  fields: { readonly [key: string]: PlainValue },
): void {
  let first = start;
  const deeper = `${indent}  `;
  for (const [name, value] of Object.entries(fields)) {
    const key = isPlainText(name) ? name : quoted(name);
    const isLong = key.length > maxKeyLength;
    if (isLong) lines.push(`${first}? ${key}`);
    const head = isLong ? `${indent}:` : `${first}${key}:`;
    const opensBlock = typeof value === "object" && value !== null && Object.keys(value).length > 0;
    if (opensBlock && !(value instanceof Uint8Array)) {
      lines.push(head);
      writeNode(lines, deeper, deeper, value);
    } else {
      lines.push(`${head} ${scalarText(value, deeper)}`);
    }
    first = indent;
  }
}

function scalarText(value: PlainValue, indent: string): string {
  if (typeof value === "string") {
    if (isPlainText(value)) return value;
    return isBlockText(value) ? blockText(value, indent) : quoted(value);
  }
  if (typeof value === "number") return numberText(value);
  if (Array.isArray(value)) return "[]";
  if (value instanceof Uint8Array) throw new TypeError("bytes have no form in YAML");
  return typeof value === "object" && value !== null ? "{}" : String(value);
}

/** Readers of YAML 1.1 take a number with an exponent for text where it has no point. */
function numberText(value: number): string {
  return String(value).replace(/^(-?[0-9]+)e/, "$1.0e");
}

function isPlainText(text: string): boolean {
  return (
    plainStart.test(text) &&
    printable.test(text) &&
    !/: |:$| #| $/.test(text) &&
    valueOfPlain(text) === text &&
    !ambiguous.some((pattern) => pattern.test(text))
  );
}

/** True for multi-line text whose indentation can be detected from its first line. */
function isBlockText(text: string): boolean {
  return text.includes("\n") && /^\S/.test(text) && printableLines.test(text);
}

function blockText(text: string, indent: string): string {
  const body = text.replace(/\n$/, "");
  const header = body === text ? "|-" : body.endsWith("\n") ? "|+" : "|";
  return [header, ...body.split("\n").map((line) => (line === "" ? "" : indent + line))].join("\n");
}

/** Text in double quotes, with escapes for what is not printable everywhere. */
function quoted(text: string): string {
  return JSON.stringify(text).replace(
    /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
