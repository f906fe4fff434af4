import type { NodeId, Random } from "@revoada/fabric";
import { fanOut, observersPerSubject } from "./limits.ts";
import { sample, sampleMembers } from "./roster.ts";
import type { GossipStore } from "./store.ts";
import type { Subject } from "./subject.ts";

const occasionally = 0.2;
/** After twice this many calm rounds, a small cluster compares its state only once in this many. */
const restRounds = 10;

/** True if it is neither dead nor gone. */
export function isLive(subject: Subject): boolean {
  return subject.status === "alive" || subject.status === "suspect";
}

/** The candidates for a round. */
export interface PartnerChoice {
  readonly self: NodeId;
  readonly store: GossipStore;
  readonly dead: ReadonlySet<NodeId>;
  readonly seeds: readonly NodeId[];
  /** True while this node has updates to spread. */
  readonly hasNews: boolean;
  /** Rounds since this node last had updates, or found that a partner's state differs. */
  readonly calmRounds: number;
}

/**
 * Chooses a few live members, occasionally a dead one to detect healed partitions, and occasionally a seed to merge
 * islands. An isolated node tries both in every round.
 */
export function choosePartners(choice: PartnerChoice, random: Random): readonly NodeId[] {
  const { self, store, dead, seeds, hasNews, calmRounds } = choice;
  // In a small cluster updates are pushed to every member, so a round without news only repairs losses.
  const isQuiet = !hasNews && store.subjects.size <= observersPerSubject + 1;
  const live = sampleMembers(store, isQuiet ? 1 : fanOut, random, (subject) => subject.id !== self && isLive(subject));
  const partners = new Set(live.map(({ id }) => id));
  const alone = partners.size === 0;
  const tryDead = random.float() < occasionally || alone;
  const trySeed = random.float() < occasionally || alone;
  if (tryDead) for (const id of sample([...dead], 1, random)) partners.add(id);
  if (trySeed) for (const id of sample(seeds, alone ? fanOut : 1, random)) partners.add(id);
  const isResting = isQuiet && calmRounds > 2 * restRounds && calmRounds % restRounds !== 0;
  return [...partners].filter((id) => !isResting || store.subjects.get(id)?.status !== "alive");
}
