/** Times a condition of several nodes. */
export class Durations {
  #sinceMs = new Map<string, number>();

  /** Takes the nodes for which it holds now, and returns for how long it has. */
  update(nodes: readonly string[], nowMs: number): ReadonlyMap<string, number> {
    this.#sinceMs = new Map(nodes.map((node) => [node, this.#sinceMs.get(node) ?? nowMs]));
    return new Map(Array.from(this.#sinceMs, ([node, sinceMs]) => [node, nowMs - sinceMs]));
  }
}
