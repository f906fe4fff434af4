import { rawWords, SettingError, unquote } from "./words.ts";

/** One command of an `Exec*=` line. Variables are expanded when it runs. */
export interface Command {
  readonly path: string;
  readonly argv: readonly string[];
  /** Any of `-` (ignore failure), `:` (expand no variables), `@` (own argv[0]), `+` and `!` (privileged). */
  readonly prefixes: string;
}

function commandOf([first = "", ...rest]: readonly string[], resolve: (text: string) => string): Command {
  const [, prefixes = "", program = ""] = /^([-@:+!]*)(.*)$/s.exec(unquote(first)) ?? [];
  const path = resolve(program);
  const args = rest.map((word) => (word === "\\;" ? ";" : resolve(unquote(word))));
  if (path === "" || path.endsWith("/") || path.indexOf("/") > 0 || /["'\\\p{Cc}]/u.test(path))
    throw new SettingError("expected an absolute path or the name of a program");
  if (prefixes.includes("@") && args.length === 0) throw new SettingError("expected argv[0] after the program");
  return { path, argv: prefixes.includes("@") ? args : [path, ...args], prefixes };
}

/** Parses commands separated by `;`. An error is fatal unless the command has the prefix `-`. */
export function parseCommands(text: string, resolve: (text: string) => string): Command[] {
  const groups: string[][] = [[]];
  try {
    for (const word of rawWords(text)) {
      if (word === ";") groups.push([]);
      else groups.at(-1)?.push(word);
    }
    return groups.filter((words) => words.length > 0).map((words) => commandOf(words, resolve));
  } catch (error) {
    if (!(error instanceof SettingError)) throw error;
    throw new SettingError(error.message, !/^[@:+!]*-/.test(text));
  }
}
