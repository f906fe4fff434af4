import { setBounded } from "@revoada/utils";

const maxTexts = 64;
const maxTextLength = 512;

/** Remembers the last results of a pure function of a short text, such as a header that a client sends with every request. */
export function remembered<Result>(parse: (text: string) => Result): (text: string) => Result {
  const results = new Map<string, Result>();
  return (text) => {
    const known = results.get(text);
    if (known !== undefined) return known;
    const result = parse(text);
    if (text.length <= maxTextLength) setBounded(results, text, result, maxTexts);
    return result;
  };
}
