import { RE2JS } from "re2js";
import { HclValueError } from "../errors.ts";
import { bytesPerStep, type Spend } from "../scope.ts";
import { checkResultSize } from "../values.ts";

/** Bounds the length of a pattern times its repeat counts, which the compiler writes out. */
const maxPatternSize = 100_000;
/** RE2 refuses larger counts, also as the product of nested ones. */
const maxRepeat = 1_000;

function repeatOf(pattern: string): number {
  let ofGroups = 1;
  let ofItem = 1;
  for (const [, close, min, max] of pattern.matchAll(/(\)?)\{(\d+)(?:,(\d*))?\}/g)) {
    const count = Math.max(1, Number(max || min));
    if (close === "") ofItem = Math.max(ofItem, count);
    else ofGroups *= count;
  }
  return Math.min(maxRepeat, ofGroups * ofItem);
}

/** A regular expression in RE2's syntax that charges for its work. Throws an {@link HclValueError} if it is invalid or too large. */
export class MeteredRegex {
  readonly #regex: RE2JS;
  readonly #spend: Spend;

  constructor(pattern: string, spend: Spend) {
    if (pattern.length > 8_192 || pattern.length * repeatOf(pattern) > maxPatternSize)
      throw new HclValueError("the regular expression is too large");
    try {
      this.#regex = RE2JS.compile(pattern);
    } catch (error) {
      throw new HclValueError((error as Error).message);
    }
    this.#spend = spend;
    spend(pattern.length + this.#regex.programSize());
  }

  /** True if it matches anywhere in the text. */
  test(text: string): boolean {
    this.#chargeSearch(text.length);
    return this.#regex.matcher(text).find();
  }

  /** Go's `ReplaceAllString`, with `$1`, `${1}` and `$name` in the replacement. */
  replaceAll(text: string, replacement: string): string {
    const regex = this.#regex;
    const names = new Map(Object.entries(regex.namedGroups()));
    const matcher = regex.matcher(text);
    let result = "";
    let size = 0;
    let end = -1;
    const expand = (reference: string): string => {
      const name = reference.replaceAll(/[${}]/g, "");
      const index = names.get(name) ?? Number(name);
      const group = index <= regex.groupCount() ? (matcher.group(index) ?? "") : "";
      checkResultSize((size += group.length));
      return reference === "$$" ? "$" : group;
    };
    for (this.#chargeSearch(text.length); matcher.find(); this.#chargeSearch(text.length - end)) {
      // An empty match right after another match does not count.
      if (matcher.end() === end) continue;
      checkResultSize((size += replacement.length + bytesPerStep));
      result += text.slice(Math.max(end, 0), matcher.start()) + replacement.replaceAll(/\$(?:\$|\w+|\{\w+\})/g, expand);
      end = matcher.end();
    }
    return result + text.slice(Math.max(end, 0));
  }

  /** Each search can run every instruction on all the remaining text. */
  #chargeSearch(length: number): void {
    this.#spend((this.#regex.programSize() * (length + 1)) / bytesPerStep);
  }
}

/** Go's `ReplaceAllString`: RE2 syntax, with `$1`, `${1}` and `$name` in the replacement. */
export function regexReplace(
  text: string,
  pattern: string,
  replacement: string,
  spend: Spend = () => undefined,
): string {
  return new MeteredRegex(pattern, spend).replaceAll(text, replacement);
}
