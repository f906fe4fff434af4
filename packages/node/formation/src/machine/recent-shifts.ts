import type { FormationCommand, Transition } from "@revoada/fabric";
import type { FormationStep } from "@revoada/fabric/formation";

/** One transition that was committed. */
export interface CommittedShift {
  /** The formation's generation after it. */
  readonly generation: number;
  readonly transition: Transition;
  readonly reason: string;
  /** Committed time, milliseconds since the epoch. */
  readonly timeMs: number;
}

/** How many are remembered. */
const maxRemembered = 1024;

/** The last changes of the formation, in memory only; the chain has all of them. */
export class RecentShifts {
  #committed: readonly CommittedShift[] = [];
  #fresh: CommittedShift[] = [];

  /** Records the writes of a transaction that may still be rolled back. */
  note(steps: readonly FormationStep[], { reason, timeMs }: Pick<FormationCommand, "reason" | "timeMs">): void {
    for (const { transition, formation } of steps)
      this.#fresh.push({ generation: formation.generation, transition, reason, timeMs });
  }

  commit(): void {
    if (this.#fresh.length === 0) return;
    this.#committed = [...this.#committed, ...this.#fresh].slice(-maxRemembered);
    this.#fresh = [];
  }

  drop(): void {
    this.#fresh = [];
  }

  above(generation: number): readonly CommittedShift[] {
    return this.#committed.filter((shift) => shift.generation > generation);
  }
}
