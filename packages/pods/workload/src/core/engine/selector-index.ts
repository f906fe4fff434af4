import type { Labels } from "../../helpers/selectors.ts";
import { Buckets } from "./buckets.ts";

/** The selectors of one scope that require the same label names. */
interface Group {
  readonly names: readonly string[];
  readonly byValues: Buckets<string>;
  size: number;
}

function valuesOf(names: readonly string[], labels: Labels): string {
  return JSON.stringify(names.map((name) => labels[name]));
}

/** Finds the selectors that match an object's labels. Most selectors use the same few label names, and each set of names costs one lookup. */
export class SelectorIndex {
  readonly #groups = new Buckets<Group>();

  /** `id` must not be in the index. */
  add(scope: string, required: Labels, id: string): void {
    const names = Object.keys(required).sort();
    const groupId = JSON.stringify(names);
    const group = this.#groups.get(scope).get(groupId) ?? { names, byValues: new Buckets<string>(), size: 0 };
    this.#groups.set(scope, groupId, group);
    group.byValues.set(valuesOf(names, required), id, id);
    group.size += 1;
  }

  /** Undoes an `add` with the same arguments. */
  delete(scope: string, required: Labels, id: string): void {
    const groupId = JSON.stringify(Object.keys(required).sort());
    const group = this.#groups.get(scope).get(groupId) as Group;
    group.byValues.delete(valuesOf(group.names, required), id);
    if (--group.size === 0) this.#groups.delete(scope, groupId);
  }

  /** The ids of the selectors whose required labels are all among these. */
  *matching(scope: string, labels: Labels): Generator<string, void, undefined> {
    for (const { names, byValues } of this.#groups.get(scope).values())
      yield* byValues.get(valuesOf(names, labels)).values();
  }
}
