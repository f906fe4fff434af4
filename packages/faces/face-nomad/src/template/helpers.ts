import { createHmac, hash } from "node:crypto";
import type { PlainValue } from "@revoada/fabric";
import { writeYaml } from "@revoada/format";
import { MeteredRegex, regexReplace, type Spend } from "@revoada/format/internal/hcl";
import {
  checkSize,
  integers,
  isTrue,
  jsonOf,
  listOf,
  numberOf,
  ownField,
  type TemplateFunction,
  type TemplateFunctions,
  textOf,
} from "./values.ts";

/** Defines a function whose arguments are converted to strings. */
function onText(call: (...args: string[]) => unknown): TemplateFunction {
  return Object.defineProperty((...args: unknown[]) => call(...args.map((value) => textOf(value ?? ""))), "length", {
    value: call.length,
  });
}

/** The operands are reversed for pipelines: `10 | subtract 3` is 7. Two integers give an integer. */
function arithmetic(operation: (a: number, b: number) => number): TemplateFunction {
  return (b, a) => {
    const result = operation(Number(numberOf(a)), Number(numberOf(b)));
    if (!Number.isFinite(result)) throw new Error("division by zero or overflow");
    return typeof a === "bigint" && typeof b === "bigint" ? BigInt(Math.trunc(result)) : result;
  };
}

/** An empty string parses to the zero value. */
function parser(type: string, syntax: RegExp, parse: (text: string) => unknown): TemplateFunction {
  return onText((text) => {
    if (text !== "" && !syntax.test(text)) throw new Error(`cannot parse "${text}" as ${type}`);
    return parse(text);
  });
}

const consulTemplate = {
  add: arithmetic((a, b) => a + b),
  subtract: arithmetic((a, b) => a - b),
  multiply: arithmetic((a, b) => a * b),
  divide: arithmetic((a, b) => a / b),
  modulo: arithmetic((a, b) => a % b),
  minimum: arithmetic(Math.min),
  maximum: arithmetic(Math.max),
  base64Decode: onText((text) => Buffer.from(Uint8Array.fromBase64(text)).toString()),
  base64Encode: onText((text) => Buffer.from(text).toString("base64")),
  base64URLDecode: onText((text) => Buffer.from(text, "base64url").toString()),
  base64URLEncode: onText((text) => Buffer.from(text).toString("base64").replaceAll("+", "-").replaceAll("/", "_")),
  byTag: (services) => {
    const tagged = listOf(services).flatMap((service) =>
      Array.from(new Set(listOf(ownField(service, "Tags"))), (tag) => ({ tag: textOf(tag), service })),
    );
    const groups = Map.groupBy(tagged, ({ tag }) => tag);
    return Object.fromEntries(Array.from(groups, ([tag, members]) => [tag, members.map(({ service }) => service)]));
  },
  contains: (item, collection) => includes(collection, item),
  containsAll: (items, collection) => new Set(listOf(items)).isSubsetOf(new Set(listOf(collection))),
  containsAny: (items, collection) => !new Set(listOf(items)).isDisjointFrom(new Set(listOf(collection))),
  containsNone: (items, collection) => new Set(listOf(items)).isDisjointFrom(new Set(listOf(collection))),
  containsNotAll: (items, collection) => !new Set(listOf(items)).isSubsetOf(new Set(listOf(collection))),
  in: includes,
  indent: onText((width, text) => indent(Number(width), text, /^(?=.)/gm)),
  join: (separator, items) => join(listOf(items).map(textOf), textOf(separator)),
  loop: (first, ...rest) =>
    rest.length === 0 ? integers(0n, integerOf(first)) : integers(integerOf(first), integerOf(rest[0])),
  hmacSHA256Hex: onText((message, key) => createHmac("sha256", key).update(message).digest("hex")),
  md5sum: onText((text) => hash("md5", text)),
  sha256Hex: onText((text) => hash("sha256", text)),
  parseBool: parser("a bool", /^(?:[01tf]|true|false)$/i, (text) => /^[1t]/i.test(text)),
  parseFloat: parser("a number", /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i, Number),
  parseInt: parser("an integer", /^[+-]?\d{1,19}$/, BigInt),
  parseUint: parser("an unsigned integer", /^\d{1,20}$/, BigInt),
  parseJSON: onText((text) => JSON.parse(text || "{}")),
  replaceAll: onText((from, to, text) => join(text.split(from), to)),
  split: onText((separator, text) => (text.trim() === "" ? [] : text.trim().split(separator))),
  splitToMap: onText((outer, inner, text) =>
    Object.fromEntries(
      text
        .trim()
        .split(outer)
        .flatMap((pair) => {
          const [key, ...value] = pair.split(inner);
          return value.length === 0 ? [] : [[key, value.join(inner)]];
        }),
    ),
  ),
  toJSON: (value) => escapeHtml(JSON.stringify(jsonOf(value))),
  toJSONPretty: (value) => escapeHtml(JSON.stringify(jsonOf(value), null, 2)),
  toUnescapedJSON: (value) => JSON.stringify(jsonOf(value)),
  toUnescapedJSONPretty: (value) => JSON.stringify(jsonOf(value), null, 2),
  toYAML: (value) => writeYaml(jsonOf(value) as PlainValue).trim(),
  toLower: onText((text) => text.toLowerCase()),
  toTitle: onText((text) => text.replaceAll(/(?<![\p{L}\d_])\p{L}/gu, (letter) => letter.toUpperCase())),
  toUpper: onText((text) => text.toUpperCase()),
  trimPrefix: onText((prefix, text) => (text.startsWith(prefix) ? text.slice(prefix.length) : text)),
  trimSpace: onText((text) => text.trim()),
  trimSuffix: onText((suffix, text) => (text.endsWith(suffix) ? text.slice(0, text.length - suffix.length) : text)),
} satisfies TemplateFunctions;

