import { open } from "node:fs/promises";
import { endianness } from "node:os";
import { isLoopback } from "./core/ipv4.ts";
import type { Listener } from "./core/listener.ts";

/** The states `TCP_LISTEN` and `TCP_CLOSE` of Linux's `tcp_states.h`. A UDP socket without a peer is in the latter. */
const listeningStates = { tcp: "0A", udp: "07" } as const;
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

async function readTable(protocol: "tcp" | "udp", name: string): Promise<readonly Listener[]> {
  // A kernel without IPv6 lacks its tables.
  await using file = await open(`/proc/net/${name}`).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "ENOENT") throw error;
    return undefined;
  });
  const listeners: Listener[] = [];
  for await (const line of file?.readLines({ autoClose: false }) ?? []) {
    const [, local = "", , state, , , , uid] = line.trim().split(/\s+/);
    const [hex = "", port] = local.split(":");
    if (port === undefined) continue;
    // The TCP table begins with all listeners, and may go on with very many connections.
    if (state !== listeningStates[protocol] && protocol === "tcp") break;
    const address = state === listeningStates[protocol] ? addressOf(hex) : undefined;
    if (address === undefined) continue;
    listeners.push({ address, protocol, port: Number.parseInt(port, 16), uid: Number(uid) });
  }
  return listeners;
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
  const tables = (["tcp", "udp"] as const).flatMap((one) => [readTable(one, one), readTable(one, `${one}6`)]);
  return (await Promise.all(tables)).flat();
}
