import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import {
  blake3Attestor,
  identityFromSeed,
  loadIdentity,
  loadOrCreateIdentity,
  seedLength,
  type StoredIdentity,
} from "@revoada/attest-blake3";
import { joinCluster, type ClusterDeclaration, type ClusterOrigin, type Joined } from "@revoada/cluster";
import { walLogStore } from "@revoada/consensus-raft";
import {
  shortId,
  type Address,
  type Attestor,
  type Clock,
  type ClusterId,
  type Disk,
  type Genesis,
  type JoinToken,
  type Logger,
  type Metrics,
  type NodeId,
  type Random,
  type Transport,
} from "@revoada/fabric";
import { tlsTransport } from "@revoada/transport-tls";
import type { NodeConfig } from "../../../../apps/node/src/config/config.ts";
import { defaultListen } from "../../../../apps/node/src/config/settings.ts";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { NodeFile } from "../data-directory/node-file.ts";
import {
  ExpectInvalidError,
  NodeLeftError,
  NotInitialisedError,
  OtherClusterError,
  OtherStoreError,
  WrongKeyError,
} from "../errors.ts";
import { readBounded } from "../files.ts";
import { version } from "../../../../apps/node/src/version.ts";
import { advertisedAddresses } from "../peers/addresses.ts";
import { checkDeclaration, checkOperators, declare, foundingOperators, understoodDeclaration } from "../../../../apps/node/src/daemon/declare.ts";
import { chooseName, type NodeName } from "../node-name.ts";
import { walSizes } from "./opened-log.ts";
import { retryJoin } from "./retry-join.ts";
import { Expectation } from "./expect/expectation.ts";
import type { ExpectDependencies } from "./expect/protocol.ts";
import {
  answerAsMember,
  awaitGenesis,
  expectedToken,
  expectTimeoutMs,
  proposeGenesis,
  readExpectation,
  type AskedExpectation,
} from "./expect/together.ts";
import { Finding } from "../peers/peer-discovery.ts";
import { startFormingControl } from "../control/forming-control.ts";
import type { OpenedLog } from "./opened-log.ts";
import { PeerCache } from "../peers/peer-cache.ts";

/** The validated startup request. */
export interface StartRequest {
  readonly config: NodeConfig;
  /** The declaration of a new cluster. */
  readonly declaration?: ClusterDeclaration;
  /** The join token. */
  readonly token?: JoinToken;
  /** The `--bootstrap-expect` settings. */
  readonly expect?: AskedExpectation;
}

/** Options of {@link prepareNode}. */
export interface PrepareOptions extends StartRequest {
  readonly data: DataDirectory;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly signal: AbortSignal;
}

/** A node with its identity, log and transport, before the cluster starts. The caller must release it. */
export interface PreparedNode {
  readonly identity: StoredIdentity;
  readonly name: NodeName;
  /** The ids before its last key rotations. */
  readonly formerIds: readonly NodeId[];
  readonly attestor: Attestor;
  readonly declaration: ClusterDeclaration;
  readonly origin: ClusterOrigin;
  readonly file: NodeFile;
  readonly log: OpenedLog;
  readonly transport: Transport;
  readonly peers: PeerCache;
  readonly finding: Finding;
  /** Set with `--bootstrap-expect`. */
  readonly expectation?: Expectation;
}

type Parts = Pick<
  PreparedNode,
  "identity" | "name" | "formerIds" | "attestor" | "transport" | "peers" | "finding" | "expectation"
>;

const maxTokenFileBytes = 16 * 1024;
const joinTimeoutMs = 30_000;

/** The bytes that name a cluster in its nodes' logs and frames. */
export function groupIdOf(cluster: ClusterId): Uint8Array {
  return new Uint8Array(Buffer.from(cluster, "hex"));
}

