import { isFabricError } from "@revoada/fabric";
import { bigintOf, type Int64, int64, numberOf } from "../core/int64.ts";
import { allKeys, oneKey } from "../core/key-range.ts";
import type { Reply } from "../core/messages.ts";
import { errors, statusOf } from "../core/status.ts";
import type { Store } from "../store/store.ts";
import type { Call, Method, StreamCall } from "./method.ts";

/** etcd's bounds, with its default election timeout. */
const minTtlSeconds = 2;
const maxTtlSeconds = 9_000_000_000;
/** A client renews all its leases on one stream, and each renewal is a round trip to a majority. */
const maxRenewalsAtOnce = 256;

interface LeaseRequest {
  readonly ID: Int64;
  readonly keys: boolean;
}

export function newLeaseId({ context }: Store): bigint {
  return bigintOf({ low: context.random.uint32(), high: context.random.uint32() >>> 1 }) || 1n;
}

/** The lease that a call is about. No lease has the id 0. */
function leaseOf(ID: Int64, call: Call): bigint {
  const id = bigintOf(ID);
  call.resource = `lease ${id.toString(16)}`;
  if (id === 0n) throw errors.leaseNotFound;
  return id;
}

async function grant(store: Store, request: { readonly ID: Int64; readonly TTL: Int64 }, call: Call): Promise<Reply> {
  call.caller.require("write");
  const ID = numberOf(request.ID) === 0 ? int64(newLeaseId(store)) : request.ID;
  const TTL = Math.max(numberOf(request.TTL), minTtlSeconds);
  if (TTL > maxTtlSeconds) throw errors.leaseTooLong;
  const { revision } = await store.space.grant({ id: leaseOf(ID, call), ttlMs: TTL * 1_000 });
  return { header: store.header(revision), ID, TTL };
}

async function revoke(store: Store, { ID }: LeaseRequest, call: Call): Promise<Reply> {
  const id = leaseOf(ID, call);
  call.caller.require("write");
  if (!call.caller.may("write", allKeys))
    for (const key of await store.space.leaseKeys(id)) call.caller.require("write", oneKey(key));
  return { header: store.header((await store.space.revoke(id)).revision) };
}

async function timeToLive(store: Store, request: LeaseRequest, call: Call): Promise<Reply> {
  const reply = { header: await store.currentHeader(), ID: request.ID };
  try {
    const id = leaseOf(request.ID, call);
    const { ttlMs, remainingMs } = await store.space.timeToLive(id);
    const keys = request.keys ? await store.space.leaseKeys(id) : [];
    for (const key of keys) call.caller.require("read", oneKey(key));
    return { ...reply, TTL: Math.floor(remainingMs / 1_000), grantedTTL: ttlMs / 1_000, keys };
  } catch (error) {
    if (statusOf(error) !== errors.leaseNotFound) throw error;
    return { ...reply, TTL: -1 };
  }
}

/** The header is read first: the lease was alive at its revision. */
async function renew(store: Store, ID: Int64, { caller }: Call): Promise<Reply> {
  const header = await store.currentHeader();
  const id = bigintOf(ID);
  await store.leaseRights.requireRenewal(caller, id);
  try {
    return { header, ID, TTL: id === 0n ? 0 : (await store.space.keepAlive(id)).ttlMs / 1_000 };
  } catch (error) {
    if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
    return { header, ID, TTL: 0 };
  }
}

/** Renews concurrently, and answers in the order of the requests. */
async function keepAlive(store: Store, call: StreamCall<LeaseRequest>): Promise<void> {
  call.caller.require("write");
  let answered = Promise.resolve();
  for (let count = 1, request = await call.receive(); request !== undefined; count++, request = await call.receive()) {
    answered = Promise.all([renew(store, request.ID, call), answered]).then(
      ([reply]) => call.send(reply),
      (error: unknown) => call.fail(error),
    );
    if (count % maxRenewalsAtOnce === 0) await answered;
  }
  await answered;
}

/** Whoever knows the id of a lease can revoke it while it has no keys. */
async function list(store: Store, { caller }: Call): Promise<Reply> {
  caller.require("read", allKeys);
  const leases = (await store.space.leases()).map((id) => ({ ID: int64(id) }));
  return { header: await store.currentHeader(), leases };
}

export function leaseMethods(store: Store): readonly Method[] {
  return [
    {
      name: "etcdserverpb.Lease/LeaseGrant",
      paths: ["lease/grant"],
      types: ["Grant", "LeaseReply"],
      unary: (request, call) => grant(store, request, call),
    },
    {
      name: "etcdserverpb.Lease/LeaseRevoke",
      paths: ["lease/revoke", "kv/lease/revoke"],
      types: ["Lease", "Done"],
      unary: (request, call) => revoke(store, request, call),
    },
    {
      name: "etcdserverpb.Lease/LeaseKeepAlive",
      paths: ["lease/keepalive"],
      types: ["Lease", "LeaseReply"],
      stream: (call) => keepAlive(store, call),
    },
    {
      name: "etcdserverpb.Lease/LeaseTimeToLive",
      paths: ["lease/timetolive", "kv/lease/timetolive"],
      types: ["Lease", "LeaseReply"],
      unary: (request, call) => timeToLive(store, request, call),
    },
    {
      name: "etcdserverpb.Lease/LeaseLeases",
      paths: ["lease/leases", "kv/lease/leases"],
      types: ["Empty", "LeasesReply"],
      unary: (_request, call) => list(store, call),
    },
  ];
}
