import type { ResourceRef } from "@revoada/fabric";

/** The objects that a watch can select. An empty field means any. */
export interface Scope {
  readonly namespace: string;
  readonly name: string;
}

export const anyObject: Scope = { namespace: "", name: "" };

/** Finds the items whose scope contains an object, without visiting the others. */
export class ScopeIndex<Item extends { readonly scope: Scope }> {
  /** By namespace, then by name. */
  readonly #items = new Map<string, Map<string, Set<Item>>>();

  add(item: Item): void {
    const { namespace, name } = item.scope;
    const byName = this.#items.get(namespace) ?? new Map<string, Set<Item>>();
    this.#items.set(namespace, byName.set(name, (byName.get(name) ?? new Set<Item>()).add(item)));
  }

  delete(item: Item): void {
    const { namespace, name } = item.scope;
    const byName = this.#items.get(namespace);
    const items = byName?.get(name);
    items?.delete(item);
    if (items?.size === 0) byName?.delete(name);
    if (byName?.size === 0) this.#items.delete(namespace);
  }

  forEachMatch({ namespace, name }: ResourceRef, visit: (item: Item) => void): void {
    for (const scope of namespace === undefined ? [""] : ["", namespace]) {
      const byName = this.#items.get(scope);
      byName?.get("")?.forEach(visit);
      byName?.get(name)?.forEach(visit);
    }
  }
}
