import type { CliIo } from "./io.ts";

/** One flag of a command. Without `value` it is a switch. */
export interface FlagSpec {
  /** Long name, without dashes. */
  readonly name: string;
  readonly short?: string;
  /** The placeholder shown in help. */
  readonly value?: string;
  readonly summary: string;
  readonly choices?: readonly string[];
  /** Plugins add to `choices`, so the command checks the value itself. */
  readonly hasMoreChoices?: boolean;
  /** The kind of shell completion for the value. */
  readonly completes?: "file" | "directory";
  /** May be given several times; the values are kept in order. */
  readonly repeatable?: boolean;
  readonly mayBeEmpty?: boolean;
}

/** What to do instead of words that a similar program takes, by each word as it is typed. */
export type Refusals = Readonly<Record<string, string>>;

/** A positional argument. */
export interface ArgumentSpec {
  readonly name: string;
  readonly required: boolean;
  /** Only the last argument may be repeatable. */
  readonly repeatable?: boolean;
  readonly choices?: readonly string[];
  /** The kind of shell completion. Kinds, nodes and pods are fetched from the daemon. */
  readonly completes?: "file" | "directory" | "kind" | "node" | "pod";
}

export interface ExampleSpec {
  readonly command: string;
  readonly meaning: string;
}

/** The flags and arguments of one call of a command, checked against its spec. */
export interface Invocation {
  readonly io: CliIo;
  readonly arguments: readonly string[];
  /** The last value given for a flag, if any. */
  value(flag: string): string | undefined;
  values(flag: string): readonly string[];
  has(flag: string): boolean;
  /** Whether the command has such a flag, given or not. */
  takes(flag: string): boolean;
}

/** One command of the command line. Help, parsing and completion all come from here. */
export interface CommandSpec {
  /** `["chain", "verify"]`. */
  readonly path: readonly string[];
  readonly summary: string;
  /** Further lines of help. */
  readonly details?: readonly string[];
  readonly arguments?: readonly ArgumentSpec[];
  readonly flags: readonly FlagSpec[];
  /** Everything but the long forms of `flags` is an argument, for commands that wrap another program. */
  readonly passesUnknownFlags?: boolean;
  /** Flags with a value that may also stand before the second word, as in `compose -f FILE up`. */
  readonly leadingFlags?: readonly FlagSpec[];
  readonly refusedFlags?: Refusals;
  /** Second words that no command of its family has. The family's first command lists them. */
  readonly refusedCommands?: Refusals;
  /** Everything after the first argument is an argument too, as in `compose exec web ls -l`. */
  readonly hasTrailingCommand?: boolean;
  /** Its output has credentials, so a file that it is redirected to becomes private. */
  readonly printsSecrets?: boolean;
  readonly examples: readonly ExampleSpec[];
  /** Resolves with the exit code, or with nothing for success. */
  readonly run: (invocation: Invocation) => Promise<number | void>;
}

/** The name of a command as it is typed. */
export function commandName(command: Pick<CommandSpec, "path">): string {
  return command.path.join(" ");
}