/** Validates the declaration and token. Rejects with a declaration error, `TOKEN_INVALID` or a file error. */
export async function parseStartRequest(config: NodeConfig): Promise<StartRequest> {
  const expect = await readExpectation(config);
  const declaration = config.bootstrap || expect !== undefined ? await declare(config) : undefined;
  const token = config.join === undefined ? undefined : await readToken(config.join);
  return {
    config,
    ...(declaration === undefined ? {} : { declaration }),
    ...(token === undefined ? {} : { token }),
    ...(expect === undefined ? {} : { expect }),
  };
}

async function readToken(given: string): Promise<JoinToken> {
  const isToken = /^\s*rvd\d{1,4}[A-Za-z0-9_-]/.test(given);
  const text = isToken ? given : Buffer.from(await readBounded(given, maxTokenFileBytes)).toString("latin1");
  // Parsing a token needs no key, so any attestor works.
  return blake3Attestor(identityFromSeed(new Uint8Array(seedLength))).decodeToken(text);
}

/**
 * Restarts an existing node, creates a cluster, or joins one.
 *
 * Input is validated before anything is written. The node file is written last and marks the directory as initialized.
 */
export async function prepareNode(options: PrepareOptions): Promise<PreparedNode> {
  const { data, clock, logger, token, declaration } = options;
  const file = await data.readNode();
  if (file === undefined && token === undefined && declaration === undefined)
    throw new NotInitialisedError(data.paths.directory);
  if (file !== undefined && token !== undefined && token.clusterId !== file.cluster) {
    throw new OtherClusterError(data.paths.directory, file.cluster, token.clusterId);
  }
  if (file?.left === true) throw new NodeLeftError(data.paths.directory, shortId(file.cluster));
  const identity = await openIdentity(data, file);
  const name = await chooseName(options, { id: identity.identity.id, isMember: file !== undefined });
  const formerIds = await data.readFormerIds();
  const peers = await PeerCache.open(data.paths.peers, clock, logger);
  const transport = makeTransport(options, identity, file, peers);
  const finding = makeFinding(options, identity, transport, peers);
  try {
    const expectation = expectationOf(options, identity, file);
    if (expectation !== undefined) requireDiscovery(expectation, finding);
    const parts: Parts = {
      ...{ identity, name, formerIds },
      attestor: blake3Attestor(identity.identity),
      transport,
      peers,
      finding,
      ...(expectation === undefined ? {} : { expectation }),
    };
    if (file !== undefined) return await restart(options, parts, file);
    if (token !== undefined) return await enter(options, parts, token, joinTimeoutMs);
    const create = (): Promise<PreparedNode> =>
      parts.expectation?.isFounder === false
        ? follow(options, parts, parts.expectation)
        : found(options, parts, declaration as ClusterDeclaration);
    return parts.expectation === undefined ? await create() : await whileForming(options, parts.expectation, create);
  } catch (error) {
    await finding[Symbol.asyncDispose]();
    await transport.shutdown();
    throw error;
  }
}

/** Serves bootstrap progress on the control socket. */
async function whileForming<T>(
  { data, logger }: Pick<PrepareOptions, "data" | "logger">,
  expectation: Expectation,
  work: () => Promise<T>,
): Promise<T> {
  const awaits = (): string =>
    expectation.isFounder
      ? `${expectation.present} of ${expectation.nodes.length} nodes are there; start the others`
      : `waiting for the founder, ${shortId(expectation.founder)}, and all ${expectation.nodes.length} nodes`;
  await using _control = await startFormingControl({ path: await data.chooseSocket(), logger, awaits });
  return await work();
}

/** A member that has rotated its key is no longer in the bootstrap list, and ignores it. */
function expectationOf(
  { expect }: PrepareOptions,
  { identity }: StoredIdentity,
  file: NodeFile | undefined,
): Expectation | undefined {
  if (expect === undefined || (file !== undefined && !expect.nodes.some(({ id }) => id === identity.id)))
    return undefined;
  return new Expectation({ self: identity.id, ...expect });
}

