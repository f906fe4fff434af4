import { createSocket } from "node:dgram";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, isIPv6 } from "node:net";
import { defaultListen } from "@revoada/host/internal/client";
import { parseAddress, splitAddress } from "@revoada/utils";
import { listenAt, searchPortOf } from "../address/own-address.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { failed, type Finding, ok, orOk } from "./finding.ts";
import { type Subject, usesPodNetwork } from "./subject.ts";

export const dnsPort = 10_053;
const vxlanPort = 4789;
const wireGuardPort = 7398;

export interface Port {
  readonly host: string;
  readonly port: number;
  readonly protocol: "tcp" | "udp";
  /** The flag that chooses it. */
  readonly flag: string;
}

/** Without a mode in its settings, a node uses VXLAN for the peers that cannot encrypt. */
function tunnelPortsOf(config: NodeConfig): readonly number[] {
  const { podNetwork } = config;
  if (!usesPodNetwork(config) || podNetwork === "direct") return [];
  if (podNetwork === undefined) return [vxlanPort, wireGuardPort];
  return [podNetwork === "wireguard" ? wireGuardPort : vxlanPort];
}

/** The fixed ports that the settings name. */
export function portsOf(config: NodeConfig): readonly Port[] {
  const { faces = [], registry = [] } = config;
  const listen = config.listen ?? (config.interface === undefined ? defaultListen : listenAt("0.0.0.0", config));
  const searchesLink = config.interface !== undefined && config.libp2pListen === undefined;
  const at = (flag: string, address: unknown, protocol: Port["protocol"] = "tcp"): readonly Port[] => {
    const parsed = typeof address === "string" ? parseAddress(address) : undefined;
    return parsed === undefined || parsed.port === 0 ? [] : [{ ...parsed, protocol, flag }];
  };
  const served = faces.filter(({ serve }) => serve !== false && serve !== "false");
  return [
    ...at("--listen", listen),
    ...at("--listen", listen, "udp"),
    ...served.flatMap((face) => at("--face", face["listen"])),
    ...registry.flatMap((address) => at("--registry", address)),
    ...at("--admin-listen", config.adminListen),
    ...at("--metrics-listen", config.metricsListen),
    ...at("--libp2p-listen", config.libp2pListen),
    ...(searchesLink ? at("--interface", `${splitAddress(listen).host}:${searchPortOf(config)}`) : []),
    ...tunnelPortsOf(config).flatMap((port) => at("--pod-network", `0.0.0.0:${port}`, "udp")),
  ];
}

/** Two settings that name the same port. */
export function clashOf(ports: readonly Port[]): { readonly flag: string; readonly why: string } | undefined {
  const overlap = (a: string, b: string): boolean =>
    a === b || a === "::" || b === "::" || ([a, b].includes("0.0.0.0") && !isIPv6(a) && !isIPv6(b));
  for (const [index, one] of ports.entries()) {
    const other = ports
      .slice(0, index)
      .find((each) => portName(each) === portName(one) && overlap(each.host, one.host));
    if (other !== undefined) return { flag: one.flag, why: `${other.flag} has ${portName(one)} already` };
  }
  return undefined;
}

function portName({ port, protocol }: Port): string {
  return `${port}/${protocol}`;
}

/** The code of the error with which binding fails, if it does. */
async function whyUnavailable({ host, port, protocol }: Omit<Port, "flag">): Promise<string | undefined> {
  const socket =
    protocol === "tcp"
      ? createServer((client) => client.destroy()).listen(port, host)
      : createSocket(isIPv6(host) ? "udp6" : "udp4").bind(port, host);
  try {
    await once(socket, "listening");
    return undefined;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  } finally {
    await new Promise<void>((resolve) => socket.close(() => resolve()));
  }
}

async function checkPort(wanted: Port): Promise<readonly Finding[]> {
  const code = await whyUnavailable(wanted);
  // The service may bind ports that this user may not.
  if (code === undefined || code === "EACCES") return [];
  const { host, port, protocol, flag } = wanted;
  if (code !== "EADDRINUSE")
    return [
      failed(`cannot listen on ${host}, ${portName(wanted)}: ${code}`, `give ${flag} an address of this machine`),
    ];
  const remedy = `stop the program that "ss -lnp --${protocol} sport = ${port}" shows, or change ${flag}`;
  return [failed(`${portName(wanted)} is in use`, remedy)];
}

/**
 * The bridge's address may not exist yet. An unusual loopback address collides with the same servers: those that listen everywhere. Queries to port 53
 * are redirected, so a name server of the host or of Docker may have that.
 */
async function checkDnsPort(): Promise<readonly Finding[]> {
  if ((await whyUnavailable({ host: "127.0.53.53", port: dnsPort, protocol: "udp" })) !== "EADDRINUSE") return [];
  const remedy = `bind the program that "ss -lnp --udp sport = ${dnsPort}" shows to its own addresses`;
  return [failed(`${dnsPort}/udp is in use on all addresses, and cluster DNS needs it on one`, remedy)];
}

export async function checkPorts({ config, isRunning, status }: Subject): Promise<readonly Finding[]> {
  const ports = portsOf(config);
  const names = ports.map(portName).join(", ");
  const clash = clashOf(ports);
  if (clash !== undefined) return [failed(clash.why, `give ${clash.flag} another port`)];
  if (isRunning) {
    const errors = (status?.faces ?? []).flatMap(({ error }) => (error?.includes("EADDRINUSE") ? [error] : []));
    const remedy = 'stop the program that "ss -lnp --tcp" shows on that port, or change --face';
    return errors.length === 0 ? [ok(`the node runs with ${names}`)] : errors.map((error) => failed(error, remedy));
  }
  // The tunnel of a stopped node stays up.
  const hasTunnel = existsSync("/sys/class/net/revoada0");
  const problems = usesPodNetwork(config) ? [...(await checkDnsPort())] : [];
  for (const port of ports) if (!hasTunnel || port.flag !== "--pod-network") problems.push(...(await checkPort(port)));
  return orOk(problems, `free: ${names}`);
}
