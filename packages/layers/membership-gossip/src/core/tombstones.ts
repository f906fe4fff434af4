import type { NodeId } from "@revoada/fabric";
import type { GossipRecord, SignedItem } from "./items.ts";
import { limits } from "./limits.ts";
import { prefixOf } from "./subject.ts";

/** The tombstone of a forgotten node. */
export interface Tombstone {
  readonly id: NodeId;
  readonly generation: number;
  /** The highest incarnation covered. For a node that left, the whole generation. */
  readonly incarnation: number;
  /** The wall time by which all covered records have expired. */
  readonly untilMs: number;
  /** The verdicts against the node, kept so that it can refute them. */
  readonly verdicts: readonly SignedItem[];
}

/** True if (generation, incarnation) lies at or below the grave. */
export function covers(
  grave: Pick<Tombstone, "generation" | "incarnation"> | undefined,
  generation: number,
  incarnation: number,
): boolean {
  if (grave === undefined) return false;
  return generation < grave.generation || (generation === grave.generation && incarnation <= grave.incarnation);
}

/** Tombstones that stop old records from reviving forgotten nodes. Bounded; evicts the oldest. */
export class Tombstones {
  readonly #graves = new Map<NodeId, Tombstone>();
  readonly #byPrefix = new Map<string, Tombstone>();

  get(id: NodeId): Tombstone | undefined {
    return this.#graves.get(id);
  }

  bury(record: GossipRecord, wallMs: number, verdicts: readonly SignedItem[]): void {
    this.remove(record.id);
    const grave: Tombstone = {
      id: record.id,
      generation: record.generation,
      incarnation: record.status === "left" ? Number.MAX_SAFE_INTEGER : record.incarnation,
      untilMs: Math.max(wallMs, record.notAfterMs) + limits.graveSlackMs,
      verdicts: verdicts.slice(0, limits.verdictsPerSubjectMax),
    };
    this.#graves.set(record.id, grave);
    this.#byPrefix.set(prefixOf(record.id), grave);
    const oldest = this.#graves.keys().next();
    if (this.#graves.size > limits.gravesMax && oldest.done !== true) this.remove(oldest.value);
  }

  /** True if (generation, incarnation) lies at or below the grave. */
  covers(id: NodeId, generation: number, incarnation: number): boolean {
    return covers(this.#graves.get(id), generation, incarnation);
  }

  /** Like `covers`, by id prefix. */
  coversPrefix(prefix: string, generation: number, incarnation: number): boolean {
    return covers(this.#byPrefix.get(prefix), generation, incarnation);
  }

  remove(id: NodeId): void {
    const grave = this.#graves.get(id);
    if (grave === undefined) return;
    this.#graves.delete(id);
    if (this.#byPrefix.get(prefixOf(id)) === grave) this.#byPrefix.delete(prefixOf(id));
  }

  sweep(wallMs: number): void {
    for (const grave of [...this.#graves.values()]) if (grave.untilMs < wallMs) this.remove(grave.id);
  }

  values(): IterableIterator<Tombstone> {
    return this.#graves.values();
  }

  get size(): number {
    return this.#graves.size;
  }
}
