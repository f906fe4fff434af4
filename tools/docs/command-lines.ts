/** Holds the command lines, flags and settings that pages show against the parser. */
import type { CommandSpec } from "../../apps/node/src/cli/command.ts";
import { parseCommandLine } from "../../apps/node/src/cli/parse.ts";
import { type SettingName, settings, variableOf } from "../../apps/node/src/config/settings.ts";
import { isFabricError } from "../../packages/fabric/src/index.ts";
import type { Files } from "./code-blocks.ts";

export interface CommandLine {
  readonly page: string;
  /** Those after `revoada`. */
  readonly words: readonly string[];
  /** A mention in a sentence or a table may leave out arguments and values. */
  readonly isWhole: boolean;
}

const fencedBlock = /^ *```(\w*)\n(.*?)^ *```$/gms;
/** `revoada` where a shell expects a program, up to a comment, a redirection or the next command. */
const invocation =
  /(?:^|[|;&(] *|^\$ |\b(?:sudo|pnpm|npx|do|ssh \S+) )(?:\w+=\S+ )*revoada ((?:"[^"]*"|'[^']*'|\$\([^)]*\)|[^|;&<>#)\n])*)/gm;
const shellWord = /(?:"[^"]*"|'[^']*'|\$\([^)]*\)|\S)+/g;
/** Stands for whatever the reader puts there. */
const placeholder = /^[A-Z][A-Z_-]*$|…|^\$|^\[/;
const flagLabel = /`(?:(-\w), )?(--[\w-]+)( [^`]+)?`/g;
const choicesAtEnd = /\(([\w.-]+(?:, [\w.-]+)+)\) \|$/;
const settingRow = /^\| `--([\w-]+)[^`]*` \| `(\w+)` \| `(\w+)` \|/;

function invocationsIn(script: string): readonly (readonly string[])[] {
  return Array.from(script.replaceAll("\\\n", " ").replaceAll(" 2>", " >").matchAll(invocation), ([, line = ""]) =>
    (line.match(shellWord) ?? []).map((word) => word.replaceAll(/["']/g, "")),
  );
}

/** Each spelling of the flags in a row, with each value that the row lists. */
function flagsIn(row: string): readonly (readonly string[])[] {
  const labels = row.startsWith("| `-") ? (row.split(" | ")[0] ?? "") : row;
  const choices = choicesAtEnd.exec(row)?.[1]?.split(", ") ?? ["VALUE"];
  return [...labels.matchAll(flagLabel)].flatMap(([, short, long = "", value]) =>
    [long, ...(short === undefined ? [] : [short])].flatMap((flag) =>
      value === undefined ? [[flag]] : choices.map((choice) => [flag, choice]),
    ),
  );
}

/** A setting that the page calls obsolete was refused already. */
function settingRows(pages: Files): readonly string[] {
  const rows = pages.get("docs/settings.md")?.split("\n") ?? [];
  return rows.filter((row) => settingRow.test(row) && !row.includes("| obsolete"));
}

/** One line for each flag that the pages of commands and settings list for a command. */
function listedFlags(pages: Files): readonly CommandLine[] {
  const page = "docs/commands.md";
  const sections = pages.get(page)?.split(/^### /m).slice(1) ?? [];
  return sections.flatMap((section) => {
    const [name = "", ...lines] = section.split("\n");
    const rows = lines.filter((line) => /^(\| `-|\[Shared flags\])/.test(line));
    const flags = [...rows, ...(name === "up" ? settingRows(pages) : [])].flatMap(flagsIn);
    return flags.map((flag) => ({ page, words: [...name.split(" "), ...flag], isWhole: false }));
  });
}

/** Returns the calls of `revoada` in scripts, sentences and tables. */
export function commandLines(pages: Files): readonly CommandLine[] {
  const lines = [...listedFlags(pages)];
  for (const [page, text] of pages) {
    for (const [, language, script = ""] of text.matchAll(fencedBlock)) {
      const typed = language === "sh" ? script : (script.match(/^\$ .*/gm) ?? []).join("\n");
      for (const words of invocationsIn(typed)) lines.push({ page, words, isWhole: true });
    }
    for (const [, span = ""] of text.replaceAll(fencedBlock, "").matchAll(/`([^`\n]+)`/g))
      for (const words of invocationsIn(span.replaceAll("\\|", "|"))) lines.push({ page, words, isWhole: false });
  }
  return lines;
}

function refusalOf({ words, isWhole }: CommandLine, commands: readonly CommandSpec[]): string | undefined {
  try {
    parseCommandLine(words, commands);
    return undefined;
  } catch (error) {
    if (!isFabricError(error)) throw error;
    if (!isWhole && ["CLI_MISSING_ARGUMENT", "CLI_MISSING_VALUE"].includes(error.code)) return undefined;
    const refusedWord = /"(?:[^" ]+ )?([^"]*)"/.exec(error.message)?.[1] ?? "";
    return placeholder.test(refusedWord) ? undefined : error.message;
  }
}

/** Returns one message for each line that the parser refuses. */
export function refusedLines(lines: readonly CommandLine[], commands: readonly CommandSpec[]): readonly string[] {
  return lines.flatMap((line) => {
    const refusal = refusalOf(line, commands);
    return refusal === undefined ? [] : [`${line.page}: revoada ${line.words.join(" ")}: ${refusal}`];
  });
}

/** Returns one message for each listed setting whose key or variable no longer stands for its flag. */
export function changedSettings(pages: Files): readonly string[] {
  return settingRows(pages).flatMap((row) => {
    const [, flag, key = "", variable] = settingRow.exec(row) ?? [];
    const name = key as SettingName;
    const isKept = Object.hasOwn(settings, name) && settings[name].flag.name === flag && variableOf(name) === variable;
    return isKept ? [] : [`docs/settings.md: ${key} or ${variable} no longer sets --${flag}`];
  });
}
