import type { Forecast, Outage } from "../prediction.ts";

/** Why something stays down. */
export type Obstacle = Pick<Outage, "reason" | "cause" | "remedy" | "causedBy">;

/** Collects the outages of one prediction. */
export class Outages {
  readonly #byId = new Map<string, Outage>();

  get all(): readonly Outage[] {
    return [...this.#byId.values()];
  }

  /** Records that something stays down. The first cause of an id stands. */
  add(kind: Outage["kind"], { id, subject }: Pick<Forecast, "id" | "subject">, obstacle: Obstacle): void {
    if (!this.#byId.has(id)) this.#byId.set(id, { ...obstacle, id, kind, subject });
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
