/** Translates etcd's operations for the key space, and their results back. */
import type { SpaceCompare, SpaceOperation, SpaceOutcome, SpaceResult, SpaceTransaction } from "@revoada/fabric";
import { bigintOf, numberOf } from "./int64.ts";
import { spaceRange } from "./key-range.ts";
import {
  type Comparison,
  keyValueOf,
  type PutRequest,
  type RangeRequest,
  type RequestOp,
  type TxnRequest,
} from "./messages.ts";
import { Pages } from "./pages.ts";
import { type Selected, Selection } from "./selection.ts";
import { StatusError } from "./status.ts";

/** The results of the ranges of a transaction. */
export type Reads = Map<RangeRequest, Selected | StatusError>;

const relations = ["=", ">", "<", "!="] as const;
const targets = ["version", "createRevision", "modRevision", "value", "lease"] as const;

export function always(...then: readonly SpaceOperation[]): SpaceTransaction {
  return { compare: [], then, else: [] };
}

export const noOperation: SpaceOperation = { type: "txn", ...always() };

function conditionOf(comparison: Comparison): SpaceCompare {
  const is = relations[comparison.result];
  const target = targets[comparison.target];
  const range = spaceRange(comparison);
  if (is === undefined || target === undefined)
    throw new StatusError(
      "InvalidArgument",
      `revoada: unknown comparison: result ${comparison.result}, target ${comparison.target}`,
    );
  if (target === "value") return { ...range, is, target, value: comparison.value };
  if (target === "lease") return { ...range, is, target, value: bigintOf(comparison.lease) };
  return { ...range, is, target, value: numberOf(comparison[target]) };
}

export function putOf({ key, value, lease, prevKv, ignoreValue, ignoreLease }: PutRequest): SpaceOperation {
  if (!prevKv && !ignoreValue && !ignoreLease && numberOf(lease) === 0) return { type: "put", key, value };
  return {
    type: "put",
    key,
    value: ignoreValue ? "keep" : value,
    lease: ignoreLease ? "keep" : bigintOf(lease) || undefined,
    previous: prevKv,
  };
}

function operationOf({ requestPut, requestDeleteRange, requestRange }: RequestOp): SpaceOperation {
  if (requestPut) return putOf(requestPut);
  if (requestDeleteRange)
    return { type: "delete", ...spaceRange(requestDeleteRange), previous: requestDeleteRange.prevKv };
  if (!requestRange || numberOf(requestRange.revision) > 0) return noOperation;
  const { readLimit, readsKeysOnly: keysOnly } = new Selection(requestRange);
  return { type: "get", ...spaceRange(requestRange), limit: readLimit < 2 ** 31 ? readLimit : undefined, keysOnly };
}

/** The same conditions and branches, with `translate` applied to all other operations. */
export function transactionOf(
  request: TxnRequest,
  translate: (operation: RequestOp) => SpaceOperation = operationOf,
): SpaceTransaction {
  const step = (operation: RequestOp): SpaceOperation =>
    operation.requestTxn ? { type: "txn", ...transactionOf(operation.requestTxn, translate) } : translate(operation);
  return {
    compare: request.compare.map(conditionOf),
    then: request.success.map(step),
    else: request.failure.map(step),
  };
}

/** A `DeleteRangeResponse` without its header. */
export function deletionOf({ deleted, previous, pages }: Extract<SpaceResult, { type: "delete" }>): object {
  const prevKvs = pages ? new Pages(pages).map(keyValueOf) : previous.map((entry) => keyValueOf(entry));
  return { deleted, prevKvs };
}

/** The ranges that the key space has read, at every depth. */
export function* rangesOf(
  request: TxnRequest,
  { succeeded, results }: Omit<SpaceOutcome, "revision">,
): Generator<readonly [RangeRequest, Extract<SpaceResult, { type: "get" }>]> {
  for (const [index, result] of results.entries()) {
    const { requestRange, requestTxn } = (succeeded ? request.success : request.failure)[index] ?? {};
    if (requestTxn && result.type === "txn") yield* rangesOf(requestTxn, result);
    else if (requestRange && result.type === "get") yield [requestRange, result];
  }
}

export function hasWritten(result: SpaceResult): boolean {
  if (result.type === "txn") return result.results.some(hasWritten);
  return result.type === "put" || (result.type === "delete" && result.deleted > 0);
}

/** The `responses` of a transaction. Throws the error of the first past read that it reached and that failed. */
export function responsesOf(request: TxnRequest, outcome: SpaceOutcome, reads: Reads): readonly object[] {
  // Until its first write, a transaction sees the state before its revision.
  let header = { revision: outcome.revision - Number(outcome.results.some(hasWritten)) };
  const walk = (txn: TxnRequest, { succeeded, results }: Omit<SpaceOutcome, "revision">): object[] =>
    results.map((result, index) => {
      const { requestRange, requestTxn } = (succeeded ? txn.success : txn.failure)[index] ?? {};
      if (requestTxn && result.type === "txn")
        return { responseTxn: { header: {}, succeeded: result.succeeded, responses: walk(requestTxn, result) } };
      if (hasWritten(result)) header = { revision: outcome.revision };
      if (result.type === "put")
        return { responsePut: { header, prevKv: result.previous && keyValueOf(result.previous) } };
      if (result.type === "delete") return { responseDeleteRange: { header, ...deletionOf(result) } };
      const selected = requestRange && reads.get(requestRange);
      if (selected instanceof StatusError) throw selected;
      return { responseRange: { header, ...selected } };
    });
  return walk(request, outcome);
}
