import { spend } from "@revoada/format";
import { isMap, type Json } from "../../api/object.ts";

/**
 * One step of a path as `fieldsV1` writes it: `f:spec` for a field, `k:{"name":"web"}` for an item of a list by its keys,
 * `v:"x"` for an item that is a plain value.
 */
export type PathElement = string;

function order(one: PathElement, other: PathElement): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

/** A set of fields of an object. A field may be in the set, have fields below it in the set, or both. */
export class FieldSet {
  readonly #members = new Set<PathElement>();
  readonly #children = new Map<PathElement, FieldSet>();

  /** A set of these paths. */
  static of(...paths: readonly (readonly PathElement[])[]): FieldSet {
    const set = new FieldSet();
    for (const path of paths) set.add(path);
    return set;
  }

  /** Reads the `fieldsV1` of an entry. */
  static decode(fields: unknown): FieldSet {
    const set = new FieldSet();
    if (!isMap(fields)) return set;
    for (const [element, below] of Object.entries(fields)) {
      if (element === "." || !isMap(below)) continue;
      if ("." in below || Object.keys(below).length === 0) set.#members.add(element);
      set.#keep(element, FieldSet.decode(below));
    }
    return set;
  }

  /** Adds the field at the end of a path, but not its parents. Ignores the empty path. */
  add(path: readonly PathElement[], start = 0): void {
    const element = path[start];
    if (element === undefined) return;
    spend(2);
    if (start === path.length - 1) {
      this.#members.add(element);
      return;
    }
    const child = this.#children.getOrInsertComputed(element, () => new FieldSet());
    child.add(path, start + 1);
  }

  get isEmpty(): boolean {
    return this.#members.size === 0 && this.#children.values().every((child) => child.isEmpty);
  }

  /** Whether this field of the object is in the set. */
  includes(element: PathElement): boolean {
    return this.#members.has(element);
  }

  /** The subset below a field. */
  below(element: PathElement): FieldSet | undefined {
    return this.#children.get(element);
  }

  /** The fields that have others below them in the set. */
  parents(): Iterable<PathElement> {
    return this.#children.keys();
  }

  union(other: FieldSet): FieldSet {
    spend(4 * (this.#members.size + this.#children.size + other.#members.size + other.#children.size));
    const result = new FieldSet();
    for (const element of [...this.#members, ...other.#members]) result.#members.add(element);
    for (const element of new Set([...this.#children.keys(), ...other.#children.keys()])) {
      const own = this.#children.get(element);
      const theirs = other.#children.get(element);
      result.#keep(element, own === undefined || theirs === undefined ? (own ?? theirs) : own.union(theirs));
    }
    return result;
  }

  intersection(other: FieldSet): FieldSet {
    const result = new FieldSet();
    for (const element of this.#members) if (other.#members.has(element)) result.#members.add(element);
    for (const [element, child] of this.#children) {
      const theirs = other.#children.get(element);
      if (theirs !== undefined) result.#keep(element, child.intersection(theirs));
    }
    return result;
  }

  /** Removes the fields of another set, but not their descendants. */
  difference(other: FieldSet): FieldSet {
    const result = new FieldSet();
    for (const element of this.#members) if (!other.#members.has(element)) result.#members.add(element);
    for (const [element, child] of this.#children) {
      const theirs = other.#children.get(element);
      result.#keep(element, theirs === undefined ? child : child.difference(theirs));
    }
    return result;
  }

  /** Removes the fields of another set and their descendants. */
  differenceBelow(other: FieldSet): FieldSet {
    const result = new FieldSet();
    for (const element of this.#members) if (!other.#members.has(element)) result.#members.add(element);
    for (const [element, child] of this.#children) {
      if (other.#members.has(element)) continue;
      const theirs = other.#children.get(element);
      result.#keep(element, theirs === undefined ? child : child.differenceBelow(theirs));
    }
    return result;
  }

  #keep(element: PathElement, child: FieldSet | undefined): void {
    if (child !== undefined && !child.isEmpty) this.#children.set(element, child);
  }

  /** Writes the set as the `fieldsV1` of an entry. */
  encode(): Json {
    const result: Json = {};
    const elements = new Set([...this.#members, ...this.#children.keys()]);
    for (const element of [...elements].toSorted(order)) {
      const below = this.#children.get(element)?.encode() ?? {};
      const isBoth = this.#members.has(element) && Object.keys(below).length > 0;
      result[element] = isBoth ? { ".": {}, ...below } : below;
    }
    return result;
  }

  /** All paths: members first, then descendants. */
  *paths(prefix: readonly PathElement[] = []): Generator<readonly PathElement[]> {
    for (const element of [...this.#members].toSorted(order)) yield [...prefix, element];
    for (const element of [...this.#children.keys()].toSorted(order)) {
      yield* (this.#children.get(element) as FieldSet).paths([...prefix, element]);
    }
  }
}
