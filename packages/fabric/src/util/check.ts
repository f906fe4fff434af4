import { InvalidValueError } from "../errors.ts";
import { isRecord } from "./values.ts";

/** Reads the fields of an untrusted object and rejects unknown ones. Errors name the dotted path. */
export class FieldReader {
  readonly #path: string;
  readonly #fields: Readonly<Record<string, unknown>>;
  readonly #seen: string[] = [];

  constructor(value: unknown, path: string) {
    if (!isRecord(value)) throw new InvalidValueError(path, value, "an object");
    this.#path = path;
    this.#fields = value;
  }

  /** The dotted path of a field. */
  at(name: string): string {
    return `${this.#path}.${name}`;
  }

  /** The raw value of a field; undefined if it is missing. */
  take(name: string): unknown {
    this.#seen.push(name);
    return Object.hasOwn(this.#fields, name) ? this.#fields[name] : undefined;
  }

  /** Reads a field with a parser that takes the value and its path. */
  read<T>(name: string, parse: (value: unknown, path: string) => T): T {
    return parse(this.take(name), this.at(name));
  }

  /** Like `read`, but returns undefined for a missing field. */
  optional<T>(name: string, parse: (value: unknown, path: string) => T): T | undefined {
    return this.take(name) === undefined ? undefined : this.read(name, parse);
  }

  /** Reads a finite number. The caller checks its range. */
  number(name: string): number {
    const value = this.take(name);
    if (typeof value !== "number") throw new InvalidValueError(this.at(name), value, "a number");
    return value;
  }

  string(name: string, limits: { readonly maxLength: number }): string {
    const value = this.take(name);
    if (typeof value !== "string" || value.length === 0 || value.length > limits.maxLength) {
      throw new InvalidValueError(this.at(name), value, `a text of 1 to ${limits.maxLength} characters`);
    }
    return value;
  }

  bytes(name: string): Uint8Array {
    const value = this.take(name);
    if (!(value instanceof Uint8Array)) throw new InvalidValueError(this.at(name), value, "bytes");
    return value;
  }

  boolean(name: string, fallback?: boolean): boolean {
    const value = this.take(name) ?? fallback;
    if (typeof value !== "boolean") throw new InvalidValueError(this.at(name), value, "true or false");
    return value;
  }

  oneOf<T extends string>(name: string, choices: readonly T[]): T {
    const value = this.take(name);
    if (typeof value === "string" && (choices as readonly string[]).includes(value)) return value as T;
    throw new InvalidValueError(this.at(name), value, `one of ${choices.join(", ")}`);
  }

  /** Refuses unknown fields, so that a misspelt name is not ignored. */
  finish(): void {
    for (const name of Object.keys(this.#fields)) {
      if (this.#seen.includes(name)) continue;
      throw new InvalidValueError(
        this.at(name),
        this.#fields[name],
        `no such field (known: ${[...new Set(this.#seen)].toSorted().join(", ")})`,
      );
    }
  }
}
