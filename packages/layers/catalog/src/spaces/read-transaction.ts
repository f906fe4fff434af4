import { InvalidValueError } from "@revoada/fabric";
import { checkSpaceTransaction, encodeSpaceAnswer, planTransaction, type SpaceRequest } from "@revoada/fabric/internal";
import { Postponed } from "../core/space-trees/cost.ts";
import { Planner } from "../core/space-trees/planner.ts";
import { rangeConditions, tallySteps } from "../core/space-trees/tallies.ts";
import type { TreeSpace } from "../core/space-trees/tree-space.ts";
import type { StoredSpace } from "../migrations/first-key-space/stored-space.ts";
import type { ReadQueue } from "./read-queue.ts";
import type { ReplicaSpace } from "./replica-space.ts";

type Request = Extract<SpaceRequest, { type: "txn" | "read" }>;

function answer(stored: StoredSpace, trees: TreeSpace | undefined, request: Request): Uint8Array {
  return encodeSpaceAnswer(
    "steps",
    trees === undefined ? planTransaction(stored, request) : new Planner(trees).transact(request),
  );
}

/** Answers a transaction in which no branch writes, without a log entry. */
export async function readTransaction(
  space: ReplicaSpace,
  reads: ReadQueue,
  request: Request,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const { transaction } = request;
  if (checkSpaceTransaction(transaction))
    throw new InvalidValueError("transaction", transaction, "one that only reads");
  try {
    return await reads.run(() => answer(space.stored(), space.trees(), request), signal);
  } catch (error) {
    if (!(error instanceof Postponed)) throw error;
  }
  return space.inTurns(function* (stored, trees) {
    const tallies = trees && (yield* tallySteps(trees, rangeConditions(transaction)));
    return answer(stored, trees, { ...request, tallies });
  }, signal);
}
