/** The format of `--variables-file` and `--env-from-file`: what shells and Compose's env files have in common. Nothing is expanded, since secrets contain `$`. */
import { CliValueError } from "../errors.ts";

/** Undefined if there is none. Unlike in Node's `parseEnv`, only a `#` after a space begins a comment. */
function valueOf(text: string): string | undefined {
  const [, single, double] = /^\s*(?:'([^']*)'|"((?:[^"\\]|\\.)*)")(?:\s+#.*)?$/s.exec(text) ?? [];
  if (single !== undefined) return single;
  if (double !== undefined) return double.replaceAll(/\\(["\\$])/g, "$1");
  // Quotes within quotes, as around JSON, are part of the value.
  const enclosed = /^\s*(["'])(.*?)\1(?:\s+#.*)?$/s.exec(text)?.[2];
  return enclosed ?? (text.replace(/\s#.*/s, "").trim() || undefined);
}

/** Throws `CliValueError`, whose message quotes nothing of `text`. */
export function parseVariables(
  text: string,
  file: string,
  { allowsEmpty = false }: { readonly allowsEmpty?: boolean } = {},
): Record<string, string> {
  const entries = text.split("\n").flatMap((line, index) => {
    if (/^\s*(#|$)/.test(line)) return [];
    const [, name, rest = ""] = /^(?:export\s+)?(\w+)=(.*)$/s.exec(line.trim()) ?? [];
    const value = valueOf(rest) ?? (allowsEmpty ? "" : undefined);
    if (name === undefined || value === undefined) throw new CliValueError(`${file}:${index + 1}: expected NAME=VALUE`);
    return [[name, value] as const];
  });
  return Object.fromEntries(entries);
}
