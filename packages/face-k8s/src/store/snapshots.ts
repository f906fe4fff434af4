import type { CatalogObject, Revision } from "@revoada/fabric";

/** Objects of one kind at one revision, by namespace and name. */
export interface Snapshot {
  readonly revision: Revision;
  readonly items: readonly CatalogObject[];
}

const maxSnapshots = 4;
const maxItems = 100_000;

/** Alphabetical order. The catalog orders by name length first. */
export function byName({ ref: one }: CatalogObject, { ref: other }: CatalogObject): number {
  const [left = "", right = ""] =
    one.namespace === other.namespace ? [one.name, other.name] : [one.namespace, other.namespace];
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Caches paginated lists, so that each is read and sorted once. */
export class Snapshots {
  readonly #kept = new Map<string, Snapshot>();

  get(key: string, revision: Revision): Snapshot | undefined {
    return this.#kept.get(`${key} ${revision}`);
  }

  keep(key: string, snapshot: Snapshot): void {
    if (snapshot.items.length > maxItems) return;
    this.#kept.set(`${key} ${snapshot.revision}`, snapshot);
    const count = (): number => [...this.#kept.values()].reduce((sum, { items }) => sum + items.length, 0);
    while (this.#kept.size > maxSnapshots || count() > maxItems)
      this.#kept.delete(this.#kept.keys().next().value as string);
  }

  drop(key: string, revision: Revision): void {
    this.#kept.delete(`${key} ${revision}`);
  }
}
