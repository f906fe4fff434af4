import { open } from "node:fs/promises";
import { endianness } from "node:os";
import { isLoopback } from "./core/ipv4.ts";
import type { Listener } from "./core/listener.ts";

/** The states `TCP_LISTEN` and `TCP_CLOSE` of Linux's `tcp_states.h`. A UDP socket without a peer is in the latter. */
const listeningStates = { tcp: "0A", udp: "07" } as const;
/** To fill a larger buffer, the kernel would search its whole hash table of connections, which takes milliseconds however few there are. */
const readBytes = 512;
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
async function* linesOf(name: string): AsyncGenerator<string, void> {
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

async function* listenersIn(protocol: "tcp" | "udp", name: string): AsyncGenerator<Listener, void> {
  for await (const line of linesOf(name)) {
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

/** The TCP ports that answer at any IPv4 address. With `wanted`, only those, and it reads no further than it must. */
export async function readWildcardPorts(wanted?: readonly number[]): Promise<readonly number[]> {
  const found = new Set<number>();
  const isComplete = (): boolean => wanted?.every((port) => found.has(port)) === true;
  for (const name of ["tcp", "tcp6"]) {
    if (isComplete()) break;
    for await (const { address, port } of listenersIn("tcp", name)) {
      if (address === "" && (wanted?.includes(port) ?? true)) found.add(port);
      if (isComplete()) break;
    }
  }
  return [...found];
}

/** The sockets of this network namespace that other machines can reach over IPv4. */
export async function readListeners(): Promise<readonly Listener[]> {
  return (await readAll()).filter(({ address }) => !isLoopback(address));
}

/** The sockets of this network namespace that answer on a loopback address. */
export async function readLoopbackListeners(): Promise<readonly Listener[]> {
  return (await readAll()).filter(({ address }) => address === "" || isLoopback(address));
}

async function readAll(): Promise<readonly Listener[]> {
  const listeners: Listener[] = [];
  for (const protocol of ["tcp", "udp"] as const)
    for (const name of [protocol, `${protocol}6`])
      for await (const listener of listenersIn(protocol, name)) listeners.push(listener);
  return listeners;
}
