import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";

/** The paths within a data directory. */
export interface DataPaths {
  readonly directory: string;
  /** The node's identity and cluster. */
  readonly node: string;
  readonly key: string;
  /** The new key, during a rotation. */
  readonly nextKey: string;
  /** The ids before the last rotations. Like the name, not in the node file, whose unknown fields older releases refuse. */
  readonly formerIds: string;
  readonly name: string;
  readonly joinToken: string;
  /** The genesis proposed or accepted during bootstrap. */
  readonly expect: string;
  readonly peers: string;
  /** The log's folder, relative to the directory. */
  readonly walName: string;
  readonly store: string;
  readonly audit: string;
  readonly socket: string;
  /** Records the socket's location if the default path is too long. */
  readonly socketRecord: string;
}

export function dataPaths(directory: string): DataPaths {
  return {
    directory,
    node: join(directory, "node.rvd"),
    key: join(directory, "identity.key"),
    nextKey: join(directory, "identity.next.key"),
    formerIds: join(directory, "former-ids"),
    name: join(directory, "name"),
    joinToken: join(directory, "join-token"),
    expect: join(directory, "expect.rvd"),
    peers: join(directory, "peers"),
    walName: "wal",
    store: join(directory, "store"),
    audit: join(directory, "audit"),
    socket: join(directory, "control.sock"),
    socketRecord: join(directory, "control-socket"),
  };
}

/** A file that only holds room, and may be deleted at any time. */
export const ballastName = "ballast";

/** An empty file that `revoada reset` leaves. */
export const resetMark = "was-reset";

/** An empty file from a founder without workloads. The next start then records that the cluster has no objects of an earlier release. */
export const foundedMark = "just-founded";

/** Where a daemon's socket is: in the data directory, or where its record says. */
export async function findSocket(directory: string): Promise<string> {
  const { socket, socketRecord } = dataPaths(directory);
  try {
    const recorded = (await readFile(socketRecord, "utf8")).trim();
    // Only the owner can write the record and the directory it points to.
    if (recorded !== "" && dirname(recorded) !== ".") return recorded;
  } catch {
    return socket;
  }
  return socket;
}
