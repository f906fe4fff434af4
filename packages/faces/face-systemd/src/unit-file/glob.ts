function tokenMatches(token: string, character: string): boolean {
  if (token.length === 1) return token === "?" || token === character;
  const isNegated = /^\[[!^]/.test(token);
  const ranges = [...token.slice(isNegated ? 2 : 1, -1).matchAll(/(.)(?:-(.))?/gs)];
  return ranges.some(([, from = "", to = from]) => character >= from && character <= to) !== isNegated;
}

/** fnmatch(3) without escapes, because unit names contain backslashes. */
export function matchesGlob(pattern: string, text: string): boolean {
  let ends = [0];
  for (const [token] of pattern.matchAll(/\[[!^]?.[^\]]*\]|./gs)) {
    const [first] = ends;
    if (first === undefined) return false;
    ends =
      token === "*"
        ? Array.from({ length: text.length - first + 1 }, (_, index) => first + index)
        : ends.filter((at) => at < text.length && tokenMatches(token, text.charAt(at))).map((at) => at + 1);
  }
  return ends.includes(text.length);
}

/** A pattern for the shim that matches exactly this path. */
export function escapeGlob(path: string): string {
  return path.replace(/[\\*?[\]{}]/g, "\\$&");
}

/** A pattern for the shim that matches the entries of a directory, except hidden ones. */
export function entriesGlob(directory: string): string {
  return `${escapeGlob(directory)}/*`;
}

/** An empty list of patterns matches everything. */
export function matchesAny(patterns: readonly string[], text: string): boolean {
  return patterns.length === 0 || patterns.some((pattern) => matchesGlob(pattern, text));
}
