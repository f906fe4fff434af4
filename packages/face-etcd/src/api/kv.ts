import { isFabricError, keySpaceLimits } from "@revoada/fabric";
import { checkPut, checkRange } from "../core/checks.ts";
import { bigintOf, type Int64, numberOf } from "../core/int64.ts";
import { allKeys, oneKey, spaceRange } from "../core/key-range.ts";
import {
  type DeleteRangeRequest,
  keyValueOf,
  type PutRequest,
  type RangeRequest,
  type Reply,
} from "../core/messages.ts";
import { errors } from "../core/status.ts";
import { always, putOf } from "../core/transaction.ts";
import type { Store } from "../store/store.ts";
import type { Call, Method } from "./method.ts";
import { Ranges } from "./ranges.ts";
import { txn } from "./txn.ts";

/** A step holds up every replica, so a deletion that cannot be atomic goes on in short ones. */
const deletionStep = 4_096;

async function put(store: Store, request: PutRequest, call: Call): Promise<Reply> {
  call.resource = oneKey(request.key);
  checkPut(request, call.caller);
  if (numberOf(request.lease) !== 0) await store.leaseRights.requireUse(call.caller, bigintOf(request.lease));
  try {
    const { revision, results } = await store.txn(always(putOf(request)));
    const previous = results[0]?.type === "put" ? results[0].previous : undefined;
    return { header: store.header(revision), prevKv: previous && keyValueOf(previous) };
  } catch (error) {
    // Outside a transaction, etcd reports a missing lease before a missing key.
    const lease = bigintOf(request.lease);
    if (isFabricError(error, "CATALOG_KEY_NOT_FOUND") && lease !== 0n) await store.space.timeToLive(lease);
    throw error;
  }
}

/** A range that is too large for one transaction is deleted in steps, so that a full store can be emptied. */
export async function deleteRange(store: Store, request: DeleteRangeRequest, call: Call): Promise<Reply> {
  call.resource = request;
  checkRange(request, call.caller, "write");
  const { prevKv: previous } = request;
  let [limit, deleted]: [number, number] = [keySpaceLimits.changes, 0];
  for (;;) {
    try {
      const step = { type: "delete", ...spaceRange(request), ...(previous ? { previous } : { limit }) } as const;
      const { revision, results } = await store.txn(always(step));
      const result = results.find((one) => one.type === "delete");
      deleted += result?.deleted ?? 0;
      if (previous || result?.deleted !== limit)
        return { header: store.header(revision), deleted, prevKvs: result?.previous.map((entry) => keyValueOf(entry)) };
      call.signal.throwIfAborted();
      limit = Math.min(limit, deletionStep);
    } catch (error) {
      if (isFabricError(error, "CATALOG_TOO_LARGE") && !previous && limit > 1) limit = Math.ceil(limit / 8);
      // Any other error would say that nothing has changed.
      else throw deleted > 0 ? errors.timeout : error;
    }
  }
}

async function compact(store: Store, request: { readonly revision: Int64 }, call: Call): Promise<Reply> {
  call.caller.require("write", allKeys);
  const { revision } = await store.status({ consistency: "linearizable" });
  if (numberOf(request.revision) > revision) throw errors.futureRevision;
  await store.compaction.raise(numberOf(request.revision), call.signal);
  return { header: store.header(revision) };
}

export function kvMethods(store: Store): readonly Method[] {
  const ranges = new Ranges(store);
  const range = (request: RangeRequest, call: Call): Promise<Reply> => {
    call.resource = request;
    checkRange(request, call.caller, "read");
    return ranges.reply(request, call);
  };
  return [
    { name: "etcdserverpb.KV/Range", paths: ["kv/range"], types: ["Range", "RangeReply"], unary: range },
    {
      name: "etcdserverpb.KV/Put",
      paths: ["kv/put"],
      types: ["Put", "PutReply"],
      unary: (request, call) => put(store, request, call),
    },
    {
      name: "etcdserverpb.KV/DeleteRange",
      paths: ["kv/deleterange"],
      types: ["DeleteRange", "DeleteRangeReply"],
      unary: (request, call) => deleteRange(store, request, call),
    },
    {
      name: "etcdserverpb.KV/Txn",
      paths: ["kv/txn"],
      types: ["Txn", "TxnReply"],
      unary: (request, call) => txn(store, ranges, request, call),
    },
    {
      name: "etcdserverpb.KV/Compact",
      paths: ["kv/compaction"],
      types: ["Compact", "Done"],
      unary: (request, call) => compact(store, request, call),
    },
  ];
}
