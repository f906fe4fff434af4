/** Sends snapshots, unless they have a path that is too long for `btrfs send` or `btrfs receive`. */
import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { basename } from "node:path";
import { buffer } from "node:stream/consumers";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf, unlessCode } from "@revoada/utils";
import { describeUnsendable } from "../core/unsendable.ts";
import { type Command, commandTypes, fieldTypes, splitStream } from "./stream-format.ts";
import { sendStream } from "./streams.ts";
import { rawPath, startPiped } from "./tools.ts";

const maxRemembered = 16;
/** `O_PATH`, which Node does not name. It opens no device or pipe. */
const pinOnly = 0o10000000 | constants.O_NOFOLLOW;
/** All commands on a path except `write`, which would be costly to decode, and is always followed by `utimes`. */
const pathCommands = Object.values(commandTypes);

/** The receiver puts the snapshot's name before each path, and both must fit into `PATH_MAX`. */
function maxPathBytes(snapshot: string): number {
  return 4_090 - basename(snapshot).length;
}

function longestPathBytes({ type, fields }: Command): number {
  const { path, pathTo, pathLink, clonePath } = fieldTypes;
  // The target of a symbolic link is only a text.
  const paths = [path, pathTo, clonePath, ...(type === commandTypes.symlink ? [] : [pathLink])];
  return Math.max(...paths.map((field) => fields.get(field)?.length ?? 0));
}

/** Returns a path that is too long, with one character for each byte. It reads only directories, which does not disturb a stream. */
async function findLongPath(snapshot: string, signal: AbortSignal): Promise<string | undefined> {
  const pattern = `${"?".repeat(Buffer.byteLength(`${snapshot}/`) + maxPathBytes(snapshot) + 1)}*`;
  await using finder = await startPiped(
    ["find", snapshot, "-path", pattern, "-printf", "%P", "-quit"],
    "stdout",
    signal,
  );
  const path = (await buffer(finder.stream)).toString("latin1");
  signal.throwIfAborted();
  return path === "" ? undefined : path;
}

/** Takes one name at a time, since the kernel refuses the whole path. Follows no symbolic link. */
async function hasPath(snapshot: string, path: string): Promise<boolean> {
  let entry = await open(snapshot, pinOnly);
  try {
    for (const name of path.split("/")) {
      const next = await open(rawPath(`/proc/self/fd/${entry.fd}`, name), pinOnly).catch(
        unlessCode("ENOENT", "ENOTDIR"),
      );
      if (next === undefined) return false;
      await entry.close();
      entry = next;
    }
    return true;
  } finally {
    await entry.close();
  }
}

function refusalFor(path: string): VolumeError {
  return new VolumeError("VOLUME_REFUSED", describeUnsendable(Buffer.from(path, "latin1"), "length"));
}

/** The streams of one pool. It remembers what has made one fail, so that the next attempts send nothing in vain. */
export class Sender {
  #longPaths: readonly string[] = [];
  /** Snapshots from which the changes cannot be told, as when they delete a path that is too long. */
  #badParents: readonly string[] = [];

  async *send(
    snapshot: string,
    wantedParent: string | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void> {
    const parent = this.#badParents.includes(wantedParent ?? "") ? undefined : wantedParent;
    for (const path of this.#longPaths) {
      // A rename can bring such a path into a copy, whose changes then go on while they do not touch it.
      const isNew = (await hasPath(snapshot, path)) && (parent === undefined || !(await hasPath(parent, path)));
      if (isNew) throw refusalFor(path);
    }
    if (yield* this.#sendShortPaths(snapshot, parent, signal)) return;
    const path = await findLongPath(snapshot, signal);
    if (path !== undefined) {
      this.#longPaths = [...new Set([...this.#longPaths, path])].slice(-maxRemembered);
      throw refusalFor(path);
    }
    if (parent !== undefined) this.#badParents = [...this.#badParents, parent].slice(-maxRemembered);
    throw new VolumeError("VOLUME_COPY_FAILED", "the changes have a path that is too long");
  }

  /** Returns false if it has stopped at a path that is too long. */
  async *#sendShortPaths(
    snapshot: string,
    parent: string | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, boolean> {
    const maxBytes = maxPathBytes(snapshot);
    try {
      for await (const { bytes, command } of splitStream(
        sendStream(snapshot, parent, signal),
        pathCommands,
        maxBytes,
      )) {
        if (command !== undefined && longestPathBytes(command) > maxBytes) return false;
        yield bytes;
      }
      return true;
    } catch (error) {
      // The program gives its reason only as text: -36 is ENAMETOOLONG.
      if (messageOf(error).includes("send ioctl failed with -36")) return false;
      throw error;
    }
  }
}
