import { isFabricError, type SpaceOperation, type SpaceOutcome } from "@revoada/fabric";
import { checkTxn, operationsOf } from "../core/checks.ts";
import { bigintOf, numberOf } from "../core/int64.ts";
import { noBytes, oneKey } from "../core/key-range.ts";
import type { KeyRange, Reply, RequestOp, TxnRequest } from "../core/messages.ts";
import { errors, StatusError, statusOf } from "../core/status.ts";
import {
  always,
  hasWritten,
  noOperation,
  rangesOf,
  type Reads,
  responsesOf,
  transactionOf,
} from "../core/transaction.ts";
import type { Store } from "../store/store.ts";
import type { Call } from "./method.ts";
import type { Ranges } from "./ranges.ts";

const anyPut = { type: "put", key: Uint8Array.of(0), value: noBytes } as const;
/** Fails the whole transaction if it runs, because it puts a key twice. */
const abort: SpaceOperation = { type: "txn", ...always(anyPut, anyPut) };

/** The first key that a transaction may write, or else the first that it reads. */
function resourceOf(request: TxnRequest, operations: readonly RequestOp[]): KeyRange | undefined {
  const write = operations.find((one) => one.requestPut ?? one.requestDeleteRange);
  if (write?.requestPut) return oneKey(write.requestPut.key);
  return write?.requestDeleteRange ?? operations.find((one) => one.requestRange)?.requestRange ?? request.compare[0];
}

/** Reads the ranges that name a revision. The past does not change, so that can be done beforehand. */
async function readPast(store: Store, ranges: Ranges, operations: readonly RequestOp[], call: Call): Promise<Reads> {
  const past: Reads = new Map();
  for (const { requestRange } of operations) {
    if (!requestRange) continue;
    const revision = numberOf(requestRange.revision);
    // A negative revision means the newest. Only in a transaction, etcd first compares it with the compacted one.
    if (revision < 0 && revision < (await store.compaction.revision())) past.set(requestRange, errors.compacted);
    if (revision <= 0) continue;
    try {
      call.signal.throwIfAborted();
      const { selected, firstPageBytes } = await ranges.read(requestRange, call);
      past.set(requestRange, selected);
      ranges.reserve(call)(firstPageBytes);
    } catch (error) {
      const status = statusOf(error);
      if (status.status !== "OutOfRange") throw error;
      past.set(requestRange, status);
    }
  }
  return past;
}

/** A revision that cannot be read fails a transaction only if its branch runs, and then nothing may be written. */
async function runGuarded(store: Store, request: TxnRequest, past: Reads, failure: StatusError): Promise<SpaceOutcome> {
  const guard = transactionOf(request, ({ requestRange }) =>
    requestRange && past.get(requestRange) instanceof StatusError ? abort : noOperation,
  );
  try {
    const outcome = await store.txn(always({ type: "txn", ...transactionOf(request) }, { type: "txn", ...guard }));
    return { ...outcome, ...outcome.results[0] };
  } catch (error) {
    if (!isFabricError(error, "CATALOG_INVALID_TRANSACTION")) throw error;
    // The conditions alone tell which read it was, unless the keys have changed since.
    responsesOf(request, await store.txn(transactionOf(request, () => noOperation)), past);
    throw failure;
  }
}

async function run(store: Store, request: TxnRequest, past: Reads, call: Call): Promise<SpaceOutcome> {
  const failure = [...past.values()].find((read) => read instanceof StatusError);
  const steps = request.success.concat(request.failure);
  const hasRanges =
    request.compare.some(({ rangeEnd }) => rangeEnd.length > 0) ||
    steps.some((one) => one.requestTxn ?? one.requestDeleteRange?.rangeEnd.length);
  // Conditions alone stay linearizable, although etcd would not ask the leader: clients check with them that they hold a lock.
  const isSerializable = steps.length > 0 && steps.every((one) => one.requestRange?.serializable);
  try {
    if (failure) return await runGuarded(store, request, past, failure);
    if (isSerializable) return await store.serializableTxn(transactionOf(request));
    return await store.txn(transactionOf(request), hasRanges ? call.signal : undefined);
  } catch (error) {
    throw isFabricError(error, "CATALOG_INVALID_TRANSACTION") ? errors.duplicateKey : error;
  }
}

export async function txn(store: Store, ranges: Ranges, request: TxnRequest, call: Call): Promise<Reply> {
  const operations = operationsOf(request);
  call.resource = resourceOf(request, operations);
  checkTxn(request, call.caller);
  for (const lease of new Set(operations.map(({ requestPut }) => bigintOf(requestPut?.lease ?? 0))))
    await store.leaseRights.requireUse(call.caller, lease);
  const reads = await readPast(store, ranges, operations, call);
  const outcome = await run(store, request, reads, call);
  call.hasWritten = outcome.results.some(hasWritten);
  for (const [range, result] of rangesOf(request, outcome)) reads.set(range, await ranges.select(range, result, call));
  return {
    header: store.header(outcome.revision),
    succeeded: outcome.succeeded,
    responses: responsesOf(request, outcome, reads),
  };
}
