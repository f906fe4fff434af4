import {
  type ApprovalAttestor,
  type ApprovalStatement,
  type ChainHead,
  type ClusterId,
  isFabricError,
  parseClusterId,
  type Transition,
} from "@revoada/fabric";
import type { DroppedShift, WaitingShift } from "@revoada/formation/internal";
import { NodeFailedError } from "@revoada/host/internal/client";
import type { NodeClient } from "../client.ts";
import {
  requireInForce,
  reviewRequest,
  shiftId,
  signRequest,
  type OperatorAnswer,
  type OperatorRequest,
  type ReviewedRequest,
} from "./request.ts";

/** The result of submitting one signature. */
export interface SignedOutcome {
  readonly what: string;
  readonly committed: boolean;
  /** The formation's generation after a shift; absent for heads, and where it was refused. */
  readonly generation?: number;
  readonly why?: string;
}

/** Retries for when the chain advances during a review. */
const maxLooks = 5;

/** Fetches and reviews a signing request. Rejects with `CLUSTER_NO_OPERATORS`. */
export async function fetchRequest(
  node: NodeClient,
  expected?: ClusterId,
): Promise<{
  readonly request: OperatorRequest;
  readonly reviewed: ReviewedRequest;
  readonly dropped: readonly DroppedShift[];
}> {
  for (let look = 1; ; look += 1) {
    const { cluster, waiting, dropped } = await node.pending();
    const request = { cluster: parseClusterId(cluster, "cluster"), chain: await node.chainExport(), waiting };
    const reviewed = reviewRequest(request, expected);
    // A new seal moved the head; fetch again.
    if (reviewed.waiting.length === waiting.length || look >= maxLooks) return { request, reviewed, dropped };
  }
}

/** Submits signatures. Stale ones are reported in the result. */
export async function submitAnswer(node: NodeClient, answer: OperatorAnswer): Promise<readonly SignedOutcome[]> {
  const outcomes: SignedOutcome[] = [];
  const { cosignature, approvals } = answer;
  if (cosignature !== undefined) outcomes.push(await outcomeOf("the sealed head", () => node.cosign(cosignature)));
  for (const { statement, approval } of approvals)
    outcomes.push(await outcomeOf(statement.reason, () => node.approve(statement, approval)));
  return outcomes;
}

/** Signs and submits the reviewed `shifts`, one at a time, because each approval is valid for one head. */
export async function signOff(
  node: NodeClient,
  attestor: ApprovalAttestor,
  reviewed: ReviewedRequest,
  shifts: readonly WaitingShift[],
): Promise<readonly SignedOutcome[]> {
  const outcomes = [...(await submitAnswer(node, signRequest(reviewed, attestor, [])))];
  for (const { statement } of shifts)
    outcomes.push(await outcomeOf(statement.reason, () => approveWaiting(node, attestor, reviewed.cluster, statement)));
  return outcomes;
}

/** Approves a pending change at the current head. Resolves with the new generation. */
async function approveWaiting(
  node: NodeClient,
  attestor: ApprovalAttestor,
  cluster: ClusterId,
  statement: ApprovalStatement,
): Promise<number> {
  const id = shiftId(statement);
  return approveAnew(node, attestor, cluster, async () => {
    const { sealed, waiting } = (await fetchRequest(node, cluster)).reviewed;
    // The leader's choice among equal nodes varies with time. What was reviewed stays valid until the chain advances, as it does offline.
    if (statement.head.hash === (sealed?.hash ?? cluster)) return statement;
    const now = waiting.find((line) => shiftId(line.statement) === id && line.statement.reason === statement.reason);
    if (now === undefined)
      throw new NodeFailedError("CHAIN_OTHER_APPROVAL", "it is no longer pending: another shift came first");
    return now.statement;
  });
}

/** The most approvals one order can need: moving a vote comes first and may be repeated. */
const maxSignatures = 8;

/**
 * Submits an order and approves the pending changes that match `isPart`. Resolves with the order's result or, with
 * `once`, the generation after the first approval. Rejects with `OPERATOR_KEY_UNKNOWN` before submitting if the key is
 * not active.
 */
export async function orderSigned<T>(
  node: NodeClient,
  attestor: ApprovalAttestor,
  order: () => Promise<T>,
  isPart: (statement: ApprovalStatement) => boolean,
  once?: (generation: number) => T,
): Promise<T> {
  const { cluster } = await reviewedFor(node, attestor);
  for (let signature = 0; ; signature += 1) {
    try {
      return await order();
    } catch (error) {
      if (!isFabricError(error, "CLUSTER_AWAITS_OPERATOR") || signature >= maxSignatures) throw error;
      const { waiting } = (await fetchRequest(node, cluster)).reviewed;
      const line = waiting.find(({ kind, statement }) => kind === "order" && isPart(statement));
      if (line === undefined) throw error;
      const generation = await approveWaiting(node, attestor, cluster, line.statement);
      if (once !== undefined) return once(generation);
    }
  }
}

async function reviewedFor(node: NodeClient, attestor: ApprovalAttestor): Promise<ReviewedRequest> {
  const { reviewed } = await fetchRequest(node);
  requireInForce(reviewed, attestor.identity.id);
  return reviewed;
}

/**
 * Verifies the chain and approves transitions at its sealed head. Resolves with the new generation and the number of
 * earlier unsigned blocks that the approval covers.
 */
export async function approveTransitions(
  node: NodeClient,
  attestor: ApprovalAttestor,
  transitions: readonly Transition[],
  reason: string,
): Promise<{ readonly cluster: ClusterId; readonly generation: number; readonly vouchedFor: number }> {
  const { cluster, unsigned } = await reviewedFor(node, attestor);
  const generation = await approveAnew(node, attestor, cluster, async () => {
    const { sealed } = (await fetchRequest(node, cluster)).reviewed;
    const head = sealed ?? { height: 0, hash: cluster as string as ChainHead["hash"] };
    return { clusterId: cluster, head, transitions, reason };
  });
  return { cluster, generation, vouchedFor: unsigned.length };
}

/** Signs again if the chain advanced. */
async function approveAnew(
  node: NodeClient,
  attestor: ApprovalAttestor,
  cluster: ClusterId,
  statementNow: () => Promise<ApprovalStatement>,
): Promise<number> {
  for (let look = 1; ; look += 1) {
    const statement = await statementNow();
    if (statement.clusterId !== cluster) throw new NodeFailedError("CHAIN_OTHER_APPROVAL", "it is of another cluster");
    try {
      return await node.approve(statement, attestor.signApproval(statement));
    } catch (error) {
      if (!isFabricError(error, "CHAIN_OTHER_APPROVAL", "TOPOLOGY_COMMAND_REFUSED") || look >= maxLooks) throw error;
    }
  }
}

async function outcomeOf(what: string, work: () => Promise<number | undefined>): Promise<SignedOutcome> {
  try {
    const generation = await work();
    return { what, committed: true, ...(generation === undefined ? {} : { generation }) };
  } catch (error) {
    if (!isFabricError(error)) throw error;
    return { what, committed: false, why: `${error.code}: ${error.message}` };
  }
}
