import { cp, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { blake3Attestor, type StoredIdentity } from "@revoada/attest-blake3";
import { catalogMachine } from "@revoada/catalog";
import { fileStore } from "@revoada/catalog/file";
import { shortId } from "@revoada/fabric/internal";
import type { OfflineOptions } from "@revoada/formation";
import { decodeConfiguration, encodeConfiguration, walLogStore } from "@revoada/consensus-raft";
import type { LogStore } from "@revoada/fabric";
import { nodeDisk, systemClock, systemRandom } from "@revoada/fabric/node";
import { readNodeFile } from "@revoada/host";
import { dataPaths, type NodeFile } from "@revoada/host/client";
import { DataDirectory, groupIdOf, openIdentity } from "@revoada/host/internal";
import { NodeLeftError, NotInitialisedError, OtherStoreError } from "@revoada/host/internal/client";
import { disposeAll } from "@revoada/utils";

/** Whether a file is a lock. */
const isLock = /^lock(\.|$)|-lock$/;

/** A stopped node, with its directory locked, its log open and a scratch copy of its state. */
export interface StoppedNode extends AsyncDisposable {
  readonly data: DataDirectory;
  readonly file: NodeFile;
  readonly identity: StoredIdentity;
  readonly log: LogStore;
  /** The log and the scratch state. */
  readonly offline: OfflineOptions;
}

/**
 * Takes the directory of a stopped node, as a daemon would. Rejects with `DISK_LOCKED` where one runs, `NODE_NOT_INITIALISED`,
 * `NODE_LEFT`, `NODE_WRONG_KEY`, `NODE_OTHER_STORE`, and what opening the log or the state rejects with.
 */
export async function openStoppedNode(directory: string): Promise<StoppedNode> {
  // Check first, because locking would create a missing directory.
  if ((await readNodeFile(dataPaths(directory))) === undefined) throw new NotInitialisedError(directory);
  const taken = new AsyncDisposableStack();
  try {
    return await takeNode(directory, taken);
  } catch (error) {
    await disposeAll(taken);
    throw error;
  }
}

/** Opens a copy of a store, which ends with `taken`. */
export async function openScratch(store: string, taken: AsyncDisposableStack): Promise<OfflineOptions["scratch"]> {
  const copy = `${store}.${Date.now()}.tmp`;
  taken.defer(() => rm(copy, { recursive: true, force: true }));
  // A daemon that was killed leaves its locks, of which one is a socket that cannot be copied.
  const isData = (path: string): boolean => !isLock.test(basename(path));
  await cp(store, copy, { recursive: true, filter: isData });
  const scratch = await fileStore({ directory: copy });
  taken.defer(() => scratch.close());
  return scratch;
}

async function takeNode(directory: string, taken: AsyncDisposableStack): Promise<StoppedNode> {
  const data = taken.use(await DataDirectory.open(directory));
  const file = await data.readNode();
  if (file === undefined) throw new NotInitialisedError(directory);
  if (file.left === true) throw new NodeLeftError(directory, shortId(file.cluster));
  const identity = await openIdentity(data, file);
  const attestor = blake3Attestor(identity.identity);
  const clock = systemClock();
  const random = systemRandom();
  const disk = nodeDisk(directory);
  const log = taken.use(walLogStore({ disk, clock, random, groupId: groupIdOf(file.cluster) }));
  const recovered = await log.open();
  if (recovered.storeId !== file.store)
    throw new OtherStoreError(join(directory, data.paths.walName), `store ${recovered.storeId}`, file.store);
  const scratch = await openScratch(data.paths.store, taken);
  return {
    data,
    file,
    identity,
    log,
    offline: {
      attestor,
      clusterId: file.cluster,
      log,
      recovered,
      scratch,
      catalog: catalogMachine(),
      encodeConfiguration,
      decodeConfiguration,
      nowMs: clock.wallMs(),
    },
    [Symbol.asyncDispose]: () => disposeAll(taken),
  };
}
