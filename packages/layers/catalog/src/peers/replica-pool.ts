import type { Messenger, NodeId } from "@revoada/fabric";
import { ReplicaPool } from "@revoada/utils";
import { encodeCanonical } from "../core/cbor.ts";
import { CatalogNoReplicaError, CatalogOutcomeUnknownError, CatalogProtocolError } from "../errors.ts";
import { type CatalogCounters, catalogProtocol, decodeReply } from "./messages.ts";

/** Refusals without effect, after which a write can go to another replica. */
const refusedHereCodes: readonly string[] = ["CATALOG_NO_REPLICA", "RAFT_LAGGING", "RAFT_NO_QUORUM", "RAFT_NOT_LEADER"];

/** The replicas of the catalog. */
export type CatalogPool = ReplicaPool<readonly unknown[]>;

/** `onCounters` is called with the counters of each response. */
export function catalogPool(
  transport: Messenger,
  replicas: () => readonly NodeId[],
  onCounters: (figures: CatalogCounters) => void,
): CatalogPool {
  return new ReplicaPool({
    transport,
    replicas,
    protocol: catalogProtocol,
    encode: (verb, parameters) => encodeCanonical([verb, ...parameters]),
    decode(bytes) {
      const reply = decodeReply(bytes);
      if (reply.type !== "error") onCounters(reply.figures);
      return reply;
    },
    mayFailOver: (refusal, isWrite) => (isWrite ? refusedHereCodes.includes(refusal.code) : refusal.retryable),
    release: (stream) => stream.abort(),
    violation: (what) => new CatalogProtocolError(what),
    noReplica,
    outcomeUnknown: (verb, cause) => new CatalogOutcomeUnknownError(verb, { cause }),
  });
}

function noReplica(tried: number, cause: unknown): CatalogNoReplicaError {
  const what =
    tried === 0 ? "no node with a replica is known" : `none of ${tried} nodes with a replica could be reached`;
  return new CatalogNoReplicaError(what, { cause });
}
