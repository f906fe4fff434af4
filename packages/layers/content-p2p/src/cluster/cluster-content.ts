import type { RequestListener } from "node:http";
import type { Catalog, PrivateCatalog, Revision } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import { refuseUnknownToLayer, sleepOrThrow, TaskFailures } from "@revoada/utils";
import type { ContentOptions, PeerContent } from "../api.ts";
import { ContentNode, storeOptionNames } from "../content-node.ts";
import type { ValueBlobs } from "../large-values/reference.ts";
import type { RegistryAuth } from "../registry/auth.ts";
import { selectOrphans } from "../registry/garbage.ts";
import type { Backend } from "../registry/http.ts";
import { images, type Images } from "../registry/images.ts";
import { Mirror } from "../registry/mirror.ts";
import { Repositories } from "../registry/repositories.ts";
import { registryListener } from "../registry/router.ts";
import { UploadSessions } from "../registry/upload-sessions.ts";
import { namedFiles, type NamedFiles } from "./files.ts";
import { heldBlobs, type HeldBlobs } from "./held-blobs.ts";
import { inventory, type ContentItem } from "./inventory.ts";
import { placement, type ContentMember } from "./placement.ts";
import { recordOwner, Records } from "./records.ts";
import { Replicator } from "./replicator.ts";
import { OldValues, valueBlobs } from "./values.ts";

/** The options of {@link openClusterContent}. */
export interface ClusterContentOptions extends Omit<ContentOptions, "peers" | "isNear" | "isRetained"> {
  /** The cluster's whole catalog. Names, tags and holds are kept under private keys. */
  readonly catalog: PrivateCatalog & Pick<Catalog, "compactedRevision"> & { compact?(revision: Revision): unknown };
  /** The nodes that store blobs, this one included. */
  readonly members: () => readonly ContentMember[];
  /** The registries to pull through: each host, as in an image name, with its URL, or several in order of preference. */
  readonly mirrors?: ReadonlyMap<string, string | readonly string[]>;
}

/** A node's part in the content of a cluster. */
export interface ClusterContent extends AsyncDisposable {
  readonly blobs: PeerContent;
  readonly files: NamedFiles;
  readonly images: Images;
  readonly held: HeldBlobs;
  readonly values: ValueBlobs;
  /** A request listener that serves the OCI distribution API. */
  registry(auth: RegistryAuth): RequestListener;
  /** All images and files, and whether reachable nodes have their bytes. After a restore they may not. */
  inventory(): Promise<readonly ContentItem[]>;
  /** Replaces lost copies of the blobs on this node, and returns how many still have too few. Also runs in the background. */
  repair(): Promise<number>;
  /** Releases layers of abandoned pushes and deleted images, and values that were compacted. Also runs in the background. */
  sweep(): Promise<void>;
}

/** A repair follows one check after the members changed, so that a quick restart moves no data. */
const checkMs = 5_000;
const retryMs = 60_000;
const repairMs = 600_000;
const sweepMs = 3_600_000;
/** How long a pushed layer waits for its manifest. */
const orphanMs = 6 * 3_600_000;

/** Opens a blob store whose files, images and values are replicated across a cluster. */
export async function openClusterContent(options: ClusterContentOptions): Promise<ClusterContent> {
  refuseUnknownToLayer("openClusterContent", options, [...storeOptionNames, "catalog", "members", "mirrors"]);
  const { catalog, members, transport } = options;
  const zoneOf = (node: string): string | undefined => members().find(({ id }) => id === node)?.zone;
  const node = await ContentNode.open({
    ...options,
    peers: (hash) => placement(hash, members()),
    isNear: (peer) => zoneOf(peer) === zoneOf(transport.localId),
    isRetained: (hash) => replicator.isRetained(hash),
  });
  const wallMs = (): number => node.context.clock.wallMs();
  const records = new Records(privateCatalog(catalog, recordOwner));
  const replicator: Replicator = new Replicator(node, records, members);
  const repositories = new Repositories(records, replicator, wallMs);
  const downloaders = (): ContentMember[] =>
    members().filter(({ isLimited, isVoteOnly }) => isLimited !== true && isVoteOnly !== true);
  const mirror = new Mirror(node, records, replicator, options.mirrors ?? new Map(), downloaders);
  const backend: Backend = { node, repositories, replicator, mirror };
  const uploads = new UploadSessions(backend);
  const oldValues = new OldValues(catalog, records, node);
  const content: ClusterContent = {
    blobs: node,
    files: namedFiles(records, replicator, wallMs),
    images: images(backend),
    held: heldBlobs(node, privateCatalog(catalog, recordOwner), replicator, repositories),
    values: valueBlobs(node, replicator, oldValues),
    registry: (auth) => registryListener({ ...backend, uploads }, auth),
    inventory: () => inventory(backend, content.files),
    repair: () => replicator.repair(),
    async sweep() {
      await oldValues.release();
      for (const name of await repositories.names())
        await repositories.delete(name, (repository) => selectOrphans(repository, wallMs() - orphanMs));
      // A node that is down may come back with its cache.
      await mirror.forgetEvicted(new Set(members().flatMap(({ id, isAlive }) => (isAlive ? [] : id))));
    },
    async [Symbol.asyncDispose]() {
      await uploads.close();
      await node[Symbol.asyncDispose]();
    },
  };
  void maintain(content, node, oldValues, options);
  return content;
}

/** Repairs after the members have changed and periodically, and sweeps, until the node is closed. */
async function maintain(
  content: ClusterContent,
  { context, signal }: ContentNode,
  oldValues: OldValues,
  options: ClusterContentOptions,
): Promise<void> {
  const { clock, random, logger } = context;
  let seen = "";
  let repairAtMs = 0;
  let releasedFloor = 0;
  const failures = new TaskFailures("content maintenance failed", { clock, logger, signal, expectedLevel: "warn" });
  while (!signal.aborted) {
    try {
      await sleepOrThrow(checkMs, { clock, signal });
      const alive = options.members().filter(({ isAlive }) => isAlive);
      const view = JSON.stringify(alive);
      if (view !== seen) repairAtMs = Math.min(repairAtMs, clock.monotonicMs() + checkMs);
      seen = view;
      if (clock.monotonicMs() >= repairAtMs && content.blobs.list().length > 0) {
        repairAtMs = clock.monotonicMs() + retryMs;
        if ((await content.repair()) === 0) repairAtMs += repairMs - retryMs;
      }
      // Sweeps are safe to run concurrently, so no lease is needed: on average one node sweeps per period.
      const sweepers = alive.filter(({ isLimited }) => isLimited !== true);
      const isSweeper = sweepers.some(({ id }) => id === context.transport.localId);
      if (random.float() < checkMs / sweepMs / sweepers.length && isSweeper) await content.sweep();
      const floor = options.catalog.compactedRevision();
      // Values are kept on the voters.
      if (floor > releasedFloor && alive.some(({ id, isVoter }) => isVoter && id === context.transport.localId)) {
        await oldValues.release();
        await oldValues.removeReleased();
        releasedFloor = floor;
      }
      failures.clear();
    } catch (error) {
      failures.record(error);
    }
  }
}
