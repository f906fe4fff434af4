/** What the volumes of a cluster must know of each other to spread their copies. It is in the leader's memory: a new leader starts afresh. */
import { dayMs } from "@revoada/utils";
import { chooseStandbys } from "../core/choice.ts";
import { isFailing } from "../core/copies.ts";
import { standbyOn, type VolumeRecord } from "../core/record.ts";
import { isWilling, type Member, type Situation } from "../core/situation.ts";
import { type CopyMove, heirOf, usefulCopyMove } from "../core/spread.ts";

/** No copy begins to move until the primaries and the machines have stayed as they are for this long. */
const calmMs = 60_000;
/** A volume that is no longer looked at loses its turn. */
const turnMs = 60_000;
/** For how long a node is avoided after it has failed as a standby. Each relapse doubles it, up to a day. */
const firstAvoidanceMs = 60_000;

/** The one copy that moves. */
interface Turn extends CopyMove {
  readonly id: string;
  readonly since: number;
  readonly seenAtMs: number;
}

function isDisturbed({ standing, isRebooting }: Member): boolean {
  return standing === "away" || (isRebooting === true && standing !== "lost");
}

/** Counts the copies on each node, and lets one at a time move to an emptier one. Times are on the leader's monotonic clock. */
export class Spreader {
  /** By volume, its last choice. Volumes that choose side by side cannot see that in each other's records yet. */
  readonly #choices = new Map<string, { readonly since: number; readonly nodes: readonly string[] }>();
  /** By a primary or a volume, and then a node. */
  readonly #avoided = new Map<string, { readonly untilMs: number; readonly forMs: number }>();
  #turn: Turn | undefined;
  #disturbedAtMs = Number.NEGATIVE_INFINITY;

  /** Adds what the other volumes mean for the choice of this one. The `neighbours` are all volumes of its primary. */
  begin(
    record: VolumeRecord,
    given: Situation,
    { neighbours, hasCompanions }: { readonly neighbours: readonly VolumeRecord[]; readonly hasCompanions: boolean },
    nowMs: number,
  ): Situation {
    this.#noteTrouble(record, given, nowMs);
    const situation = { ...given, members: this.#withLoads(record, given, neighbours, nowMs) };
    // The volumes of one pod must stay together.
    const leaving = hasCompanions ? undefined : this.#takeTurn(record, situation, nowMs)?.from;
    const heir = hasCompanions || record.standbys.length < 2 ? undefined : heirOf(record, neighbours, situation);
    return this.#noteChoice(record, { ...situation, leaving, heir });
  }

  /** Takes the result of {@link begin} once the candidates have been asked. It gives up a move whose target is of no use. */
  end(record: VolumeRecord, situation: Situation, nowMs: number): Situation {
    const turn = this.#turn;
    if (turn?.id !== record.id) return this.#noteChoice(record, { ...situation, leaving: undefined });
    const chosen = chooseStandbys(record, situation);
    const hasBegun = standbyOn(record, turn.to) !== undefined;
    const isUsable = hasBegun ? !isFailing(situation, turn.to) : isWilling(situation, turn.to);
    if (isUsable && chosen.includes(turn.to) && !chosen.includes(turn.from)) return this.#noteChoice(record, situation);
    this.#turn = undefined;
    // A node that has no room for this volume may have room for another.
    this.#avoid(`${hasBegun ? record.primary : record.id} ${turn.to}`, nowMs);
    return this.#noteChoice(record, { ...situation, leaving: undefined });
  }

  forget(id: string): void {
    this.#choices.delete(id);
  }

  #noteTrouble(record: VolumeRecord, { members, lagging }: Situation, nowMs: number): void {
    const hasNewPrimary = this.#choices.get(record.id)?.since !== record.since;
    if (hasNewPrimary || record.move !== undefined || members.values().some(isDisturbed)) this.#disturbedAtMs = nowMs;
    for (const { name, standing } of members.values())
      if (standing === "lost" || lagging.has(name)) this.#avoid(`${record.primary} ${name}`, nowMs);
  }

  #avoid(key: string, nowMs: number): void {
    for (const [other, { untilMs }] of this.#avoided) if (untilMs + dayMs < nowMs) this.#avoided.delete(other);
    const last = this.#avoided.get(key) ?? { untilMs: nowMs, forMs: firstAvoidanceMs };
    const forMs = last.untilMs < nowMs ? Math.min(2 * last.forMs, dayMs) : last.forMs;
    this.#avoided.set(key, { untilMs: nowMs + forMs, forMs });
  }

  #withLoads(
    { id, primary, standbys }: VolumeRecord,
    { members }: Situation,
    neighbours: readonly VolumeRecord[],
    nowMs: number,
  ): Situation["members"] {
    const standbysOf = (other: VolumeRecord): readonly string[] => {
      const choice = this.#choices.get(other.id);
      return choice?.since === other.since ? choice.nodes : other.standbys.map(({ node }) => node);
    };
    const copies = Map.groupBy(neighbours.filter((other) => other.id !== id).flatMap(standbysOf), (node) => node);
    // Other volumes count on a first choice that is not recorded yet, so it stands.
    const promised = standbys.length === 0 ? (this.#choices.get(id)?.nodes ?? []) : [];
    const loadOf = (node: string): number => (promised.includes(node) ? -1 : (copies.get(node)?.length ?? 0));
    const isAvoided = (node: string): boolean =>
      [primary, id].some((by) => nowMs < (this.#avoided.get(`${by} ${node}`)?.untilMs ?? nowMs));
    return new Map(
      Array.from(members, ([name, member]) => [name, { ...member, load: loadOf(name), isAvoided: isAvoided(name) }]),
    );
  }

  #takeTurn(record: VolumeRecord, situation: Situation, nowMs: number): Turn | undefined {
    const { id, since } = record;
    const last = this.#turn;
    if (last !== undefined && last.id !== id && nowMs - last.seenAtMs < turnMs) return undefined;
    const goesOn = last?.id === id && last.since === since && standbyOn(record, last.from) !== undefined;
    const mayBegin = nowMs - this.#disturbedAtMs >= calmMs;
    const next = mayBegin && !goesOn ? usefulCopyMove(record, situation) : undefined;
    const move = goesOn ? last : next;
    this.#turn = move && { from: move.from, to: move.to, id, since, seenAtMs: nowMs };
    return this.#turn;
  }

  #noteChoice(record: VolumeRecord, situation: Situation): Situation {
    this.#choices.set(record.id, { since: record.since, nodes: chooseStandbys(record, situation) });
    return situation;
  }
}
