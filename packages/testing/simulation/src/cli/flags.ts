import { parseArgs } from "node:util";

/** An unknown flag or an invalid value. */
export class UsageError extends Error {}

/** Parsed command-line flags. */
export class Flags {
  readonly #values: Readonly<Record<string, string | boolean | undefined>>;

  /** `known` lists the flags as `name` or `name VALUE`. */
  constructor(args: readonly string[], known: readonly string[]) {
    const options: Record<string, { type: "string" | "boolean" }> = {};
    for (const [name = "", value] of known.map((flag) => flag.split(" ")))
      options[name] = { type: value === undefined ? "boolean" : "string" };
    try {
      this.#values = parseArgs({ args: [...args], options }).values;
    } catch (error) {
      throw new UsageError((error as Error).message, { cause: error });
    }
  }

  has(name: string): boolean {
    return this.#values[name] !== undefined;
  }

  text(name: string): string | undefined {
    const value = this.#values[name];
    return typeof value === "string" ? value : undefined;
  }

  integer(name: string, min: number, max: number): number | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new UsageError(`--${name} is ${JSON.stringify(text)}, expected a whole number from ${min} to ${max}`);
  }

  /** Prints those of `flags` that were given, each with a leading space. */
  format(flags: readonly string[]): string {
    return flags
      .map((flag) => flag.replace(/ .*/, ""))
      .filter((name) => this.has(name))
      .map((name) => (this.text(name) === undefined ? ` --${name}` : ` --${name}=${this.text(name)}`))
      .join("");
  }
}
