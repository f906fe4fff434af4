import { existsSync } from "node:fs";
import { blake3Attestor, identityFromSeed, loadOrCreateIdentity, type StoredIdentity } from "@revoada/attest-blake3";
import { loadIdentity, seedLength } from "@revoada/attest-blake3/internal";
import { shortId } from "@revoada/fabric/internal";
import type { ClusterDeclaration } from "@revoada/formation";
import { type Address, FabricError, type JoinToken, type NodeId, type Transport } from "@revoada/fabric";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { NodeFile } from "../data-directory/node-file.ts";
import { defaultListen } from "../defaults.ts";
import { ExpectInvalidError, NodeLeftError, NotInitialisedError, OtherClusterError } from "../errors.ts";
import { chooseName } from "../node-name.ts";
import { declarationToFound } from "../options.ts";
import { Expectation } from "./expect/expectation.ts";
import { PeerDiscovery } from "../peers/peer-discovery.ts";
import { startFormingControl } from "../control/forming-control.ts";
import { PeerCache } from "../peers/peer-cache.ts";
import { follow, found } from "./founding.ts";
import { joinWithToken } from "./joining.ts";
import type { Parts, PreparedNode, PrepareOptions } from "./prepared-node.ts";
import { restart } from "./restarting.ts";

/** Parses a join token. Throws `TOKEN_INVALID`. */
export function parseJoinToken(text: string): JoinToken {
  // Parsing a token needs no key, so any attestor works.
  return blake3Attestor(identityFromSeed(new Uint8Array(seedLength))).decodeToken(text);
}

/**
 * Restarts an existing node, creates a cluster, or joins one.
 *
 * Input is validated before anything is written. The node file is written last and marks the directory as initialized.
 */
export async function prepareNode(options: PrepareOptions): Promise<PreparedNode> {
  const { config, layers, data, clock, random, logger, metrics, token } = options;
  const declaration = declarationToFound(config);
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
  const transport = layers.transport({
    privateKey: identity.seed,
    listen: [config.listen ?? file?.listen ?? defaultListen],
    addresses: peers.entries(),
    clock,
    random,
    logger,
    metrics,
  });
  const discovery = makeDiscovery(options, identity.seed, transport, peers);
  try {
    const expectation = expectationOf(options, identity, file);
    if (expectation !== undefined) requireDiscovery(expectation, discovery);
    const parts: Parts = {
      identity,
      name,
      formerIds,
      attestor: layers.attestor(identity.identity),
      transport,
      peers,
      discovery,
      ...(expectation === undefined ? {} : { expectation }),
    };
    if (file !== undefined) return await restart(options, parts, file);
    if (token !== undefined) return await joinWithToken(options, parts, token);
    const create = (): Promise<PreparedNode> =>
      parts.expectation?.isFounder === false
        ? follow(options, parts, parts.expectation)
        : found(options, parts, declaration as ClusterDeclaration);
    return parts.expectation === undefined ? await create() : await whileForming(options, parts.expectation, create);
  } catch (error) {
    await discovery[Symbol.asyncDispose]();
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
  { config: { expect } }: PrepareOptions,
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
  throw new FabricError(
    "NODE_WRONG_KEY",
    `${key} holds the key of ${shortId(identity.identity.id)}, this directory belongs to ${shortId(file.node)}`,
  );
}

function makeDiscovery(
  options: PrepareOptions,
  privateKey: Uint8Array,
  transport: Transport,
  peers: PeerCache,
): PeerDiscovery {
  const { expect, discovery: sources = [], listen, advertise } = options.config;
  const written = new Map(expect?.nodes.map(({ id, addresses }) => [id, addresses]));
  const known = (id: NodeId): readonly Address[] => [...peers.addressesOf(id), ...(written.get(id) ?? [])];
  const { identify } = options.layers;
  return new PeerDiscovery({ ...options, sources, listen, advertise, privateKey, transport, identify, known });
}

/** A node listed without an address requires a discovery source. */
function requireDiscovery(expectation: Expectation, discovery: PeerDiscovery): void {
  const lost = expectation.others.find(({ addresses }) => addresses.length === 0);
  if (lost === undefined || discovery.isLooking) return;
  throw new ExpectInvalidError(
    `node ${lost.id} is listed without an address, and no discovery is configured: see --seed and --discover`,
  );
}