/** The key of a node: the one that its file names, or a new one where there is no file yet. Rejects with `NODE_WRONG_KEY`. */
export async function openIdentity(data: DataDirectory, file: NodeFile | undefined): Promise<StoredIdentity> {
  const { key, nextKey } = data.paths;
  if (file === undefined) return loadOrCreateIdentity(key);
  const identity = await loadIdentity(key);
  if (identity.identity.id === file.node) return identity;
  // The node file is authoritative. A crash may have occurred before the key file was renamed.
  if (existsSync(nextKey)) {
    const next = await loadIdentity(nextKey);
    if (next.identity.id === file.node) {
      await data.adoptNextKey();
      return next;
    }
  }
  throw new WrongKeyError(key, shortId(identity.identity.id), shortId(file.node));
}

function makeTransport(
  options: PrepareOptions,
  identity: StoredIdentity,
  file: NodeFile | undefined,
  peers: PeerCache,
): Transport {
  const { config, clock, random, logger, metrics } = options;
  const listen = config.listen ?? file?.listen ?? defaultListen;
  return tlsTransport({
    privateKey: identity.seed,
    listen: [listen],
    addresses: peers.entries(),
    clock,
    random,
    logger,
    metrics,
  });
}

function makeFinding(
  options: PrepareOptions,
  { seed }: StoredIdentity,
  transport: Transport,
  peers: PeerCache,
): Finding {
  const written = new Map(options.expect?.nodes.map(({ id, addresses }) => [id, addresses]));
  const known = (id: NodeId): readonly Address[] => [...peers.addressesOf(id), ...(written.get(id) ?? [])];
  return new Finding({ ...options, seed, transport, known });
}

/** A node listed without an address requires a discovery source. */
function requireDiscovery(expectation: Expectation, finding: Finding): void {
  const lost = expectation.others.find(({ addresses }) => addresses.length === 0);
  if (lost === undefined || finding.isLooking) return;
  throw new ExpectInvalidError(
    `node ${lost.id} is listed without an address, and no discovery is configured: see --seed and --discover`,
  );
}

/** Restarts an existing node. Bootstrap and join flags are ignored. */
async function restart(options: PrepareOptions, parts: Parts, file: NodeFile): Promise<PreparedNode> {
  const { config, data, logger } = options;
  const genesis = parts.attestor.openGenesis(file.genesis);
  if (genesis.clusterId !== file.cluster)
    throw new OtherClusterError(data.paths.directory, genesis.clusterId, file.cluster);
  const declaration = await understoodDeclaration(file.declaration ?? genesis.declaration, config);
  await checkDeclaration(config, declaration);
  if (config.bootstrap || config.join !== undefined) {
    logger.info("the data directory already belongs to a cluster; resuming", { cluster: shortId(file.cluster) });
  }
  if (parts.expectation !== undefined) answerAsMember(dependencies(options, parts, parts.expectation), file.genesis);
  await requireLog(data, file);
  const log = await openLog(options, file.cluster);
  if (log.recovered.storeId !== file.store) {
    await log.store.close();
    throw new OtherStoreError(
      join(data.paths.directory, data.paths.walName),
      `store ${log.recovered.storeId}`,
      file.store,
    );
  }
  return finish(options, {
    ...parts,
    declaration,
    genesis,
    log,
    file: { ...file, generation: nextGeneration(options.clock, file) },
  });
}

/** Refuses to recreate a missing log, which held this node's votes. */
async function requireLog(data: DataDirectory, file: NodeFile): Promise<void> {
  const { directory, walName } = data.paths;
  const folder = join(directory, walName);
  const names = existsSync(folder) ? await readdir(folder) : [];
  if (names.length === 0) throw new OtherStoreError(folder, "no log", file.store);
}

