/** Points are recorded some time after their instant. This tells at which revision the catalog was then. */

const maxChanges = 4_096;

export class Timeline {
  #changes: { readonly seenMs: number; readonly revision: number }[] = [];
  #sinceMs = Infinity;
  #revision = 0;

  /** The revision up to which it has been told of all changes. */
  get revision(): number {
    return this.#revision;
  }

  /** Forgets all before a watch that starts now. */
  restart(nowMs: number, revision: number): void {
    this.#changes = [];
    this.#sinceMs = nowMs;
    this.#revision = revision;
  }

  /** Without `seenMs`, the revision has changed no project. */
  advance(revision: number, seenMs?: number): void {
    this.#revision = revision;
    if (seenMs === undefined) return;
    this.#changes.push({ seenMs, revision });
    if (this.#changes.length > maxChanges) this.#sinceMs = this.#changes.shift()?.seenMs ?? seenMs;
  }

  /**
   * Undefined for a time before the watch. A change is seen after its commit, so in doubt the result is too early: a migration may then count as
   * unfinished although the files have it, but never the other way round.
   */
  revisionAt(timeMs: number): number | undefined {
    if (timeMs < this.#sinceMs) return undefined;
    const next = this.#changes.find(({ seenMs }) => seenMs > timeMs);
    return next === undefined ? this.#revision : next.revision - 1;
  }
}
