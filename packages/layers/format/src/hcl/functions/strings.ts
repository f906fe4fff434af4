import type { PlainValue } from "@revoada/fabric";
import { HclValueError } from "../errors.ts";
import { bytesPerStep, hclFunction, type HclFunction, variadic } from "../scope.ts";
import { asInteger, asList, asString, checkResultSize, isList } from "../values.ts";
import { regexReplace } from "./regex.ts";

/** Defines a function whose parameters are all strings. */
export function stringFunction(call: (...args: string[]) => PlainValue): HclFunction {
  return { minArguments: call.length, maxArguments: call.length, call: (args) => call(...args.map(asString)) };
}

export const stringFunctions: Readonly<Record<string, HclFunction>> = {
  chomp: stringFunction((text) => text.replace(/(?<![\r\n])[\r\n]+$/, "")),
  indent: hclFunction((width, text) => join(split(asString(text), "\n"), `\n${spaces(asInteger(width))}`)),
  join: variadic(2, ([separator, ...lists]) => join(lists.flatMap(asList).map(asString), asString(separator))),
  lower: stringFunction((text) => text.toLowerCase()),
  regex_replace: {
    minArguments: 3,
    maxArguments: 3,
    call: ([text, pattern, replacement], spend) =>
      regexReplace(asString(text), asString(pattern), asString(replacement), spend),
  },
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
  // V8 copies the whole input for each segment, so the text is taken in pieces. The last cluster of a piece may be incomplete.
  const segmenter = new Intl.Segmenter();
  const found = [] as string[];
  for (let start = 0, length = 256; start < text.length;) {
    const piece = text.slice(start, start + length);
    const isLast = start + length >= text.length;
    const segments = segmenter.segment(piece)[Symbol.iterator]().take(258).toArray();
    // Two are left, because the piece may also end within a surrogate pair.
    const whole = isLast && segments.length < 258 ? segments : segments.slice(0, -2);
    for (const { segment } of whole) {
      found.push(segment);
      start += segment.length;
    }
    length = whole.length === 0 ? 2 * length : 256;
  }
  return found;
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
  const characters = split(text, "");
  const cut = new Set(cutset);
  const isKept = (character: string): boolean => !cut.has(character);
  return characters.slice(characters.findIndex(isKept), characters.findLastIndex(isKept) + 1).join("");
}
