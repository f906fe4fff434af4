import { open } from "node:fs/promises";
import { endianness } from "node:os";
import { isLoopback } from "./core/ipv4.ts";
import type { Listener } from "./core/listener.ts";

/** The states `TCP_LISTEN` and `TCP_CLOSE` of Linux's `tcp_states.h`. A UDP socket without a peer is in the latter. */
const listeningStates = { tcp: "0A", udp: "07" } as const;
/** The kernel resumes a table by position, so a socket that closes between two reads can hide another. */
const wholeReadBytes = 64 * 1024;
/** To fill a larger buffer, the kernel searches its whole hash table of connections, which takes milliseconds however few there are. */
const shortReadBytes = 512;
const mappedPrefix = "00000000000000000000ffff";

/** The IPv4 address that a socket receives on: empty for all, undefined for none. The kernel prints each 32 bits in the host's byte order. */
function addressOf(hex: string): string | undefined {
  const bytes = Buffer.from(hex, "hex");
  if (endianness() === "LE") bytes.swap32();
  if (bytes.every((byte) => byte === 0)) return "";
  if (bytes.length > 4 && !bytes.toString("hex").startsWith(mappedPrefix)) return undefined;
  return bytes
    .subarray(-4)
    .join(".")
    .replace(/^0\.0\.0\.0$/, "");
}

/** The lines of a table, read only as they are needed. */
async function* linesOf(name: string, readBytes: number): AsyncGenerator<string, void> {
  // A kernel without IPv6 lacks its tables.
  await using file = await open(`/proc/net/${name}`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
    return undefined;
  });
  if (file === undefined) return;
  const buffer = Buffer.alloc(readBytes);
  let rest = "";
  for (;;) {
    const { bytesRead } = await file.read(buffer);
    if (bytesRead === 0) return;
    const lines = (rest + buffer.toString("latin1", 0, bytesRead)).split("\n");
    rest = lines.pop() ?? "";
    yield* lines;
  }
}

async function* listenersIn(protocol: "tcp" | "udp", name: string, readBytes: number): AsyncGenerator<Listener, void> {
  for await (const line of linesOf(name, readBytes)) {
    const [, local = "", , state, , , , uid] = line.trim().split(/\s+/);
    const [hex = "", port] = local.split(":");
    if (port === undefined) continue;
    // The TCP table begins with all listeners, and may go on with very many connections.
    if (state !== listeningStates[protocol] && protocol === "tcp") break;
    const address = state === listeningStates[protocol] ? addressOf(hex) : undefined;
    if (address === undefined) continue;
    yield { address, protocol, port: Number.parseInt(port, 16), uid: Number(uid) };
  }
}

/** Reads no further than it must, and may miss a listener. */
async function hasAllWildcards(ports: readonly number[]): Promise<boolean> {
  const missing = new Set(ports);
  for (const name of ["tcp", "tcp6"]) {
    for await (const { address, port } of listenersIn("tcp", name, shortReadBytes)) {
      if (address === "") missing.delete(port);
      if (missing.size === 0) return true;
    }
  }
  return false;
}

/** The TCP ports that answer at any IPv4 address. With `wanted`, only those of them. */
export async function readWildcardPorts(wanted?: readonly number[]): Promise<readonly number[]> {
  if (wanted !== undefined && (wanted.length === 0 || (await hasAllWildcards(wanted)))) return wanted;
  const { reachable } = await readListeners();
  const wildcards = reachable.filter(({ address, protocol }) => address === "" && protocol === "tcp");
  return wildcards.map(({ port }) => port).filter((port) => wanted?.includes(port) ?? true);
}

/** The sockets of this network namespace that listen on IPv4. */
export interface HostListeners {
  /** Those that other machines can reach. */
  readonly reachable: readonly Listener[];
  /** Those that answer on a loopback address. */
  readonly loopback: readonly Listener[];
}

/** Each step of a read takes a turn of the event loop, which is long on a busy node. So the tables are read side by side, and callers share the result. */
export async function readListeners(): Promise<HostListeners> {
  const tables = (["tcp", "udp"] as const).flatMap((protocol) =>
    [protocol, `${protocol}6`].map((name) => Array.fromAsync(listenersIn(protocol, name, wholeReadBytes))),
  );
  const all = (await Promise.all(tables)).flat();
  return {
    reachable: all.filter(({ address }) => !isLoopback(address)),
    loopback: all.filter(({ address }) => address === "" || isLoopback(address)),
  };
}
