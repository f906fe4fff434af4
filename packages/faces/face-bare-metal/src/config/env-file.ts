import { parseEnv } from "node:util";

function unquote(value: string): string {
  if (/^'.*'$/s.test(value)) return value.slice(1, -1);
  if (!/^".*"$/s.test(value)) return value;
  // foreman resolves `\n` first, so `\\n` is a backslash and a line break.
  return value
    .slice(1, -1)
    .replaceAll("\\n", "\n")
    .replaceAll(/\\([^\n])/g, "$1");
}

/** The index of the line that closes a quote which `value` leaves open; else -1. */
function closingLine(value: string, lines: readonly string[], index: number): number {
  const quote = value.charAt(0);
  if (!/["']/.test(quote) || value.includes(quote, 1)) return -1;
  for (let next = index + 1; next < lines.length; next += 1) {
    const at = lines[next]?.indexOf(quote) ?? -1;
    // A quote after `NAME=` opens another value.
    if (at >= 0) return at === (lines[next] ?? "").trimEnd().length - 1 ? next : -1;
  }
  return -1;
}

/**
 * Reads a `.env` file as foreman does: the value of `NAME=value` is the rest of the line, with `#` and spaces, less one pair of quotes around it all.
 *
 * Lines that foreman skips are read as dotenv does: `export NAME=value`, spaces around the name, and quoted values of several lines.
 */
export function parseEnvFile(text: string): Record<string, string> {
  const lines = text.split(/\r?\n/);
  const variables = new Map<string, string | undefined>();
  for (let index = 0; index < lines.length; index += 1) {
    const line = lines[index] ?? "";
    const equals = line.indexOf("=");
    if (equals < 0 || line.trimStart().startsWith("#")) continue;
    const name = line.slice(0, equals);
    const value = line.slice(equals + 1);
    const last = closingLine(value, lines, index);
    if (last < 0 && /^\w+$/.test(name)) variables.set(name, unquote(value));
    else {
      const end = Math.max(index, last);
      for (const entry of Object.entries(parseEnv(lines.slice(index, end + 1).join("\n")))) variables.set(...entry);
      index = end;
    }
  }
  // The order is part of a stored Program, whose processes restart if it changes.
  const entries = Array.from(variables, ([name, value = ""]) => [name, value] as const);
  return Object.fromEntries(entries.sort(([one], [other]) => (one < other ? -1 : 1)));
}
