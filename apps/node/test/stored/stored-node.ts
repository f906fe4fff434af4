/** What the recording of a stored data directory and its test have in common. */
import { join } from "node:path";
import type { NodeClient } from "../../src/client.ts";

/** Has one archive for each release. */
export const archives: string = join(import.meta.dirname, "../testdata/stored");

/** Where the daemon sees the files of an archive, in a mount namespace. So no path of a real machine is stored. */
export const mountPoint = "/srv";

/** A running daemon, with the command line and the client of its own release. */
export interface StoredNode {
  /** The release that has written the directory. */
  readonly release: string;
  readonly client: NodeClient;
  /** Runs a command whose words are separated by blanks, and returns its output. Rejects if it fails. */
  revoada(line: string): Promise<string>;
  /** The same for `etcdctl`. */
  etcdctl(line: string): Promise<string>;
}

export function isAtLeast(release: string, first: string): boolean {
  return release.localeCompare(first, "en", { numeric: true }) >= 0;
}

/** The flags of `revoada up`. The ports are those of a network namespace. */
export function daemonFlags(release: string): readonly string[] {
  const flags = ["--listen", "127.0.0.1:7400"];
  if (isAtLeast(release, "0.2.0")) flags.push("--containers", "off");
  if (isAtLeast(release, "0.3.0")) flags.push("--face", "etcd?listen=127.0.0.1:2379&auth=off");
  return flags;
}
