import { blake3Attestor } from "@revoada/attest-blake3";
import { catalog, catalogMachine, clusterCatalog } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import { discardFileStore } from "@revoada/catalog/internal";
import { raft, walLogStore, type WalOptions } from "@revoada/consensus-raft";
import type { Configuration, Generation, ReplicaId } from "@revoada/fabric";
import { systemClock, systemRandom } from "@revoada/fabric/node";
import { pureRaftFace, remoteFace, serveFace } from "@revoada/face-pure-raft";
import { defaultFormats } from "@revoada/format";
import { commandCodec } from "@revoada/formation/internal";
import type { HostParts } from "@revoada/host";
import type { NodeLayers } from "@revoada/host/internal";
import { gossipMembership } from "@revoada/membership-gossip";
import { keyProbe, tlsTransport } from "@revoada/transport-tls";

const raftLimits = {
  // A snapshot flushes the store, which rewrites every leaf that was touched since the last one.
  minSnapshotIntervalMs: 10_000,
  appendWindowBytes: 2 * 1024 * 1024,
  commitNoticeDelayMs: 10,
  followerApplyIntervalMs: 10,
  applyUnsyncedAfterMs: 250,
  commitRecordDelayMs: 250,
  // Entries that stay cached for long are promoted by the garbage collector. Followers that lag further are served from the log's files.
  cacheBytes: 16 * 1024,
};

const walSizes: Pick<WalOptions, "cacheBytes" | "segmentBytes"> = {
  // The replica caches the newest entries itself. A second cache would only keep them alive until the garbage collector promotes them.
  cacheBytes: 0,
  // A start verifies whole segments, including their compacted entries.
  segmentBytes: 16 * 1024 * 1024,
};

/** The protocol of the native face between nodes. */
export const peerFace: HostParts["peerFace"] = { serve: serveFace, connect: remoteFace };

/** TLS, gossip, Raft over the write-ahead log, the store in a file, and the native face. */
export function defaultLayers(): NodeLayers {
  return {
    clock: systemClock(),
    random: systemRandom(),
    attestor: blake3Attestor,
    transport: tlsTransport,
    identify: ({ privateKey, clock, random }) => keyProbe({ privateKey, clock, random }),
    log: (parts) => walLogStore({ ...parts, ...walSizes }),
    // A damaged store is refilled by the others; the only voter replays its log, or refuses to start.
    store: ({ directory, onDamage, logger, metrics }) =>
      fileStore({ directory, damaged: "replace", onDamage, logger, metrics }),
    discardStore: discardFileStore,
    membership: ({ attestor, declaration, genesis, keys, peers, addressesOf, ...parts }) =>
      gossipMembership({
        ...parts,
        identity: attestor.identity,
        verifier: { verify: (signer, message, signature) => attestor.verifySignature(signer, message, signature) },
        clusterId: genesis.clusterId,
        strategy: declaration.strategy.membership,
        seeds: () => peers().map((id) => ({ id, addresses: addressesOf(id) })),
        keys: Object.fromEntries(keys),
      }),
    consensus: ({ declaration, founding, leaderHint, ...parts }) =>
      raft({
        ...parts,
        // The cluster id is the hash of a genesis with a random nonce.
        uniqueGroupId: true,
        id: parts.transport.localId,
        codec: commandCodec,
        electionTimeoutMs: declaration.strategy.consensus.electionTimeoutMs,
        snapshotIntervalEntries: declaration.strategy.consensus.snapshotIntervalEntries,
        limits: raftLimits,
        coalesceProposals: true,
        ...(founding ? { bootstrap: loneVoter } : {}),
        hintLeader: leaderHint,
      }),
    catalog({ clusterId, clock, logger, metrics }) {
      const machine = catalogMachine();
      return { machine, create: (parts) => catalog({ ...parts, machine, clusterId, clock, logger, metrics }) };
    },
    sharedCatalog: clusterCatalog,
    face: pureRaftFace(),
    formats: defaultFormats(),
  };
}

function loneVoter(self: ReplicaId): Configuration {
  return { voters: [self], learners: [], generation: 0 as Generation };
}
