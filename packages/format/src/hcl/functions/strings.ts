import type { PlainValue } from "@revoada/fabric";
import { RE2JS } from "re2js";
import { HclValueError } from "../errors.ts";
import { bytesPerStep, hclFunction, type HclFunction, variadic } from "../scope.ts";
import { asInteger, asList, asString, checkResultSize, isList } from "../values.ts";

/** Defines a function whose parameters are all strings. */
export function stringFunction(call: (...args: string[]) => PlainValue): HclFunction {
  return { minArguments: call.length, maxArguments: call.length, call: (args) => call(...args.map(asString)) };
}

export const stringFunctions: Readonly<Record<string, HclFunction>> = {
  chomp: stringFunction((text) => text.replace(/(?<![\r\n])[\r\n]+$/, "")),
  indent: hclFunction((width, text) => join(split(asString(text), "\n"), `\n${spaces(asInteger(width))}`)),
  join: variadic(2, ([separator, ...lists]) => join(lists.flatMap(asList).map(asString), asString(separator))),
  lower: stringFunction((text) => text.toLowerCase()),
  regex_replace: stringFunction(regexReplace),
  replace: stringFunction((text, from, to) => join(from === "" ? ["", ...split(text, ""), ""] : split(text, from), to)),
  reverse: hclFunction((value) => (isList(value) ? value.toReversed() : reverse(asString(value)))),
  split: stringFunction((separator, text) => split(text, separator)),
  strlen: stringFunction((text) => graphemes(text).length),
  strrev: stringFunction(reverse),
  substr: hclFunction((text, offset, length) => {
    const rest = graphemes(asString(text)).slice(asInteger(offset));
    return (asInteger(length) < 0 ? rest : rest.slice(0, asInteger(length))).join("");
  }),
  title: stringFunction((text) => text.replaceAll(/(?<![\p{L}\p{N}_])\p{L}/gu, (letter) => letter.toUpperCase())),
  trim: stringFunction(trim),
  trimprefix: stringFunction((text, prefix) => (text.startsWith(prefix) ? text.slice(prefix.length) : text)),
  trimspace: stringFunction((text) => text.trim()),
  trimsuffix: stringFunction((text, suffix) =>
    text.endsWith(suffix) ? text.slice(0, text.length - suffix.length) : text,
  ),
  upper: stringFunction((text) => text.toUpperCase()),
};

/** HCL counts grapheme clusters, not code points. */
export function graphemes(text: string): readonly string[] {
  if (!/[^\n\t -~]/.test(text)) return split(text, "");
  checkResultSize(text.length * bytesPerStep);
  return Array.from(new Intl.Segmenter().segment(text), ({ segment }) => segment);
}

function reverse(text: string): string {
  return graphemes(text).toReversed().join("");
}

function spaces(count: number): string {
  if (count < 0) throw new HclValueError("the number of spaces must not be negative");
  checkResultSize(count);
  return " ".repeat(count);
}

function split(text: string, separator: string): readonly string[] {
  if (separator !== "") return text.split(separator);
  checkResultSize(text.length * bytesPerStep);
  return [...text];
}

function join(parts: readonly string[], separator: string): string {
  checkResultSize(parts.length * separator.length);
  return parts.join(separator);
}

function trim(text: string, cutset: string): string {
  const [characters, cut] = [split(text, ""), new Set(cutset)];
  const isKept = (character: string): boolean => !cut.has(character);
  return characters.slice(characters.findIndex(isKept), characters.findLastIndex(isKept) + 1).join("");
}

/** Go's `ReplaceAllString`: RE2 syntax, with `$1`, `${1}` and `$name` in the replacement. */
export function regexReplace(text: string, pattern: string, replacement: string): string {
  const regex = compile(pattern);
  const names = new Map(Object.entries(regex.namedGroups()));
  const matcher = regex.matcher(text);
  let [result, size, end] = ["", 0, -1];
  const expand = (reference: string): string => {
    const name = reference.replaceAll(/[${}]/g, "");
    const index = names.get(name) ?? Number(name);
    const group = index <= regex.groupCount() ? (matcher.group(index) ?? "") : "";
    checkResultSize((size += group.length));
    return reference === "$$" ? "$" : group;
  };
  while (matcher.find()) {
    // An empty match right after another match does not count.
    if (matcher.end() === end) continue;
    checkResultSize((size += replacement.length + bytesPerStep));
    result += text.slice(Math.max(end, 0), matcher.start()) + replacement.replaceAll(/\$(?:\$|\w+|\{\w+\})/g, expand);
    end = matcher.end();
  }
  return result + text.slice(Math.max(end, 0));
}

function compile(pattern: string): RE2JS {
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    throw new HclValueError((error as Error).message);
  }
}
