import type { Forecast, Outage } from "../prediction.ts";

/** Why something stays down. */
export type Obstacle = Pick<Outage, "reason" | "cause" | "remedy" | "causedBy" | "isIntended">;

/** Collects the outages of one prediction. */
export class Outages {
  readonly #byId = new Map<string, Outage>();

  get all(): readonly Outage[] {
    return [...this.#byId.values()];
  }

  has(id: string): boolean {
    return this.#byId.has(id);
  }

  affects(id: string, affected: string): boolean {
    return this.#byId.get(id)?.affects?.includes(affected) === true;
  }

  /** Records that something stays down. The first cause of an id stands. */
  add(
    kind: Outage["kind"],
    { id, subject }: Pick<Forecast, "id" | "subject">,
    obstacle: Obstacle,
    affected: readonly string[] = [],
  ): void {
    const outage = this.#byId.get(id) ?? { ...obstacle, id, kind, subject };
    const affects = [...new Set([...(outage.affects ?? []), ...affected])];
    this.#byId.set(id, affects.length === 0 ? outage : { ...outage, affects });
  }

  /** The obstacle of whatever depends on these things, if one of them is down. A quorum that is lost to a cut has an id of its own. */
  inherited(...ids: readonly string[]): Obstacle | undefined {
    const all = ids.flatMap((id) => (id === "quorum" ? [id, "quorum/paths"] : id));
    const [outage] = all.flatMap((id) => this.#byId.get(id) ?? []);
    return (
      outage && {
        reason: outage.reason,
        cause: `it needs ${outage.subject}`,
        remedy: outage.remedy,
        causedBy: outage.id,
      }
    );
  }
}
