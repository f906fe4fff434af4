/** The Lock and Election services. */
import { checkRange } from "../core/checks.ts";
import { bigintOf, type Int64, int64, numberOf } from "../core/int64.ts";
import { noBytes, oneKey } from "../core/key-range.ts";
import { keyValueOf, type Reply } from "../core/messages.ts";
import { errors, StatusError, statusOf } from "../core/status.ts";
import type { Store } from "../store/store.ts";
import { deleteRange } from "./kv.ts";
import { newLeaseId } from "./lease.ts";
import type { Call, Method, StreamCall } from "./method.ts";
import { type Place, Queue, whileAt } from "./queue.ts";

/** The lease that etcd grants to a request without one. */
const sessionTtlMs = 60_000;

interface Candidate {
  readonly name: Uint8Array;
  readonly lease: Int64;
  readonly value: Uint8Array;
}

interface Proclamation {
  readonly leader: { readonly key: Uint8Array; readonly rev: Int64; readonly lease: Int64 } | null;
  readonly value: Uint8Array;
}

async function sessionOf(store: Store, lease: Int64, { caller }: Call): Promise<bigint> {
  await store.leaseRights.requireUse(caller, bigintOf(lease));
  if (numberOf(lease) !== 0) return bigintOf(lease);
  const id = newLeaseId(store);
  await store.space.grant({ id, ttlMs: sessionTtlMs });
  return id;
}

async function lock(store: Store, { name, lease }: Candidate, call: Call): Promise<Reply> {
  const queue = new Queue(store, name, call, "write");
  const { key, revision } = await queue.acquire(await sessionOf(store, lease, call), noBytes);
  return { header: store.header(revision), key };
}

function unlock(store: Store, { key }: { readonly key: Uint8Array }, call: Call): Promise<Reply> {
  return deleteRange(store, { ...oneKey(key), prevKv: false }, call);
}

async function campaign(store: Store, { name, lease, value }: Candidate, call: Call): Promise<Reply> {
  const queue = new Queue(store, name, call, "write");
  const session = await sessionOf(store, lease, call);
  const { key, createRevision, joinedRevision } = await queue.acquire(session, value);
  return { header: store.header(joinedRevision), leader: { name, key, rev: createRevision, lease: int64(session) } };
}

function placeOf({ leader }: Proclamation, call: Call): Place & { readonly lease: Int64 } {
  if (leader === null) throw new StatusError("Unknown", '"leader" field must be provided');
  call.resource = oneKey(leader.key);
  checkRange(call.resource, call.caller, "write");
  return { key: leader.key, createRevision: numberOf(leader.rev), lease: leader.lease };
}

async function proclaim(store: Store, request: Proclamation, call: Call): Promise<Reply> {
  const place = placeOf(request, call);
  const lease = await sessionOf(store, place.lease, call);
  const { succeeded, revision } = await store.txn(
    whileAt(place, { type: "put", key: place.key, value: request.value, lease }),
  );
  if (!succeeded) throw new StatusError("Unknown", "election: not leader");
  return { header: store.header(revision) };
}

async function resign(store: Store, request: Proclamation, call: Call): Promise<Reply> {
  const place = placeOf(request, call);
  const { revision } = await store.txn(whileAt(place, { type: "delete", key: place.key }));
  return { header: store.header(revision) };
}

async function currentLeader(store: Store, { name }: Candidate, call: Call): Promise<Reply> {
  const { entry, revision } = await new Queue(store, name, call, "read").head();
  if (entry === undefined) throw new StatusError("Unknown", "election: no leader");
  return { header: store.header(revision), kv: keyValueOf(entry) };
}

async function observe(store: Store, call: StreamCall<Candidate>): Promise<void> {
  const queue = new Queue(store, (await call.receive())?.name ?? noBytes, call, "read");
  call.audit(undefined);
  await queue.observe((entry, revision) => call.send({ header: store.header(revision), kv: keyValueOf(entry) }));
}

/** etcd runs these services on its own client library, which drops the codes of these errors. */
function withoutCode(error: unknown): never {
  const status = statusOf(error);
  throw status === errors.leaseNotFound || status === errors.emptyKey
    ? new StatusError("Unknown", status.message)
    : error;
}

export function concurrencyMethods(store: Store): readonly Method[] {
  const method = (
    name: string,
    types: Method["types"],
    run: (store: Store, request: never, call: Call) => Promise<Reply>,
  ): Method => ({
    name,
    paths: [name.replace(/.*\./, "").toLowerCase()],
    types,
    unary: (request, call) => run(store, request, call).catch(withoutCode),
  });
  return [
    method("v3lockpb.Lock/Lock", ["Candidate", "LockReply"], lock),
    method("v3lockpb.Lock/Unlock", ["Unlock", "Done"], unlock),
    method("v3electionpb.Election/Campaign", ["Candidate", "CampaignReply"], campaign),
    method("v3electionpb.Election/Proclaim", ["Proclaim", "Done"], proclaim),
    method("v3electionpb.Election/Resign", ["Proclaim", "Done"], resign),
    method("v3electionpb.Election/Leader", ["Candidate", "LeaderReply"], currentLeader),
    {
      name: "v3electionpb.Election/Observe",
      paths: ["election/observe"],
      types: ["Candidate", "LeaderReply"],
      stream: (call) => observe(store, call),
    },
  ];
}
