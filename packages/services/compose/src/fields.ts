import { isRecord, readDuration } from "@revoada/utils";
import type { Report } from "./report.ts";

const isScalar = (value: unknown): value is string | number | boolean =>
  ["string", "number", "boolean"].includes(typeof value);

/** Compose prints each `$` twice, so that its output can be read again. */
const unescapeDollars = (text: string): string => text.split("$$").join("$");

/** A mapping of Compose's output. It remembers which keys were read, so that no other goes unreported. */
export class Fields {
  readonly path: string;
  readonly #values: ReadonlyMap<string, unknown>;
  readonly #report: Report;
  readonly #read = new Set<string>();
  readonly #children = new Map<string, Fields>();
  /** The path with `*` for the names that the user has chosen, and without indexes. */
  readonly #pattern: string;

  constructor(value: unknown, report: Report, path = "", pattern = "") {
    if (value !== undefined && value !== null && !isRecord(value)) report.refuse(path, "expected a mapping");
    const entries = Object.entries(isRecord(value) ? value : {});
    this.#values = new Map(entries.map(([key, item]) => [unescapeDollars(key), item ?? undefined]));
    this.#report = report;
    this.path = path;
    this.#pattern = pattern;
  }

  at(key: string): string {
    return [this.path, key].filter(Boolean).join(".");
  }

  keys(): readonly string[] {
    return [...this.#values.keys()].toSorted();
  }

  has(key: string): boolean {
    return this.#values.get(key) !== undefined;
  }

  /** The value, without counting the key as read. */
  peek(key: string): unknown {
    return this.#values.get(key);
  }

  take(key: string): unknown {
    this.#read.add(key);
    return this.#values.get(key);
  }

  warn(key: string, message: string): undefined {
    this.#read.add(key);
    this.#report.warn(this.at(key), message);
  }

  refuse(key: string, message: string): undefined {
    this.#read.add(key);
    this.#report.refuse(this.at(key), message);
  }

  text(key: string): string | undefined {
    const value = this.take(key);
    if (value === undefined) return undefined;
    return isScalar(value) ? unescapeDollars(String(value)) : this.refuse(key, "expected a single value");
  }

  flag(key: string): boolean | undefined {
    const value = this.take(key);
    return value === undefined || typeof value === "boolean" ? value : this.refuse(key, "expected true or false");
  }

  number(key: string, least = 0): number | undefined {
    const text = this.text(key);
    if (text === undefined) return undefined;
    return Number(text) >= least ? Number(text) : this.refuse(key, `expected a number from ${least}, got "${text}"`);
  }

  /** A duration, rounded up. */
  seconds(key: string): number | undefined {
    const text = this.text(key);
    if (text === undefined) return undefined;
    const nanos = Number(readDuration(text));
    return nanos >= 0 ? Math.ceil(nanos / 1e9) : this.refuse(key, `expected a duration, got "${text}"`);
  }

  texts(key: string): readonly string[] {
    const items: unknown[] = [this.take(key) ?? []].flat();
    if (!items.every(isScalar)) this.refuse(key, "expected a list of single values");
    return items.filter(isScalar).map((item) => unescapeDollars(String(item)));
  }

  /** A mapping of names to texts, without those that have no value. */
  pairs(key: string): readonly (readonly [string, string])[] {
    const mapping = this.child(key);
    return mapping.keys().flatMap((name) => {
      const value = mapping.text(name);
      return value === undefined ? [] : [[name, value] as const];
    });
  }

  child(key: string, pattern: string = key): Fields {
    return this.#childOf(key, this.take(key), pattern);
  }

  /** A mapping of names to mappings. */
  named(key: string): ReadonlyMap<string, Fields> {
    const mapping = this.child(key);
    return new Map(mapping.keys().map((name) => [name, mapping.child(name, "*")]));
  }

  list(key: string): readonly Fields[] {
    return [this.take(key) ?? []].flat().map((item, index) => this.#childOf(`${key}[${index}]`, item, key));
  }

  /** The keys at and below this mapping that nothing has read, except for extensions and empty mappings. */
  *unread(): Generator<{ readonly path: string; readonly parent: string; readonly key: string }> {
    for (const [key, value] of this.#values) {
      const isEmpty = value === undefined || (isRecord(value) && Object.keys(value).length === 0);
      if (isEmpty || this.#read.has(key) || key.startsWith("x-")) continue;
      yield { path: this.at(key), parent: this.#pattern, key };
    }
    for (const child of this.#children.values()) yield* child.unread();
  }

  #childOf(key: string, value: unknown, pattern: string): Fields {
    const fullPattern = [this.#pattern, pattern].filter(Boolean).join(".");
    const child = this.#children.getOrInsertComputed(
      key,
      () => new Fields(value, this.#report, this.at(key), fullPattern),
    );
    return child;
  }
}
