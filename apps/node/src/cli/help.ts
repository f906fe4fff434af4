import { commandName, type CommandSpec, type FlagSpec } from "./command.ts";
import { exitCodeTable } from "./exit-codes.ts";
import { familySummaries, helpGroups } from "./help-groups.ts";
import { commonFlags } from "./parse.ts";

type Row = readonly [left: string, right: string];

/** The maximum line width. */
const widestText = 120;

/** If less room is left, the second column moves below the first. */
const leastColumn = 30;

/** Words in lines of at most `width` characters; a longer word has a line of its own. */
function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    if (last !== undefined && last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines;
}

/** Two columns, the second broken between words where the terminal is too narrow for it. */
function columns(rows: readonly Row[], width: number, alignedWith: readonly Row[] = rows): readonly string[] {
  const widest = Math.max(0, ...alignedWith.map(([left]) => left.length)) + 4;
  const indent = width - widest < leastColumn ? 8 : widest;
  return rows.flatMap(([left, right]) => {
    const first = `  ${left}`;
    const [head = "", ...rest] = wrap(right, width - indent);
    const below = rest.map((line) => " ".repeat(indent) + line);
    return first.length + 2 <= indent
      ? [`${first.padEnd(indent)}${head}`.trimEnd(), ...below]
      : [first, `${" ".repeat(indent)}${head}`.trimEnd(), ...below];
  });
}

/** A flag as it is typed, indented so that long names line up. */
export function flagLabel(flag: FlagSpec): string {
  const short = flag.short === undefined ? "    " : `-${flag.short}, `;
  return `${short}--${flag.name}${flag.value === undefined ? "" : ` ${flag.value}`}`;
}

/** A flag's summary, with its choices. */
export function flagMeaning(flag: FlagSpec): string {
  return flag.choices === undefined ? flag.summary : `${flag.summary} (${flag.choices.join(", ")})`;
}

/** A command with its arguments. */
export function usageOf(command: CommandSpec): string {
  const argumentsText = (command.arguments ?? [])
    .map(({ name, required, repeatable }) => {
      const shown = repeatable === true ? `${name}…` : name;
      return required ? ` ${shown}` : ` [${shown}]`;
    })
    .join("");
  return `revoada ${commandName(command)}${argumentsText}${command.flags.length > 0 ? " [flags]" : ""}`;
}

function rowOf(command: CommandSpec): Row {
  return [commandName(command), command.summary];
}

/** One row for all commands that begin with a word. */
function familyRow(word: string, family: readonly CommandSpec[]): Row {
  const own = family.find(({ path }) => path.length === 1)?.summary;
  return [word, familySummaries.get(word) ?? own ?? family.map(({ path }) => path[1]).join(", ")];
}

/** The front page, with one line for each first word. With `isFull`, it has one for each command, and the exit codes. */
export function renderOverview(
  commands: readonly CommandSpec[],
  isFull = false,
  width: number = Number.POSITIVE_INFINITY,
): string {
  const families = Map.groupBy(commands, ({ path }) => path[0] ?? "");
  const placed = [...helpGroups.values()].flat();
  const unplaced = [...families.keys()].filter((word) => !placed.includes(word));
  const sections = Array.from(helpGroups, ([title, words]) => ({
    title,
    rows: [...words, ...(title === "Other" ? unplaced : [])].flatMap((word) => {
      const family = families.get(word) ?? [];
      return isFull || family.length === 0 ? family.map(rowOf) : [familyRow(word, family)];
    }),
  })).filter(({ rows }) => rows.length > 0);
  const allRows = sections.flatMap(({ rows }) => rows);
  const lines = [
    ...wrap("revoada: turns equal machines into one cluster, and runs your programs on it", width),
    "",
    ...sections.flatMap(({ title, rows }) => [`${title}:`, ...columns(rows, width, allRows), ""]),
    ...(isFull ? ["Exit codes:", ...columns(exitCodeTable, width), ""] : []),
    "Try revoada COMMAND --help for subcommands, flags and examples.",
    ...(isFull ? [] : ["Try revoada help --all for every subcommand, and the exit codes."]),
  ];
  return `${lines.join("\n")}\n`;
}

/** The help of a word that has only subcommands. */
export function renderFamily(
  commands: readonly CommandSpec[],
  word: string,
  width: number = Number.POSITIVE_INFINITY,
): string {
  const lines = [
    `revoada ${word}`,
    "",
    "Commands:",
    ...columns(commands.filter(({ path }) => path[0] === word).map(rowOf), width),
    "",
    `Try revoada ${word} COMMAND --help for flags and examples.`,
  ];
  return `${lines.join("\n")}\n`;
}

/** The help of one command, in lines of at most `width` characters. It names its subcommands among `commands`. */
export function renderCommandHelp(
  command: CommandSpec,
  width: number = Number.POSITIVE_INFINITY,
  commands: readonly CommandSpec[] = [],
): string {
  const lines = [...wrap(command.summary, width), "", `Usage: ${usageOf(command)}`];
  // Details are joined and rewrapped to the terminal's width.
  if (command.details !== undefined) lines.push("", ...wrap(command.details.join(" "), Math.min(width, widestText)));
  const below = commands.filter((other) => commandName(other).startsWith(`${commandName(command)} `));
  if (below.length > 0) lines.push("", "Commands:", ...columns(below.map(rowOf), width));
  const flags = [...command.flags, ...commonFlags];
  lines.push(
    "",
    "Flags:",
    ...columns(
      flags.map((flag) => [flagLabel(flag), flagMeaning(flag)]),
      width,
    ),
  );
  if (command.examples.length > 0) {
    lines.push(
      "",
      "Examples:",
      ...columns(
        command.examples.map(({ command: line, meaning }) => [line, `# ${meaning}`]),
        width,
      ),
    );
  }
  return `${lines.join("\n")}\n`;
}
