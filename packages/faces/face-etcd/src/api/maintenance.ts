/** The Cluster and Maintenance services. */
import { crc32 } from "node:zlib";
import { keySpaceLimits, type SpaceEntry, type SpaceStatus } from "@revoada/fabric";
import { spaceHistoryLimit } from "@revoada/fabric/internal";
import { bigintOf, type Int64, numberOf } from "../core/int64.ts";
import { allKeys, spaceRange } from "../core/key-range.ts";
import { etcdVersion } from "../core/limits.ts";
import type { Reply } from "../core/messages.ts";
import { errors, StatusError } from "../core/status.ts";
import type { Members } from "../store/members.ts";
import { shortId, stale, type Store } from "../store/store.ts";
import type { Call, Method } from "./method.ts";

const getAlarms = 0;
const activateAlarm = 1;
const anyAlarm = 0;
const noSpaceAlarm = 1;

/** The alarm begins where a large request no longer fits. History beyond its bound does not count, because it is being dropped. */
export function isFull({ quotaBytes }: Store, { bytes, historyBytes = 0, isDiskFull = false }: SpaceStatus): boolean {
  const keptBytes = bytes + Math.min(historyBytes, spaceHistoryLimit(quotaBytes, bytes));
  return isDiskFull || keptBytes > quotaBytes - Math.min(keySpaceLimits.transactionBytes, quotaBytes / 4);
}

async function memberList(store: Store, members: Members, request: { readonly linearizable: boolean }): Promise<Reply> {
  const listed = (await members.list(request.linearizable ? {} : stale)).map(({ node, url }) => ({
    ID: shortId(node.id),
    name: node.name,
    peerURLs: node.addresses.map((address) => `https://${address}`),
    clientURLs: [url],
  }));
  return { header: store.header(0), members: listed };
}

async function memberStatus(store: Store): Promise<Reply> {
  const status = await store.status();
  const header = store.header(status.revision);
  const leader = store.context.nodes.leader();
  // Clients divide by it, and etcd's file is never empty.
  const dbSize = Math.max(status.bytes + (status.historyBytes ?? 0), 1);
  return {
    header,
    version: etcdVersion,
    dbSize,
    dbSizeInUse: dbSize,
    leader: leader && shortId(leader),
    raftTerm: header.raftTerm,
    raftIndex: status.log?.commitIndex,
    raftAppliedIndex: status.log?.appliedIndex,
    errors: [
      ...(leader === undefined ? [errors.noLeader.message] : []),
      ...(isFull(store, status) ? [`memberID:${BigInt.asUintN(64, bigintOf(store.memberId))} alarm:NOSPACE `] : []),
    ],
  };
}

async function alarms(
  store: Store,
  { action, alarm }: { readonly action: number; readonly alarm: number },
): Promise<Reply> {
  if (action === activateAlarm)
    throw new StatusError(
      "Unimplemented",
      "revoada: alarms cannot be raised by hand; to stop writes, lower the setting quota",
    );
  const status = await store.status({ consistency: "linearizable" });
  const isRaised = isFull(store, status) && (alarm === anyAlarm || alarm === noSpaceAlarm);
  if (isRaised && action !== getAlarms)
    throw new StatusError(
      "FailedPrecondition",
      status.isDiskFull === true
        ? "revoada: the alarm ends by itself once the disks have room; see revoada status"
        : "revoada: the alarm ends by itself; delete keys and compact, or raise the setting quota",
    );
  return {
    header: store.header(status.revision),
    alarms: isRaised ? [{ memberID: store.memberId, alarm: noSpaceAlarm }] : [],
  };
}

function hashEntry(hash: number, { key, value, createRevision, modRevision, version, lease }: SpaceEntry): number {
  const numbers = [key.length, value.length, createRevision, modRevision, version, lease].join();
  return crc32(Buffer.concat([Buffer.from(numbers), key, value]), hash);
}

/** A checksum of this replica's keys at one revision, to compare members with each other. */
async function hashKeys(store: Store, request: { readonly revision: Int64 }, { caller, signal }: Call): Promise<Reply> {
  caller.require("read", allKeys);
  const query = {
    ...spaceRange(allKeys),
    revision: Math.max(numberOf(request.revision), 0) || undefined,
    count: false,
  };
  const compactRevision = await store.compaction.revision(stale);
  if ((query.revision ?? Infinity) < compactRevision) throw errors.compacted;
  const first = await store.page(query, stale);
  let hash = first.entries.reduce(hashEntry, 0);
  for await (const entries of store.pagesAfter(first, query, { ...stale, signal }))
    hash = entries.reduce(hashEntry, hash);
  return { header: store.header(first.revision), hash, compactRevision };
}

/** Room is freed in the background, so there is only the wait for that. It takes a log entry, which a reader may not cause. */
async function defragment(store: Store, _request: object, { caller, signal }: Call): Promise<Reply> {
  if (caller.may("write", allKeys)) await store.compaction.freed(signal);
  return { header: await store.currentHeader() };
}

export function maintenanceMethods(store: Store, members: Members): readonly Method[] {
  const method = (
    verb: string,
    types: Method["types"],
    run: (store: Store, request: never, call: Call) => Promise<Reply>,
  ): Method => ({
    name: `etcdserverpb.Maintenance/${verb}`,
    paths: [`maintenance/${verb.toLowerCase()}`],
    types,
    unary: (request, call) => run(store, request, call),
  });
  return [
    {
      name: "etcdserverpb.Cluster/MemberList",
      paths: ["cluster/member/list"],
      types: ["MemberList", "MemberListReply"],
      // As in etcd. Patroni asks before it authenticates.
      access: "probe",
      unary: (request) => memberList(store, members, request),
    },
    method("Status", ["Empty", "StatusReply"], memberStatus),
    method("Alarm", ["Alarm", "AlarmReply"], alarms),
    method("Hash", ["HashKV", "HashReply"], hashKeys),
    method("HashKV", ["HashKV", "HashReply"], hashKeys),
    method("Defragment", ["Empty", "Done"], defragment),
  ];
}
