import type { NodeRef } from "./node.ts";

/** Nodes that are no longer in the trees, but whose space cannot be reused yet. */
export class RetiredNodes {
  /** `generation` is the newest one that may still need the nodes. */
  readonly #groups: { readonly generation: number; readonly nodes: readonly NodeRef[] }[] = [];

  bytes(): number {
    let bytes = 0;
    for (const { nodes } of this.#groups) for (const { length } of nodes) bytes += length;
    return bytes;
  }

  /** `generation` is the last one that refers to the nodes. */
  add(generation: number, nodes: readonly NodeRef[]): void {
    if (nodes.length > 0) this.#groups.push({ generation, nodes });
  }

  /**
   * Removes and returns the nodes that belong to none of the `needed` generations. A long read thus holds only the nodes of its own generation, not
   * those that were written and replaced after it.
   */
  reclaim(needed: readonly number[]): NodeRef[] {
    const free: NodeRef[] = [];
    for (const { generation, nodes } of this.#groups.splice(0)) {
      const holder = Math.max(...needed.filter((one) => one <= generation));
      if (holder === generation) {
        this.add(generation, nodes);
        continue;
      }
      const held: NodeRef[] = [];
      for (const node of nodes) (node.born <= holder ? held : free).push(node);
      this.add(holder, held);
    }
    return free;
  }
}
