import type { Doubt } from "../prediction.ts";

/** Collects what one prediction has to assume. */
export class Unknowns {
  readonly #all = new Set<string>();
  readonly #doubts = new Map<string, Set<string>>();

  get all(): readonly string[] {
    return [...this.#all];
  }

  get doubts(): readonly Doubt[] {
    return Array.from(this.#doubts, ([message, affects]) => ({
      message,
      ...(affects.size > 0 && { affects: [...affects] }),
    }));
  }

  /** For what ordinary clusters rely on, such as a registry that answers, and for what is soon known. */
  assume(message: string): void {
    this.#all.add(message);
  }

  /** For what the owner should check. Without `affects`, it concerns everything. */
  doubt(message: string, affects: readonly string[] = []): void {
    this.#all.add(message);
    this.#doubts.set(message, new Set([...(this.#doubts.get(message) ?? []), ...affects]));
  }
}
