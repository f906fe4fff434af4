import { RE2JS } from "re2js";

const compiled = new Map<string, RE2JS>();
const maxCompiled = 1_000;

/** Tests an unanchored RE2 pattern in linear time, which RegExp does not guarantee. Throws for an invalid pattern. */
export function matchesPattern(pattern: string, text: string): boolean {
  return compilePattern(pattern).matcher(text).find();
}

/** Compiles a pattern; throws with the reason if it is malformed. */
export function compilePattern(pattern: string): RE2JS {
  const known = compiled.get(pattern);
  if (known !== undefined) return known;
  const made = RE2JS.compile(pattern);
  if (compiled.size >= maxCompiled) compiled.clear();
  compiled.set(pattern, made);
  return made;
}
