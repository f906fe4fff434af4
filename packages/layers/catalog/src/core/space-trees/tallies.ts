/*
 * A condition on a long range takes too long to be checked while the log is applied. So its proposer counts the keys that fail it at some revision,
 * and replicas correct the count by the events since. Unlike a retry after a conflict, this does not starve on a busy range.
 */
import type { SpaceCompare, SpaceEntry, SpaceTransaction } from "@revoada/fabric";
import { isInSpaceRange, meetsCondition, type SpaceTallies } from "@revoada/fabric/internal";
import { costOf } from "./cost.ts";
import { Turns, visitsAt } from "./read-range.ts";
import type { TreeSpace } from "./tree-space.ts";

/** In all branches, in the order of their tallies. */
export function rangeConditions({ compare, then, else: otherwise }: SpaceTransaction): SpaceCompare[] {
  const nested = [...then, ...otherwise].flatMap((step) => (step.type === "txn" ? rangeConditions(step) : []));
  return [...compare.filter(({ end }) => end !== undefined), ...nested];
}

function add(
  tally: { keys: number; failing: number },
  condition: SpaceCompare,
  entry: SpaceEntry | undefined,
  sign: 1 | -1,
): void {
  if (entry === undefined) return;
  tally.keys += sign;
  if (!meetsCondition(entry, condition)) tally.failing += sign;
}

export function* tallySteps(
  space: TreeSpace,
  conditions: readonly SpaceCompare[],
): Generator<void, SpaceTallies, undefined> {
  const counts = [];
  const turns = new Turns();
  for (const condition of conditions) {
    const tally = { keys: 0, failing: 0 };
    for (const { key, head } of visitsAt(space, condition, space.revision)) {
      const entry = head && space.entry(key, head, condition.target === "value");
      add(tally, condition, entry, 1);
      if (turns.isOverAfter(costOf(key, entry?.value.length))) yield;
    }
    counts.push(tally);
  }
  return { revision: space.revision, counts };
}

/** Brings tallies to the newest revision. Undefined if events are missing. */
export function* updateSteps(
  space: TreeSpace,
  conditions: readonly SpaceCompare[],
  tallies: SpaceTallies,
): Generator<void, SpaceTallies | undefined, undefined> {
  const { revision } = tallies;
  if (revision < space.counters.base || revision > space.revision || tallies.counts.length !== conditions.length)
    return undefined;
  if (space.deletions.some((deletion) => deletion.revision > revision)) return undefined;
  const counts = tallies.counts.map((tally) => ({ ...tally }));
  const turns = new Turns();
  for (const event of space.eventsAfter(revision)) {
    const { key, entry } = event;
    let cost = costOf(key, entry?.value.length) + (conditions.length >> 4);
    for (const [at, tally] of counts.entries()) {
      const condition = conditions[at] as SpaceCompare;
      if (!isInSpaceRange(key, condition)) continue;
      const replaced = space.replacedBy(event);
      const previous = replaced && space.entry(key, replaced, condition.target === "value");
      add(tally, condition, entry, 1);
      add(tally, condition, previous, -1);
      cost += costOf(key, previous?.value.length);
    }
    if (turns.isOverAfter(cost)) yield;
  }
  return { revision: space.revision, counts };
}

/** How many turns of a reader a replica spends on tallies at once. */
const maxTurns = 8;

/** Whether each condition on a range holds now. Undefined if the tallies are too old. */
export function verdictsOf(
  space: TreeSpace,
  transaction: SpaceTransaction,
  tallies: SpaceTallies,
): ReadonlyMap<SpaceCompare, boolean> | undefined {
  const conditions = rangeConditions(transaction);
  const steps = updateSteps(space, conditions, tallies);
  let step = steps.next();
  for (let turn = 1; step.done !== true; turn++) step = turn < maxTurns ? steps.next() : steps.return(undefined);
  if (step.value === undefined) return undefined;
  return new Map(
    step.value.counts.map(({ keys, failing }, at) => {
      const condition = conditions[at] as SpaceCompare;
      return [condition, keys === 0 ? meetsCondition(undefined, condition) : failing === 0];
    }),
  );
}
