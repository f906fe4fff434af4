import { TemplateError } from "./scan.ts";

function unquote(part: string, line: number): string {
  if (part.startsWith("'")) return part.length > 1 && part.endsWith("'") ? part.slice(1, -1) : part;
  if (!part.startsWith('"')) return part.trimStart().startsWith("#") ? "" : part;
  try {
    return JSON.parse(part) as string;
  } catch {
    if (!part.endsWith('"') || part.length === 1 || part.endsWith('\\"')) return part;
    throw new TemplateError(line, "error parsing env template: invalid escape sequence");
  }
}

/** Parses the `KEY=value` lines of a template with `env = true`. Double quotes allow JSON's escapes, single quotes none. */
export function parseEnvironment(text: string): (readonly [string, string])[] {
  return text.split("\n").flatMap((line, index) => {
    if (/^\s*(#|$)/.test(line)) return [];
    const [, name, value = ""] = /^(?:export\s+)?([A-Za-z_][\w./]*)\s*=\s*(.*)$/s.exec(line.trim()) ?? [];
    if (name === undefined)
      throw new TemplateError(index + 1, `error parsing env template: line ${index + 1} is not KEY=value`);
    // Every alternative consumes what it has looked at, so no text is scanned twice.
    const parts = /"(?:[^"\\]|\\.)*"?|'[^']*'|#.*|\s+(?:#.*)?/gs;
    return [[name, value.replaceAll(parts, (part) => unquote(part, index + 1))] as const];
  });
}