async function found(options: PrepareOptions, parts: Parts, declaration: ClusterDeclaration): Promise<PreparedNode> {
  const { config, clock, random, data } = options;
  const { attestor, identity, transport, expectation } = parts;
  const operators = await foundingOperators(config, declaration);
  if (expectation !== undefined) admitExpected(parts, expectation);
  // Detect a port conflict before creating the cluster.
  await transport.start();
  if (expectation !== undefined) await parts.finding.meet(expectation.meetingGroup());
  // Create the log first, because genesis names its store. The cluster id goes into the next segment.
  const log = await openLog(options, undefined);
  const create = (): Genesis =>
    attestor.createGenesis({
      nonce: random.bytes(32),
      createdMs: Math.floor(clock.wallMs()),
      declaration: declaration.encode(),
      storeId: log.recovered.storeId,
      zone: zoneOf(config),
      version,
      operators,
    });
  const genesis =
    expectation === undefined
      ? create()
      : await proposeGenesis(dependencies(options, parts, expectation), data, create).catch(async (error: unknown) => {
          await log.store.close();
          throw error;
        });
  if (genesis.storeId !== log.recovered.storeId) {
    await log.store.close();
    throw new OtherStoreError(
      join(data.paths.directory, data.paths.walName),
      `store ${log.recovered.storeId}`,
      genesis.storeId,
    );
  }
  const file: NodeFile = {
    node: identity.identity.id,
    cluster: genesis.clusterId,
    store: log.recovered.storeId,
    generation: nextGeneration(clock),
    genesis: genesis.bytes,
  };
  return finish(options, { ...parts, name: await storeName(data, parts.name, true), declaration, genesis, log, file });
}

/** Stores the name of a new node if its cluster has accepted it. A name that a reset left must not pass for an accepted one. */
async function storeName(data: DataDirectory, { value }: NodeName, isAccepted: boolean): Promise<NodeName> {
  await data.writeName(isAccepted ? value : undefined);
  return { value, isStored: isAccepted };
}

function dependencies(options: PrepareOptions, parts: Parts, expectation: Expectation): ExpectDependencies {
  const { clock, logger, signal } = options;
  const { attestor, transport, finding } = parts;
  const addressesOf = (id: NodeId): readonly Address[] => finding.addressesOf(id);
  return { expectation, attestor, transport, clock, logger, signal, addressesOf };
}

/** Admits only bootstrap nodes, on the join channel. */
function admitExpected({ transport, finding }: Pick<Parts, "transport" | "finding">, expectation: Expectation): void {
  finding.seek((id) => expectation.has(id));
  transport.setAdmission((peer, channel) => channel === "join" && expectation.has(peer));
}

/** Bootstraps as a node other than the founder. */
async function follow(options: PrepareOptions, parts: Parts, expectation: Expectation): Promise<PreparedNode> {
  const { attestor } = parts;
  admitExpected(parts, expectation);
  await parts.finding.meet(expectation.meetingGroup());
  const genesis = await awaitGenesis(dependencies(options, parts, expectation), options.data);
  // The founder starts only after all nodes have accepted.
  return enter(options, parts, expectedToken(attestor, expectation, genesis), expectTimeoutMs);
}

