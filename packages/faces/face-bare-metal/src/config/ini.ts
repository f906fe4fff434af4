import { FormatInvalidError } from "@revoada/format";

/** An invalid option. The caller adds the file and the section. */
export class OptionError extends Error {}

/** The options of a section, by their lower-case names. */
export type Options = Readonly<Record<string, string>>;

export interface Section {
  /** The text between the brackets, such as `program:web`. */
  readonly header: string;
  readonly path: string;
  readonly line: number;
  readonly options: Options;
}

/** Parses the dialect of Python's `configparser` that supervisord uses: inline comments, and indented continuation lines. */
export function parseIni(path: string, text: string): Section[] {
  const sections: (Section & { options: Record<string, string> })[] = [];
  let open: { readonly key: string; readonly indent: number } | undefined;
  for (const [index, raw] of text.split(/\r\n?|\n/).entries()) {
    const content = raw.replace(/(?:^|\s)[;#].*/, "").trim();
    if (content === "") continue;
    const line = index + 1;
    const indent = raw.search(/[^ \t]/);
    const options = sections.at(-1)?.options;
    const header = /^\[(.+)\]/.exec(content)?.[1];
    const separator = content.search(/[=:]/);
    if (options !== undefined && open !== undefined && indent > open.indent) {
      options[open.key] = options[open.key] === "" ? content : `${options[open.key]}\n${content}`;
    } else if (header !== undefined) {
      sections.push({ header, path, line, options: {} });
      open = undefined;
    } else if (options !== undefined && separator > 0) {
      open = { key: content.slice(0, separator).trim().toLowerCase(), indent };
      options[open.key] = content.slice(separator + 1).trim();
    } else {
      const expected = options === undefined ? "a section header such as [program:web]" : "name=value";
      throw new FormatInvalidError(path, `expected ${expected}`, { line, column: indent + 1 });
    }
  }
  return sections;
}

/** Runs `read` and reports an {@link OptionError} at the section's header. */
export function inSection<T>({ header, path, line }: Section, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof OptionError)) throw error;
    throw new FormatInvalidError(path, `[${header}]: ${error.message}`, { line, column: 1 });
  }
}

/** Linux passes at most this much in one argument or variable. */
const maxGrowth = 128 * 1024;

/** Expands Python's `%(name)s` and `%(name)02d`. */
export function expand(text: string, variables: ReadonlyMap<string, string>): string {
  let growth = 0;
  return text.replaceAll(/%(?:%|\(([^()]*)\)(\d{0,2})([sdi]))?/g, (found, name?: string, width = "", type = "") => {
    if (found === "%%") return "%";
    if (name === undefined) throw new OptionError(`"${text}" is badly formatted: write %% for a percent sign`);
    const value = variables.get(name);
    if (value === undefined) throw new OptionError(`cannot expand ${found}: ${name} is not set`);
    growth += Math.max(value.length, Number(width));
    if (growth > maxGrowth) throw new OptionError(`references expand the value beyond ${maxGrowth} characters`);
    return value.padStart(Number(width), type !== "s" && String(width).startsWith("0") ? "0" : " ");
  });
}
