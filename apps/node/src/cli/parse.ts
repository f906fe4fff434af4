import { parseArgs } from "node:util";
import { describeValue } from "@revoada/fabric/internal";
import { hint } from "@revoada/utils";
import { CliUsageError, CliValueError } from "../errors.ts";
import { commandName, type CommandSpec, type FlagSpec, type Refusals } from "./command.ts";

/** Flags that every command takes. */
export const commonFlags: readonly FlagSpec[] = [{ name: "help", short: "h", summary: "show this help" }];

export type ParsedLine =
  | {
      readonly type: "help";
      readonly command?: CommandSpec;
      readonly group?: readonly string[];
      readonly isFull?: boolean;
    }
  | { readonly type: "version" }
  | {
      readonly type: "run";
      readonly command: CommandSpec;
      readonly arguments: readonly string[];
      readonly flags: ReadonlyMap<string, readonly string[]>;
    };

/**
 * Reads a command line against the commands that there are. Throws {@link CliUsageError} with `CLI_UNKNOWN_COMMAND`,
 * `CLI_UNKNOWN_FLAG`, `CLI_MISSING_VALUE`, `CLI_INVALID_VALUE`, `CLI_MISSING_ARGUMENT` or `CLI_UNEXPECTED_ARGUMENT`.
 */
export function parseCommandLine(words: readonly string[], commands: readonly CommandSpec[]): ParsedLine {
  const [first] = words;
  if (["help", "--help", "-h"].includes(first ?? "") && words[1] === "--all") return { type: "help", isFull: true };
  if (first === undefined || first === "--help" || first === "-h") return { type: "help" };
  if (first === "--version" || first === "-V") return { type: "version" };
  if (first === "help") return helpFor(words.slice(1), commands);
  if (first.startsWith("-")) {
    throw new CliUsageError(
      "CLI_UNKNOWN_FLAG",
      `unknown flag ${describeValue(first)}: flags go after the command (try revoada --help)`,
    );
  }
  const ordered = subcommandFirst(words, commands);
  const command = findCommand(ordered, commands);
  if (command === undefined) return explainGroup(ordered, commands);
  return parseFor(command, ordered.slice(command.path.length));
}

/** Moves leading flags behind the subcommand. They get their long form, because a letter can mean something else there. */
function subcommandFirst(words: readonly string[], commands: readonly CommandSpec[]): readonly string[] {
  const [first = "", ...rest] = words;
  const { leadingFlags: specs, refusedFlags = {} } = commands.find(({ path }) => path[0] === first) ?? {};
  if (specs === undefined) return words;
  const moved: string[] = [];
  for (const token of tokensOf([...specs, ...commonFlags], rest)) {
    if (token.kind === "positional") return [first, token.value, ...moved, ...rest.slice(token.index + 1)];
    if (token.kind !== "option" || token.name === "help") break;
    const spec = specs.find(({ name }) => name === token.name);
    if (spec === undefined) throw unknownFlag({ path: [first], refusedFlags }, token.rawName, specs);
    moved.push(`--${spec.name}=${flagValue(spec, token)}`);
  }
  return [first];
}

function findCommand(words: readonly string[], commands: readonly CommandSpec[]): CommandSpec | undefined {
  const matching = commands.filter(({ path }) => path.every((word, index) => words[index] === word));
  return matching.toSorted((a, b) => b.path.length - a.path.length)[0];
}

function helpFor(words: readonly string[], commands: readonly CommandSpec[]): ParsedLine {
  if (words.length === 0) return { type: "help" };
  const command = findCommand(words, commands);
  return command === undefined ? explainGroup([...words, "--help"], commands) : { type: "help", command };
}

/** Handles words that name no command: returns a group's help, or throws with a suggestion. */
function explainGroup(words: readonly string[], commands: readonly CommandSpec[]): ParsedLine {
  const [first = "", second] = words;
  const group = commands.filter(({ path }) => path.length > 1 && path[0] === first);
  if (group.length === 0) {
    const taking = commands.find(
      (command) => command.path.length > 1 && command.arguments?.[0]?.choices?.includes(first),
    );
    if (taking !== undefined) {
      const rest = (taking.arguments ?? []).slice(1).map(({ name }) => ` ${name}`);
      throw new CliUsageError(
        "CLI_UNKNOWN_COMMAND",
        `unknown command ${describeValue(first)} (did you mean ${commandName(taking)} ${first}${rest.join("")}?)`,
      );
    }
    const known = [...new Set(commands.map(({ path }) => path[0] ?? ""))];
    throw new CliUsageError(
      "CLI_UNKNOWN_COMMAND",
      `unknown command ${describeValue(first)}${hint(first, known)}, see revoada --help`,
    );
  }
  if (second === undefined || second === "--help" || second === "-h") return { type: "help", group: [first] };
  const remedy = remedyFor(group[0]?.refusedCommands, second);
  if (remedy !== undefined) throw new CliUsageError("CLI_UNKNOWN_COMMAND", `there is no ${first} ${second}: ${remedy}`);
  const known = group.map(({ path }) => path[1] ?? "");
  throw new CliUsageError(
    "CLI_UNKNOWN_COMMAND",
    `unknown command ${describeValue(`${first} ${second}`)}${hint(second, known, `${first} `)}, known: ${known.join(", ")}`,
  );
}

