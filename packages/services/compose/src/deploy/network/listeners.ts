/** Whether anything listens at a project's published ports. It connects to none: an SSH server logs that, and may ban the address. */
import { ignore } from "@revoada/utils";
import type { Pod } from "@revoada/workload/objects";
import type { PublishedPort } from "../../types.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { readLiveServices } from "../cluster/live-services.ts";
import { isRunning, podsOf } from "../cluster/service-state.ts";
import { containerOf } from "../cluster/workloads.ts";

const readMs = 5_000;
const maxTableBytes = 1 << 20;
/** A row of `/proc/net/tcp` or `tcp6` in the state `TCP_LISTEN`, with its local address and port. */
const listeningRow = /^ *\d+: ([\dA-F]+):([\dA-F]{4}) \S+ 0A /gm;
/** 127.0.0.0/8, also mapped to IPv6, and ::1, in the little-endian words of the table. */
const loopback = /^(?:(?:0{16}FFFF0000)?[\dA-F]{6}7F|0{24}01000000)$/;

/** The local addresses at which something listens on one of the ports, as the table has them. */
function listenersOn(table: string, ports: readonly number[]): readonly string[] {
  return Array.from(table.matchAll(listeningRow)).flatMap(([, address = "", port = ""]) =>
    ports.includes(Number.parseInt(port, 16)) ? address : [],
  );
}

/** Whether a connection to this IPv4 address and port finds a listener. */
export function isListenedOn(table: string, address: string, port: number): boolean {
  const word = Buffer.from(address.split(".").map(Number).toReversed()).toString("hex");
  const reached = new RegExp(`^(?:0+|(?:0{16}FFFF0000)?${word})$`, "i");
  return listenersOn(table, [port]).some((listener) => reached.test(listener));
}

/** Says why none of the ports takes connections. Returns undefined if one does, since many apps publish unused ports, or if `table` is unreadable. */
export function whyNotListening(table: string, ports: readonly number[]): string | undefined {
  if (!table.includes("local_address")) return undefined;
  const addresses = listenersOn(table, ports);
  const where = `port ${ports.slice(0, 5).join(" or ")}${ports.length > 5 ? " or its others" : ""}`;
  if (addresses.length === 0) return `nothing listens on ${where} of its container`;
  return addresses.every((address) => loopback.test(address)) ? `it listens on ${where} only at localhost` : undefined;
}

/** The pod's sockets. Empty if they cannot all be read, as in an image without `cat`. */
export async function readSockets(api: ProjectApi, pod: Pod): Promise<string> {
  const { client, caller } = api;
  const path = api.pathOf("Pod", pod.metadata.name);
  const command = ["cat", "/proc/net/tcp", "/proc/net/tcp6"];
  const call = { container: containerOf(pod), command, stdin: false, tty: false };
  using stream = await client.exec(path, call, AbortSignal.any([caller.signal, AbortSignal.timeout(readMs)]));
  let table = "";
  for await (const { channel, bytes } of stream.receive()) {
    // Without IPv6 the second file is missing, so the exit code says nothing.
    if (channel === "exit") return table;
    if (channel === "stdout") table += Buffer.from(bytes).toString();
    if (table.length > maxTableBytes) break;
  }
  return "";
}

/** By service: why no visitor can connect to its published TCP ports after `timeoutMs`. A service whose sockets cannot be read is left out. */
export async function servicesNotListening(
  api: ProjectApi,
  ports: readonly PublishedPort[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, string>> {
  const tcp = ports.filter(({ protocol }) => protocol === "TCP");
  const silent = new Map(tcp.map(({ service }) => [service, ""]));
  const look = async (service: string): Promise<void> => {
    const pod = (await readLiveServices(api, [service])).flatMap(podsOf).find(isRunning);
    const read = pod && readSockets(api, pod);
    const table = await read?.catch(ignore("up says in any case that the ports were not checked"));
    const targets = new Set(tcp.flatMap((port) => (port.service === service ? port.target : [])));
    const why = whyNotListening(table ?? "", [...targets]);
    if (why === undefined) silent.delete(service);
    else silent.set(service, why);
  };
  await api.poll(timeoutMs, async () => {
    await Promise.all(Array.from(silent.keys(), look));
    return silent.size === 0;
  });
  api.caller.signal.throwIfAborted();
  return silent;
}
