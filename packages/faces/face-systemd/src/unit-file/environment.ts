import type { Command } from "./command.ts";
import { SettingError } from "./words.ts";

const maxExpandedLength = 4 * 1024 * 1024;

// A value is any number of quoted parts, then unquoted text up to the end of the line.
const assignmentPattern =
  /[ \t]*(?:[#;].*|([^=\n]*)=[ \t]*((?:(?:'[^']*'|"(?:\\[^]|[^"\\])*")[ \t]*)*)((?:\\[^]|[^\\\n])*)|[^\n]*)\n?/g;
const quotedPattern = /'([^']*)'|"((?:\\[^]|[^"\\])*)"/g;

/** Reads a file of `EnvironmentFile=`, as systemd.exec(5) describes it. */
export function parseEnvironmentFile(text: string): string[] {
  const lines = text
    .replace(/^\uFEFF/, "")
    .replaceAll("\r\n", "\n")
    .matchAll(assignmentPattern);
  return [...lines].flatMap(([, key = "", quoted = "", rest = ""]) => {
    if (!/^[A-Za-z_]\w*$/.test(key.trim())) return [];
    const parts = [...quoted.matchAll(quotedPattern)].map(
      ([, single, double = ""]) => single ?? double.replace(/\\\n|\\(["\\`$])/g, "$1"),
    );
    const unquoted = rest.slice(0, rest.trimEnd().length + Number(/(^|[^\\])\\$/.test(rest.trimEnd())));
    return `${key.trim()}=${parts.join("")}${unquoted.replace(/\\\n|\\(.)/g, "$1")}`;
  });
}

export function toVariables(assignments: readonly string[]): Map<string, string> {
  return new Map(assignments.map((text) => [text.slice(0, text.indexOf("=")), text.slice(text.indexOf("=") + 1)]));
}

function splitValue(value: string): string[] {
  const words = value.match(/(?:\\.|"[^"]*"?|'[^']*'?|\S)+/gs) ?? [];
  return words.map((word) => word.replace(/\\(.)|"([^"]*)"?|'([^']*)'?/gs, "$1$2$3"));
}

/** `$NAME` as a whole word is split into words, `${NAME}` is replaced in place, and `$$` is a dollar sign. */
export function expandArguments({ argv, prefixes }: Command, environment: readonly string[]): readonly string[] {
  if (prefixes.includes(":")) return argv;
  const variables = toVariables(environment);
  let length = 0;
  const valueOf = (name: string): string => {
    const value = variables.get(name) ?? "";
    length += value.length;
    if (length > maxExpandedLength)
      throw new SettingError(`variables expand the command beyond ${maxExpandedLength} characters`);
    return value;
  };
  return argv.flatMap((word) =>
    /^\$(?![{$])/.test(word)
      ? splitValue(valueOf(word.slice(1)))
      : word.replace(/\$\$|\$\{([^}:]*)(\}?)/g, (whole, name?: string, close?: string) => {
          if (name === undefined) return "$";
          return close === "" ? whole : valueOf(name);
        }),
  );
}
