import { InvalidValueError } from "@revoada/fabric";
import { isRecord, refuseAsync, refusePromise, refuseUnknownToLayer, requireBooleans } from "@revoada/utils";
import type { RaftCodec, RaftOptions } from "./options.ts";

const optionNames: readonly (keyof RaftOptions<never, never>)[] = [
  "id",
  "transport",
  "clock",
  "random",
  "disk",
  "codec",
  "electionTimeoutMs",
  "campaignDelayMs",
  "stallToleranceMs",
  "snapshotDirectory",
  "runFile",
  "leaseReads",
  "leaseMarginMs",
  "snapshotIntervalEntries",
  "bootstrap",
  "logStore",
  "groupId",
  "uniqueGroupId",
  "forward",
  "coalesceProposals",
  "mayLead",
  "mayPropose",
  "hintLeader",
  "sessions",
  "logger",
  "metrics",
  "limits",
];

/** Refuses what plain JavaScript can pass and a replica would misread, and makes the callbacks throw if they return a promise. Throws `FABRIC_INVALID_VALUE`. */
export function checkedOptions<Command, Result>(options: RaftOptions<Command, Result>): RaftOptions<Command, Result> {
  refuseUnknownToLayer("raft", options, optionNames);
  requireBooleans("raft", options, ["leaseReads", "uniqueGroupId", "forward", "coalesceProposals"]);
  refuseAsync("raft", options, ["bootstrap", "logStore", "mayLead", "mayPropose", "hintLeader"]);
  const { groupId, sessions, bootstrap, mayLead, mayPropose, hintLeader } = options;
  if (groupId !== undefined && !(groupId instanceof Uint8Array))
    throw new InvalidValueError("groupId", groupId, "bytes");
  // `false` would turn them on.
  if (sessions !== undefined && !isRecord(sessions)) throw new InvalidValueError("sessions", sessions, "limits, or {}");
  return {
    ...options,
    codec: checkedCodec(options.codec),
    ...(typeof bootstrap === "function" && { bootstrap: (self) => refusePromise("raft.bootstrap", bootstrap(self)) }),
    ...(mayLead && { mayLead: (peer) => refusePromise("raft.mayLead", mayLead(peer)) }),
    ...(mayPropose && { mayPropose: (peer, command) => refusePromise("raft.mayPropose", mayPropose(peer, command)) }),
    ...(hintLeader && { hintLeader: () => refusePromise("raft.hintLeader", hintLeader()) }),
  };
}

function checkedCodec<Command, Result>(codec: RaftCodec<Command, Result>): RaftCodec<Command, Result> {
  refuseAsync("codec", codec, ["encodeCommand", "decodeCommand", "encodeResult", "decodeResult"]);
  return {
    encodeCommand: (command) => refusePromise("codec.encodeCommand", codec.encodeCommand(command)),
    decodeCommand: (bytes) => refusePromise("codec.decodeCommand", codec.decodeCommand(bytes)),
    encodeResult: (result) => refusePromise("codec.encodeResult", codec.encodeResult(result)),
    decodeResult: (bytes) => refusePromise("codec.decodeResult", codec.decodeResult(bytes)),
  };
}
