import { catalog, catalogMachine, clusterCatalog } from "@revoada/catalog";
import {
  commandCodec,
  controllersDuty,
  type ChainLimits,
  type CatalogLayer,
  type ClusterDeclaration,
  type ClusterLayers,
  type ConsensusParts,
  type HistoryLimits,
} from "@revoada/cluster";
import { raft, walLogStore } from "@revoada/consensus-raft";
import { withLargeValues, withLargeWrites, type ValueBlobs } from "@revoada/content-p2p/large-values";
import {
  type Clock,
  type Configuration,
  type Consensus,
  type Disk,
  type Duty,
  type Generation,
  type Logger,
  type LogStore,
  type MachineStore,
  type Metrics,
  type NodePolicy,
  type Random,
  type ReplicaId,
} from "@revoada/fabric";
import { pureRaftFace, remoteFace } from "@revoada/face-pure-raft";
import { defaultFormats } from "@revoada/format";
import { gossipMembership } from "@revoada/membership-gossip";
import { encryptedFace } from "../faces/encrypted-face.ts";
import type { Encryption } from "../../../access/src/encryption.ts";
import { advertisedAddresses, cachedHostAddresses } from "../peers/addresses.ts";
import type { Forks } from "./forks.ts";
import { openedLogStore, walSizes } from "./opened-log.ts";
import { groupIdOf, type PreparedNode } from "./prepare.ts";

/** Options of {@link nodeLayers}. */
export interface LayerOptions {
  readonly node: PreparedNode;
  readonly advertise: string | undefined;
  readonly history: HistoryLimits;
  /** Archiving of old chain blocks. Undefined keeps them. */
  readonly chain: ChainLimits | undefined;
  readonly leaseReads: boolean;
  readonly store: () => Promise<MachineStore>;
  /** Decodes a committed declaration. */
  readonly declarations: (bytes: Uint8Array) => Promise<ClusterDeclaration>;
  /** Duties of masters beside those of the cluster. */
  readonly duties: readonly Duty[];
  readonly encryption: Encryption;
  readonly nodePolicy: NodePolicy;
  readonly onDeclared: (declaration: ClusterDeclaration) => void;
  /** Opens the store for catalog values above 1 MiB. */
  readonly largeValues: () => Promise<ValueBlobs>;
  readonly forks: Forks;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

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

/** The layers of this node: TLS, gossip, Raft over the write-ahead log, the store in a file, and the raw face. */
export function nodeLayers(options: LayerOptions): ClusterLayers {
  const { node, store, clock, random, logger, metrics } = options;
  const { attestor, transport, origin } = node;
  const hosts = cachedHostAddresses(clock);
  const addresses = (): readonly string[] => advertisedAddresses(options.advertise, transport.listening(), hosts);
  return {
    attestor,
    clock,
    random,
    logger,
    metrics,
    origin: () => origin,
    freeBytes: () => options.disk.freeBytes(),
    forkedLog: () => options.forks.latest(),
    store,
    declarations: options.declarations,
    onDeclared: options.onDeclared,
    transport: () => transport,
    membership: ({ declaration, genesis, keys, isKnown, peers }) => {
      const membership = gossipMembership({
        identity: node.identity.identity,
        verifier: { verify: (signer, message, signature) => attestor.verifySignature(signer, message, signature) },
        transport,
        clock,
        random,
        clusterId: genesis.clusterId,
        strategy: declaration.strategy.membership,
        generation: origin.generation,
        addresses,
        seeds: () => peers().map((id) => ({ id, addresses: node.finding.addressesOf(id) })),
        keys: Object.fromEntries(keys),
        isKnown,
        logger,
        metrics,
      });
      node.finding.follow(membership, isKnown);
      return membership;
    },
    consensus: (parts) => consensusLayer(options, parts),
    catalog: () => catalogLayer(options),
    sharedCatalog: (parts) => withLargeWrites(clusterCatalog({ ...parts, clock, logger }), options.largeValues),
    nodePolicy: options.nodePolicy,
    formats: defaultFormats(),
    ...encryptedFace(pureRaftFace(), options.encryption),
    duties: [
      controllersDuty(options.history, options.chain),
      ...options.duties.map((duty) => options.encryption.duty(duty)),
    ],
    remoteFace: ({ transport: over, replicas }) => remoteFace({ transport: over, replicas }),
  };
}

function consensusLayer(options: LayerOptions, parts: ConsensusParts): Consensus<Uint8Array, Uint8Array> {
  const { node, forks, clock, random, logger, metrics } = options;
  const { attestor, transport } = node;
  const { declaration, genesis, founding, leaderHint, mayLead, mayPropose } = parts;
  const consensus = raft({
    id: attestor.identity.id,
    transport,
    clock,
    random,
    disk: options.disk,
    codec: commandCodec,
    electionTimeoutMs: declaration.strategy.consensus.electionTimeoutMs,
    snapshotIntervalEntries: declaration.strategy.consensus.snapshotIntervalEntries,
    limits: raftLimits,
    coalesceProposals: true,
    leaseReads: options.leaseReads,
    ...(founding ? { bootstrap: loneVoter } : {}),
    logStore: logStores(options, groupIdOf(genesis.clusterId)),
    groupId: groupIdOf(genesis.clusterId),
    hintLeader: leaderHint,
    mayLead,
    mayPropose,
    logger,
    metrics,
  });
  consensus.onChange(({ withheld }) => {
    if (withheld === "forked") forks.isFound = true;
  });
  return consensus;
}

function loneVoter(self: ReplicaId): Configuration {
  return { voters: [self], learners: [], generation: 0 as Generation };
}

/** Returns the already open log first, and reopens it after each failure. */
function logStores(options: LayerOptions, groupId: Uint8Array): () => LogStore {
  const { disk, clock, random, logger, metrics } = options;
  let first: LogStore | undefined = openedLogStore(options.node.log);
  return () => {
    const store = first ?? walLogStore({ disk, clock, random, groupId, logger, metrics, ...walSizes });
    first = undefined;
    return store;
  };
}

/** The catalog's state machine and API. */
function catalogLayer({ node, largeValues, clock, logger, metrics }: LayerOptions): CatalogLayer {
  const machine = catalogMachine();
  const { clusterId } = node.origin.genesis;
  return {
    machine,
    create: (parts) => withLargeValues(catalog({ ...parts, machine, clusterId, clock, logger, metrics }), largeValues),
  };
}