/** The helper functions of consul-template, and the common ones that it takes from Sprig. */
export const helpers: TemplateFunctions = {
  ...consulTemplate,
  sprig_append: (list, item) => [...listOf(list), item],
  sprig_b64dec: consulTemplate.base64Decode,
  sprig_b64enc: consulTemplate.base64Encode,
  sprig_contains: onText((part, text) => text.includes(part)),
  sprig_default: (fallback, value = null) => (isTrue(value) ? value : fallback),
  sprig_empty: (value) => !isTrue(value),
  sprig_first: (list) => listOf(list)[0],
  sprig_hasPrefix: onText((prefix, text) => text.startsWith(prefix)),
  sprig_hasSuffix: onText((suffix, text) => text.endsWith(suffix)),
  sprig_indent: onText((width, text) => indent(Number(width), text, /^/gm)),
  sprig_join: consulTemplate.join,
  sprig_last: (list) => listOf(list).at(-1),
  sprig_list: (...items) => items,
  sprig_lower: consulTemplate.toLower,
  sprig_nindent: onText((width, text) => `\n${indent(Number(width), text, /^/gm)}`),
  sprig_quote: onText((text) => JSON.stringify(text)),
  sprig_repeat: onText((count, text) => {
    checkSize(Number(count) * text.length);
    return text.repeat(Number(count));
  }),
  sprig_replace: consulTemplate.replaceAll,
  sprig_ternary: (whenTrue, whenFalse, condition) => (isTrue(condition) ? whenTrue : whenFalse),
  sprig_toJson: consulTemplate.toJSON,
  sprig_toPrettyJson: consulTemplate.toJSONPretty,
  sprig_toString: textOf,
  sprig_trim: consulTemplate.trimSpace,
  sprig_trimPrefix: consulTemplate.trimPrefix,
  sprig_trimSuffix: consulTemplate.trimSuffix,
  sprig_upper: consulTemplate.toUpper,
};

/** The functions of consul-template whose work does not follow from the size of their arguments. */
export function regexHelpers(spend: Spend): TemplateFunctions {
  return {
    regexMatch: onText((pattern, text) => new MeteredRegex(pattern, spend).test(text)),
    regexReplaceAll: onText((pattern, replacement, text) => regexReplace(text, pattern, replacement, spend)),
  };
}

function integerOf(value: unknown): bigint {
  return BigInt(Number(textOf(value)));
}

function includes(collection: unknown, item: unknown): boolean {
  return typeof collection === "string" ? collection.includes(textOf(item)) : listOf(collection).includes(item);
}

function join(parts: readonly string[], separator: string): string {
  checkSize(parts.length * separator.length);
  return parts.join(separator);
}

function indent(width: number, text: string, lineStart: RegExp): string {
  checkSize(width * text.split(/^/m).length);
  return text.replaceAll(lineStart, " ".repeat(width));
}

function escapeHtml(json: string): string {
  return json.replaceAll(/[<>&]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
}