/** Moves every word that does not belong to one of these flags behind `--`. */
function ownFlagsFirst(specs: readonly FlagSpec[], words: readonly string[]): string[] {
  const isOwn = (word: string, index: number): boolean =>
    specs.some(
      ({ name, value }) =>
        word.split("=", 1)[0] === `--${name}` || (value !== undefined && words[index - 1] === `--${name}`),
    );
  return [...words.filter(isOwn), "--", ...words.filter((word, index) => !isOwn(word, index))];
}

function tokensOf(specs: readonly FlagSpec[], words: readonly string[]) {
  const { tokens } = parseArgs({
    args: [...words],
    options: Object.fromEntries(
      specs.map((spec) => [
        spec.name,
        {
          type: spec.value === undefined ? ("boolean" as const) : ("string" as const),
          ...(spec.short === undefined ? {} : { short: spec.short }),
        },
      ]),
    ),
    strict: false,
    tokens: true,
    allowPositionals: true,
  });
  return tokens;
}

function parseFor(command: CommandSpec, words: readonly string[]): ParsedLine {
  const specs = [...command.flags, ...commonFlags];
  const tokens = tokensOf(specs, command.passesUnknownFlags === true ? ownFlagsFirst(specs, words) : words);
  const flags = new Map<string, readonly string[]>();
  const positional: string[] = [];
  for (const token of tokens) {
    if (token.kind === "positional") positional.push(token.value);
    if (token.kind === "positional" && command.hasTrailingCommand === true) {
      const rest = words.slice(token.index + 1);
      positional.push(...(rest[0] === "--" ? rest.slice(1) : rest));
      break;
    }
    if (token.kind !== "option") continue;
    const spec = specs.find(({ name }) => name === token.name);
    if (spec === undefined) throw unknownFlag(command, token.rawName, specs);
    const given = flags.get(spec.name) ?? [];
    flags.set(spec.name, [...given, flagValue(spec, token)]);
  }
  if (flags.has("help")) return { type: "help", command };
  checkArguments(command, positional);
  return { type: "run", command, arguments: positional, flags };
}

function remedyFor(refusals: Refusals = {}, word: string): string | undefined {
  return Object.hasOwn(refusals, word) ? refusals[word] : undefined;
}

function unknownFlag(
  command: Pick<CommandSpec, "path" | "refusedFlags">,
  rawName: string,
  specs: readonly FlagSpec[],
): CliUsageError {
  const remedy = remedyFor(command.refusedFlags, rawName);
  if (remedy !== undefined)
    return new CliUsageError("CLI_UNKNOWN_FLAG", `${commandName(command)} takes no ${rawName}: ${remedy}`);
  const known = specs.map(({ name }) => name);
  const meant = rawName.startsWith("--") ? hint(rawName.slice(2), known, "--") : "";
  return new CliUsageError(
    "CLI_UNKNOWN_FLAG",
    `unknown flag ${describeValue(rawName)} for ${commandName(command)}${meant}, see revoada ${commandName(command)} --help`,
  );
}

function flagValue(
  spec: FlagSpec,
  token: { readonly rawName: string; readonly value?: string | undefined; readonly inlineValue?: boolean | undefined },
): string {
  const { value, rawName } = token;
  if (spec.value === undefined) {
    if (value !== undefined) throw new CliValueError(`${rawName} takes no value, got ${describeValue(value)}`);
    return "true";
  }
  const swallowed = token.inlineValue !== true && value !== undefined && value.startsWith("-") && value !== "-";
  if (value === undefined || (value === "" && spec.mayBeEmpty !== true) || swallowed) {
    throw new CliUsageError("CLI_MISSING_VALUE", `${rawName} needs a value: ${spec.value}`);
  }
  if (!spec.hasMoreChoices) checkChoice(rawName, spec.choices, value);
  return value;
}

function checkArguments(command: CommandSpec, given: readonly string[]): void {
  const name = commandName(command);
  const { arguments: specs = [] } = command;
  const missing = specs.find((argument, index) => argument.required && given[index] === undefined);
  if (missing !== undefined)
    throw new CliUsageError("CLI_MISSING_ARGUMENT", `${name} needs ${missing.name}, see revoada ${name} --help`);
  for (const [index, value] of given.entries()) {
    const last = specs.at(-1);
    const argument = specs[index] ?? (last?.repeatable === true ? last : undefined);
    if (argument === undefined)
      throw new CliUsageError(
        "CLI_UNEXPECTED_ARGUMENT",
        `${name} does not take ${describeValue(value)}, see revoada ${name} --help`,
      );
    checkChoice(argument.name, argument.choices, value);
  }
}

function checkChoice(name: string, choices: readonly string[] | undefined, value: string): void {
  if (choices?.includes(value) === false)
    throw new CliValueError(`${name}: expected one of ${choices.join(", ")}, got ${describeValue(value)}`);
}
