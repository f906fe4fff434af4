import { isFabricError } from "@revoada/fabric";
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
import { always, deletionOf, putOf } from "../core/transaction.ts";
import type { Store } from "../store/store.ts";
import type { Call, Method } from "./method.ts";
import { Ranges } from "./ranges.ts";
import { txn } from "./txn.ts";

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

export async function deleteRange(store: Store, request: DeleteRangeRequest, call: Call): Promise<Reply> {
  call.resource = request;
  checkRange(request, call.caller, "write");
  const { revision, results } = await store.txn(
    always({ type: "delete", ...spaceRange(request), previous: request.prevKv }),
    request.rangeEnd.length > 0 ? call.signal : undefined,
  );
  const result = results.find((one) => one.type === "delete");
  call.hasWritten = result?.deleted !== 0;
  return { header: store.header(revision), ...(result && deletionOf(result)) };
}

async function compact(
  store: Store,
  request: { readonly revision: Int64; readonly physical: boolean },
  call: Call,
): Promise<Reply> {
  call.caller.require("write", allKeys);
  const { revision } = await store.status({ consistency: "linearizable" });
  if (numberOf(request.revision) > revision) throw errors.futureRevision;
  await store.compaction.raise(numberOf(request.revision), call.signal);
  if (request.physical) await store.compaction.freed(call.signal);
  return { header: store.header(revision) };
}

export function kvMethods(store: Store): readonly Method[] {
  const ranges = new Ranges(store);
  const range = async (request: RangeRequest, call: Call): Promise<Reply> => {
    call.resource = request;
    checkRange(request, call.caller, "read");
    const { revision, selected } = await ranges.read(request, call);
    return { header: store.header(revision), ...selected };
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
