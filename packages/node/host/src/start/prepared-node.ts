import { join } from "node:path";
import type { StoredIdentity } from "@revoada/attest-blake3";
import type {
  Address,
  Attestor,
  Clock,
  ClusterId,
  Disk,
  Genesis,
  JoinToken,
  NodeId,
  StoreId,
  Transport,
} from "@revoada/fabric";
import { ClusterDeclaration } from "@revoada/formation";
import { type ClusterOrigin, DeclarationMismatchError } from "@revoada/formation/internal";
import { isDiskFull } from "@revoada/utils";
import type { DataDirectory } from "../data-directory/data-directory.ts";
import type { NodeFile } from "../data-directory/node-file.ts";
import { OtherStoreError } from "../errors.ts";
import type { NodeEnvironment, NodeLayers } from "../layers.ts";
import type { NodeName } from "../node-name.ts";
import { type CoreOptions, topologiesOf } from "../options.ts";
import type { PeerCache } from "../peers/peer-cache.ts";
import type { PeerDiscovery } from "../peers/peer-discovery.ts";
import { version } from "../version.ts";
import type { Expectation } from "./expect/expectation.ts";
import type { ExpectDependencies } from "./expect/protocol.ts";
import type { OpenedLog } from "./opened-log.ts";

/** What founding, joining and restarting work with. */
export interface PrepareOptions extends NodeEnvironment {
  readonly config: CoreOptions;
  readonly layers: NodeLayers;
  readonly token: JoinToken | undefined;
  readonly data: DataDirectory;
  readonly disk: Disk;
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
  /** True if `file` did not fit on the disk, which still has that of the last start. */
  readonly isUnsaved?: boolean;
  readonly log: OpenedLog;
  readonly transport: Transport;
  readonly peers: PeerCache;
  readonly discovery: PeerDiscovery;
  /** Set with `--bootstrap-expect`. */
  readonly expectation?: Expectation;
}

export type Parts = Pick<
  PreparedNode,
  "identity" | "name" | "formerIds" | "attestor" | "transport" | "peers" | "discovery" | "expectation"
>;

/** The bytes that name a cluster in its nodes' logs and frames. */
export function groupIdOf(cluster: ClusterId): Uint8Array {
  return new Uint8Array(Buffer.from(cluster, "hex"));
}

/** Stores the name of a new node if its cluster has accepted it. A name that a reset left must not pass for an accepted one. */
export async function storeName(data: DataDirectory, { value }: NodeName, isAccepted: boolean): Promise<NodeName> {
  await data.writeName(isAccepted ? value : undefined);
  return { value, isStored: isAccepted };
}

export function dependencies(options: PrepareOptions, parts: Parts, expectation: Expectation): ExpectDependencies {
  const { clock, logger, signal } = options;
  const { attestor, transport, discovery } = parts;
  const addressesOf = (id: NodeId): readonly Address[] => discovery.addressesOf(id);
  return { expectation, attestor, transport, clock, logger, signal, addressesOf };
}

export async function openLog(options: PrepareOptions, cluster: ClusterId | undefined): Promise<OpenedLog> {
  const { disk, clock, random, logger, metrics } = options;
  const group = cluster === undefined ? {} : { groupId: groupIdOf(cluster) };
  const store = options.layers.log({ disk, clock, random, logger, metrics, ...group });
  return { store, recovered: await store.open() };
}

/** Closes the log and rejects with `NODE_OTHER_STORE` unless it is the expected one. */
export async function requireStore({ paths }: DataDirectory, log: OpenedLog, expected: StoreId): Promise<void> {
  if (log.recovered.storeId === expected) return;
  await log.store.close();
  throw new OtherStoreError(join(paths.directory, paths.walName), `store ${log.recovered.storeId}`, expected);
}

/** Writes the node file and returns the node's origin. */
export async function finish(
  options: PrepareOptions,
  parts: Omit<PreparedNode, "origin"> & { readonly genesis: Genesis },
): Promise<PreparedNode> {
  const { config, data } = options;
  const { genesis, log, identity } = parts;
  const zone = zoneOf(config, parts.file);
  const rack = config.rack ?? parts.file.rack;
  const file: NodeFile = { ...parts.file, zone, ...(rack === undefined ? {} : { rack }) };
  // A member starts on a full disk too, because only then can it drop its history.
  const isUnsaved = await data.writeNode(file).then(
    () => false,
    async (error: unknown) => {
      if (!isDiskFull(error) || (await data.readNode()) === undefined) throw error;
      return true;
    },
  );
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
    ...(config.voteOnly === true && { voteOnly: true }),
    ...(file.chain === undefined ? {} : { chain: file.chain }),
    ...(file.recoveries === undefined ? {} : { recoveries: file.recoveries }),
  };
  return { ...parts, file, origin, isUnsaved };
}

/** The configured zone, else the stored one. */
export function zoneOf(config: CoreOptions, file?: NodeFile): string {
  return config.zone ?? file?.zone ?? "default";
}

/** Higher than any previous generation, even if the file was restored from a backup. */
export function nextGeneration(clock: Clock, file?: NodeFile): number {
  return Math.max((file?.generation ?? 0) + 1, Math.floor(clock.wallMs() / 1000));
}

/** Decodes the committed declaration. By default, a declaration in the options must be that one or the one of genesis. */
export async function acceptDeclaration(
  config: CoreOptions,
  bytes: Uint8Array,
  genesis: Genesis,
): Promise<ClusterDeclaration> {
  const committed = ClusterDeclaration.decode(bytes, await topologiesOf(config));
  const { accept, declaration: own } = config;
  if (accept !== undefined) await accept(committed, genesis);
  else if (own !== undefined && [bytes, genesis.declaration].every((one) => Buffer.compare(one, own.encode()) !== 0))
    throw new DeclarationMismatchError(`declaration ${own.id()}`, committed.id());
  return committed;
}