async function enter(
  options: PrepareOptions,
  parts: Parts,
  token: JoinToken,
  patienceMs: number,
): Promise<PreparedNode> {
  const { config, clock, logger, signal } = options;
  const { attestor, transport, peers, identity, finding, expectation } = parts;
  const voters = new Set(token.voters);
  transport.setAdmission((peer, channel) => channel === "join" && voters.has(peer));
  finding.seek((id) => voters.has(id) || expectation?.has(id) === true);
  await transport.start();
  await finding.meet(expectation?.meetingGroup() ?? groupIdOf(token.clusterId));
  const log = await openLog(options, token.clusterId);
  try {
    const generation = nextGeneration(clock);
    logger.info("joining the cluster", { cluster: shortId(token.clusterId), addresses: token.addresses });
    const ask = (): Promise<Joined> =>
      joinCluster({
        attestor,
        transport,
        token,
        name: parts.name.value,
        storeId: log.recovered.storeId,
        generation,
        zone: zoneOf(config),
        version,
        addresses: advertisedAddresses(config.advertise, transport.listening()),
        addressesOf: (voter) => finding.addressesOf(voter),
        signal: AbortSignal.any([signal, AbortSignal.timeout(joinTimeoutMs)]),
      });
    // The founder may still be waiting for others, or not be discovered yet.
    const isEarly = expectation !== undefined || finding.isLooking;
    const joined = await retryJoin(ask, { clock, signal, patienceMs, isEarly, logger });
    const { genesis, chain } = joined;
    const declaration = await understoodDeclaration(joined.declaration, config);
    await checkDeclaration(config, declaration);
    await checkOperators(config, genesis, declaration);
    for (const peer of joined.peers) {
      if (peer.id === identity.identity.id) continue;
      peers.learn(peer.id, peer.addresses);
      transport.setAddresses(peer.id, peer.addresses);
    }
    // Save peers before the node file, so that a restart after a crash has addresses.
    await peers.save();
    const file: NodeFile = {
      node: identity.identity.id,
      cluster: genesis.clusterId,
      store: log.recovered.storeId,
      generation,
      genesis: genesis.bytes,
      declaration: joined.declaration,
      chain,
      ...(joined.recoveries.length === 0 ? {} : { recoveries: joined.recoveries }),
    };
    const name = await storeName(options.data, parts.name, joined.isNamed === true);
    return await finish(options, { ...parts, name, declaration, genesis, log, file });
  } catch (error) {
    await log.store.close();
    throw error;
  }
}

async function openLog(options: PrepareOptions, cluster: ClusterId | undefined): Promise<OpenedLog> {
  const { disk, clock, random, logger, metrics } = options;
  const group = cluster === undefined ? {} : { groupId: groupIdOf(cluster) };
  const store = walLogStore({ disk, clock, random, logger, metrics, ...walSizes, ...group });
  return { store, recovered: await store.open() };
}

/** Writes the node file and returns the node's origin. */
async function finish(
  options: PrepareOptions,
  parts: Parts & {
    readonly declaration: ClusterDeclaration;
    readonly genesis: Genesis;
    readonly log: OpenedLog;
    readonly file: NodeFile;
  },
): Promise<PreparedNode> {
  const { config, data } = options;
  const { genesis, log, identity } = parts;
  const zone = zoneOf(config, parts.file);
  const rack = config.rack ?? parts.file.rack;
  const file: NodeFile = { ...parts.file, zone, ...(rack === undefined ? {} : { rack }) };
  await data.writeNode(file);
  const { recovered } = log;
  const isFresh = Number(recovered.lastIndex) === 0 && recovered.base.configuration === undefined;
  const origin: ClusterOrigin = {
    genesis,
    storeId: file.store,
    generation: file.generation,
    zone,
    ...(rack === undefined ? {} : { rack }),
    version,
    // A crash may have come between the node file and the log's first record.
    founding: genesis.founder === identity.identity.id && isFresh,
    ...(config.upgradeVersion === undefined ? {} : { upgradeVersion: config.upgradeVersion }),
    ...(file.chain === undefined ? {} : { chain: file.chain }),
    ...(file.recoveries === undefined ? {} : { recoveries: file.recoveries }),
  };
  return { ...parts, file, origin };
}

/** The configured zone, else the stored one. */
function zoneOf(config: NodeConfig, file?: NodeFile): string {
  return config.zone ?? file?.zone ?? "default";
}

/** Higher than any previous generation, even if the file was restored from a backup. */
function nextGeneration(clock: Clock, file?: NodeFile): number {
  return Math.max((file?.generation ?? 0) + 1, Math.floor(clock.wallMs() / 1000));
}
