import { chmod, mkdtemp, readdir, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { maxSocketPathBytes } from "@revoada/control/internal";
import { FabricError, isFabricError, type NodeId, parseNodeId } from "@revoada/fabric";
import { type DirectoryLock, freeBytesAt, lockDirectory, makeDirectories } from "@revoada/fabric/node";
import { ignore } from "@revoada/utils";
import { replaceDurably, writeDurably } from "@revoada/utils/node";
import { nodeNamePattern } from "../checks.ts";
import { DataUnavailableError, NodeFileCorruptError } from "../errors.ts";
import { eraseSealedKeys } from "./erase-keys.ts";
import { decodeNodeFile, encodeNodeFile, type NodeFile } from "./node-file.ts";
import { ballastName, dataPaths, foundedMark, resetMark, type DataPaths } from "./paths.ts";

const ownNames = new Set([
  "node.rvd",
  "identity.key",
  "identity.next.key",
  "former-ids",
  "name",
  "encryption.key",
  "join-token",
  "expect.rvd",
  "peers",
  "stamp",
  "wal",
  "store",
  "control.sock",
  "control-socket",
  "audit",
  "faces",
  "forks",
  "snapshots",
  "pods",
  "content",
  "backup-work",
  "manifests",
  "standby",
  "apps",
  "https",
  "notify",
  "reboot",
  "former-address.json",
  foundedMark,
  ballastName,
  "lost+found",
]);
// Leftovers of an interrupted write, and the lock's own files.
const ownPatterns = [/^lock(\.|$)/, /\.tmp$/];

const maxFormerIds = 16;
/** Room for the small files that a start or an offline command writes. */
const startBytes = 1_048_576;

/** A data directory locked by this process. */
export class DataDirectory implements AsyncDisposable {
  readonly paths: DataPaths;
  readonly #lock: DirectoryLock;
  #socketFolder: string | undefined;
  #erasesKeys = false;

  private constructor(paths: DataPaths, lock: DirectoryLock) {
    this.paths = paths;
    this.#lock = lock;
  }

  /**
   * Creates the directory if needed, restricts it to its owner and locks it.
   *
   * Rejects with `DISK_LOCKED`, `NODE_FOREIGN_DIRECTORY` or `NODE_DATA_UNAVAILABLE`.
   */
  static async open(directory: string): Promise<DataDirectory> {
    try {
      await makeDirectories(directory);
      await refuseForeignDirectory(directory);
      if (process.platform !== "win32" && ((await stat(directory)).mode & 0o077) !== 0) await chmod(directory, 0o700);
      if ((await freeBytesAt(directory).catch(ignore("the ballast is kept", Infinity))) < startBytes)
        await rm(join(directory, ballastName), { force: true });
      return new DataDirectory(dataPaths(directory), await lockDirectory(directory));
    } catch (error) {
      if (isFabricError(error)) throw error;
      throw new DataUnavailableError(directory, "use", error);
    }
  }

  /** The node file, or undefined where this directory has no node yet. */
  readNode(): Promise<NodeFile | undefined> {
    return readNodeFile(this.paths);
  }

  async writeNode(file: NodeFile): Promise<void> {
    await this.#write(this.paths.node, encodeNodeFile(file));
  }

  /** Replaces the current key with the next one. */
  async adoptNextKey(): Promise<void> {
    try {
      await replaceDurably(this.paths.nextKey, this.paths.key);
    } catch (error) {
      throw new DataUnavailableError(this.paths.key, "replace", error);
    }
  }

  /** Has the sealed copies of the encryption keys deleted once the log and the store are closed, before the lock is released. */
  eraseKeysOnClose(): void {
    this.#erasesKeys = true;
  }

  /** Deletes the next key. */
  async dropNextKey(): Promise<void> {
    await rm(this.paths.nextKey, { force: true });
  }

  /** What {@link writeExpect} wrote; undefined where nothing was. */
  readExpect(): Promise<Uint8Array | undefined> {
    return readIfPresent(this.paths.expect);
  }

  /** The node's name. Undefined if it has not been stored, as in a directory of an older release. */
  async readName(): Promise<string | undefined> {
    const name = (await readIfPresent(this.paths.name))?.toString().trim();
    if (name === undefined || nodeNamePattern.test(name)) return name;
    throw new NodeFileCorruptError(this.paths.name, "it must hold the name of this node");
  }

  /** Stores the name, or with undefined deletes it. */
  async writeName(name: string | undefined): Promise<void> {
    if (name === undefined) await rm(this.paths.name, { force: true });
    else await this.#write(this.paths.name, Buffer.from(`${name}\n`));
  }

  /** The ids that this node had before its last key rotations, oldest first. */
  readFormerIds(): Promise<readonly NodeId[]> {
    return readFormerIds(this.paths);
  }

  async addFormerId(id: NodeId): Promise<void> {
    const ids = [...new Set([...(await this.readFormerIds()), id])].slice(-maxFormerIds);
    await this.#write(this.paths.formerIds, Buffer.from(`${ids.join("\n")}\n`));
  }

  async writeExpect(bytes: Uint8Array): Promise<void> {
    await this.#write(this.paths.expect, bytes);
  }

  async writeJoinToken(token: string): Promise<void> {
    await this.#write(this.paths.joinToken, Buffer.from(`${token}\n`));
  }

  /** Chooses the control socket's path: in the data directory, or in a private temporary one if that is too long. */
  async chooseSocket(): Promise<string> {
    const { socket, socketRecord } = this.paths;
    await rm(socketRecord, { force: true });
    if (Buffer.byteLength(socket) <= maxSocketPathBytes) return socket;
    this.#socketFolder = await mkdtemp(join(tmpdir(), "revoada-"));
    const chosen = join(this.#socketFolder, "control.sock");
    await this.#write(socketRecord, Buffer.from(`${chosen}\n`));
    return chosen;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#socketFolder !== undefined) {
      await rm(this.paths.socketRecord, { force: true });
      await rm(this.#socketFolder, { recursive: true, force: true });
    }
    try {
      if (this.#erasesKeys) await eraseSealedKeys(this.paths);
    } finally {
      await this.#lock.release();
    }
  }

  async #write(path: string, bytes: Uint8Array): Promise<void> {
    try {
      await writeDurably(path, [bytes], { mode: 0o600 });
    } catch (error) {
      throw new DataUnavailableError(path, "write", error);
    }
  }
}

/** Rejects with `NODE_FOREIGN_DIRECTORY` if a directory has other files and never was a node's. */
export async function refuseForeignDirectory(directory: string): Promise<void> {
  const names = await readdir(directory);
  const foreign = names.find((name) => !ownNames.has(name) && !ownPatterns.some((pattern) => pattern.test(name)));
  // Unknown files are tolerated in a directory that is initialized, or was until a reset.
  const isOwn = names.includes("node.rvd") || names.includes(resetMark);
  if (foreign !== undefined && !isOwn)
    throw new FabricError(
      "NODE_FOREIGN_DIRECTORY",
      `${directory} is no data directory and is not empty: it holds ${JSON.stringify(foreign)}`,
    );
}

/** Reads a node file without holding the directory. Rejects as {@link decodeNodeFile} throws, or `NODE_DATA_UNAVAILABLE`. */
export async function readNodeFile(paths: DataPaths): Promise<NodeFile | undefined> {
  const bytes = await readIfPresent(paths.node);
  return bytes && decodeNodeFile(bytes, paths.node);
}

/** Reads the ids from before a node's last key rotations, without holding the directory. */
export async function readFormerIds(paths: DataPaths): Promise<readonly NodeId[]> {
  const text = (await readIfPresent(paths.formerIds))?.toString() ?? "";
  return text.split("\n").flatMap((line) => (line === "" ? [] : [parseNodeId(line, paths.formerIds)]));
}

async function readIfPresent(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw new DataUnavailableError(path, "read", error);
  }
}
