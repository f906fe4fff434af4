/** What etcd refuses before it looks at the store, in the same order, and the caller's rights. */
import type { Caller } from "./caller.ts";
import { numberOf } from "./int64.ts";
import { contains, isOpenEnded, oneKey } from "./key-range.ts";
import { maxOperations, maxValueBytes } from "./limits.ts";
import type { KeyRange, PutRequest, RequestOp, TxnRequest } from "./messages.ts";
import { errors, StatusError } from "./status.ts";

/** Bounds the search for duplicates, which compares every put with every deletion. */
const maxNestedOperations = 4_096;

export function checkRange(range: KeyRange, caller: Caller, verb: "read" | "write"): void {
  if (range.key.length === 0) throw errors.emptyKey;
  caller.require(verb, range);
}

export function checkPut({ key, value, lease, ignoreValue, ignoreLease }: PutRequest, caller: Caller): void {
  checkRange(oneKey(key), caller, "write");
  if (ignoreValue && value.length > 0) throw errors.valueProvided;
  if (ignoreLease && numberOf(lease) !== 0) throw errors.leaseProvided;
  if (value.length > maxValueBytes) throw errors.tooLarge;
}

/** The operations of both branches, at every depth. */
export function operationsOf({ success, failure }: TxnRequest, found: RequestOp[] = []): readonly RequestOp[] {
  for (const operation of success.concat(failure)) {
    found.push(operation);
    if (operation.requestTxn) operationsOf(operation.requestTxn, found);
  }
  return found;
}

export function checkTxn(request: TxnRequest, caller: Caller): void {
  checkLevel(request, caller, maxOperations);
  const operations = operationsOf(request);
  if (operations.length > maxNestedOperations) throw errors.tooManyOperations;
  for (const branch of [request.success, request.failure])
    if (branch.length > 1 || branch[0]?.requestTxn) writesOf(branch);
  if (operations.reduce((sum, { requestPut }) => sum + (requestPut?.value.length ?? 0), 0) > maxValueBytes)
    throw errors.tooLarge;
}

function checkLevel({ compare, success, failure }: TxnRequest, caller: Caller, allowed: number): void {
  const width = Math.max(compare.length, success.length, failure.length);
  if (width > allowed) throw errors.tooManyOperations;
  for (const comparison of compare) checkRange(comparison, caller, "read");
  for (const { requestRange, requestPut, requestDeleteRange, requestTxn } of [...success, ...failure]) {
    if ([requestRange, requestPut, requestDeleteRange, requestTxn].filter(Boolean).length > 1)
      throw new StatusError("InvalidArgument", "revoada: an operation of a transaction holds more than one request");
    if (requestRange) checkRange(requestRange, caller, "read");
    else if (requestPut) checkPut(requestPut, caller);
    else if (requestDeleteRange) checkRange(requestDeleteRange, caller, "write");
    else if (requestTxn) checkLevel(requestTxn, caller, allowed - width);
    else throw errors.keyNotFound;
  }
}

/** What a branch may write. Throws if it may put a key twice, or put and delete it. Like etcd, it does not look at open-ended deletions. */
function writesOf(branch: readonly RequestOp[]): { puts: Map<string, Uint8Array>; deletions: KeyRange[] } {
  const puts = new Map<string, Uint8Array>();
  const deletions: KeyRange[] = branch
    .flatMap((one) => one.requestDeleteRange ?? [])
    .filter((range) => !isOpenEnded(range));
  const put = (key: Uint8Array, name: string): void => {
    if (puts.has(name) || deletions.some((range) => contains(range, key))) throw errors.duplicateKey;
    puts.set(name, key);
  };
  for (const { requestTxn } of branch) {
    if (!requestTxn) continue;
    const one = writesOf(requestTxn.success);
    const other = writesOf(requestTxn.failure);
    // Only one of the two runs, so both may put the same key.
    new Map([...one.puts, ...other.puts]).forEach(put);
    deletions.push(...one.deletions, ...other.deletions);
  }
  for (const { requestPut } of branch) if (requestPut) put(requestPut.key, requestPut.key.toHex());
  return { puts, deletions };
}
