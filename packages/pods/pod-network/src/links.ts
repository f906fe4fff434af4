import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { run, succeeds } from "./command.ts";
import { tunnelBit } from "./core/host-endpoints.ts";
import { addressAt, type Cidr, formatCidr, overlaps, parseCidr } from "./core/ipv4.ts";
import { bridgeName, vxlanId, vxlanPort } from "./core/nft-table.ts";
import { gatewayOf, hasTunnel, isDirect, isTunnelled, type NetworkNode, type RoutingMode } from "./core/nodes.ts";
import { wireGuardName, wireGuardOverheadBytes } from "./core/wireguard.ts";

const vxlanName = "revoada-vxlan";
const vxlanSettings = `id ${vxlanId} dstport ${vxlanPort} nolearning`;
const vxlanOverheadBytes = 50;
const ownLinks = [vxlanName, wireGuardName, bridgeName];
/** Tags the routes of this package, so that they are found again after a crash. Unassigned in `rtnetlink.h`. */
const routeProtocol = 114;
/** For connections to the processes of other nodes. It comes before the rules of Tailscale, which begin at 5210. */
const tunnelTable = 7398;
const tunnelRule = `priority 5114 fwmark ${tunnelBit}/${tunnelBit} table ${tunnelTable}`;

interface Link {
  readonly ifname: string;
  readonly mtu: number;
  readonly ifalias?: string;
  readonly linkinfo?: { readonly info_kind?: string };
  readonly addr_info: readonly { readonly family: string; readonly local: string; readonly prefixlen: number }[];
}

/** The interface over which other nodes are reached. */
export interface Underlay {
  readonly device: string;
  /** The node's address and the prefix length of its subnet. */
  readonly cidr: string;
  readonly mtu: number;
}

async function ipJson<Item>(query: string): Promise<readonly Item[]> {
  return JSON.parse(await run(`ip -json ${query}`)) as Item[];
}

export async function findLink(name: string): Promise<Link | undefined> {
  return (
    await ipJson<Link>(`-details address show dev ${name}`).catch(ignore("ip fails if the link does not exist", []))
  )[0];
}

/** Leaves room for the headers of the tunnel that the mode may use. */
export function podMtu({ mtu }: Underlay, mode: RoutingMode): number {
  if (mode === "direct") return mtu;
  return mtu - (mode === "wireguard" ? wireGuardOverheadBytes : vxlanOverheadBytes);
}

/** Runs all commands, even if one fails: a single bad peer must not cut off the others. */
export async function batch(program: "ip" | "bridge", commands: readonly string[]): Promise<void> {
  if (commands.length > 0) await run(`${program} -force -batch -`, `${commands.join("\n")}\n`);
}

export function addressesOf(link: Link | undefined): readonly string[] {
  return (link?.addr_info ?? [])
    .filter(({ family }) => family === "inet")
    .map(({ local, prefixlen }) => `${local}/${prefixlen}`);
}

/** Derived from the address, so that nodes need not exchange MAC addresses. */
export function macOf(address: string): string {
  return ["02", "72", ...address.split(".").map((part) => Number(part).toString(16).padStart(2, "0"))].join(":");
}

/** Rejects with `NETWORK_UNUSABLE` if the pod range would shadow a network of the host, or if the bridge belongs to another owner. */
export async function findUnderlay(address: string, range: Cidr, owner: string): Promise<Underlay> {
  const [bridge] = await ipJson<Link>(`link show ${bridgeName}`).catch(
    ignore("ip fails if the link does not exist", []),
  );
  if ((bridge?.ifalias ?? owner) !== owner)
    throw new FabricError(
      "NETWORK_UNUSABLE",
      `the link ${bridgeName} belongs to another node on this machine: stop that node and delete the link`,
    );
  const links = (await ipJson<Link>("address")).filter(({ ifname }) => !ownLinks.includes(ifname));
  const all = links.flatMap((link) => addressesOf(link).map((cidr) => ({ device: link.ifname, cidr, mtu: link.mtu })));
  const clash = all.find(({ cidr }) => overlaps(parseCidr(cidr) as Cidr, range));
  if (clash !== undefined)
    throw new FabricError(
      "NETWORK_UNUSABLE",
      `pod range ${formatCidr(range)} overlaps ${clash.cidr} on ${clash.device}: choose another one`,
    );
  const own = all.find(({ device, cidr }) => device !== "lo" && cidr.startsWith(`${address}/`));
  // Behind one-to-one NAT, no interface has the advertised address.
  return own ?? { device: "", cidr: `${address}/32`, mtu: Math.min(1500, ...all.map(({ mtu }) => mtu)) };
}

async function enableForwarding(): Promise<void> {
  const forwarding = "/proc/sys/net/ipv4/ip_forward";
  if (readFileSync(forwarding, "utf8").trim() !== "1") writeFileSync(forwarding, "1");
  // Without it, replies between two pods on the bridge bypass the translation of Service addresses.
  if (!existsSync("/proc/sys/net/bridge")) await run("modprobe br_netfilter");
}

/** Lets connections to loopback be forwarded to pods. The table's chain `guard-loopback` must exist first, or pods could reach the host's loopback. */
export function routeLoopback(isEnabled: boolean): void {
  const path = `/proc/sys/net/ipv4/conf/${bridgeName}/route_localnet`;
  const value = isEnabled ? "1" : "0";
  if (existsSync(path) && readFileSync(path, "utf8").trim() !== value) writeFileSync(path, value);
}

function linkCommands(
  links: readonly Link[],
  name: string,
  type: string,
  cidr: string,
  mtu: number,
): readonly string[] {
  const existing = links.find(({ ifname }) => ifname === name);
  const isCurrent = addressesOf(existing).includes(cidr);
  return [
    ...(existing !== undefined && !isCurrent ? [`link delete ${name}`] : []),
    ...(isCurrent
      ? []
      : [
          `link add ${name} address ${macOf(cidr.replace(/\/.*/, ""))} type ${type}`,
          `address add ${cidr} dev ${name}`,
        ]),
    `link set ${name} mtu ${mtu} up`,
  ];
}

export interface Topology {
  readonly owner: string;
  readonly self: NetworkNode;
  readonly peers: readonly NetworkNode[];
  /** The names of the peers whose own address the WireGuard link carries. */
  readonly hosts: readonly string[];
  /** The address at which the host's UDP endpoints get their requests, if it has any. */
  readonly udpAddress?: string | undefined;
  readonly range: Cidr;
  readonly device: string;
  /** That of the bridge and its pods. */
  readonly mtu: number;
  readonly tunnelMtu: number;
}

/** Creates or repairs the bridge. */
export async function syncBridge({ owner, self, mtu }: Topology): Promise<void> {
  await enableForwarding();
  const cidr = `${gatewayOf(self)}/${self.pods.bits}`;
  const type = "bridge nf_call_iptables 1";
  const links = await ipJson<Link>("-details address");
  // The CNI plugin makes a missing bridge itself, with another MAC address than the one that running pods know.
  const isUnclaimed = links.some(({ ifname, ifalias }) => ifname === bridgeName && ifalias === undefined);
  await batch("ip", [
    ...linkCommands(links, bridgeName, type, cidr, mtu),
    ...(isUnclaimed ? [`link set ${bridgeName} address ${macOf(gatewayOf(self))} type ${type}`] : []),
    `link set ${bridgeName} alias ${owner}`,
  ]);
}

/** The VXLAN link exists only while a peer needs it. Each end has the first address of its node's pod range. */
async function syncVxlan({ self, peers, mtu }: Topology, links: readonly Link[]): Promise<void> {
  const remotes = new Map(
    peers
      .filter((peer) => !isTunnelled(self, peer) && !isDirect(self, peer))
      .map((peer) => [addressAt(peer.pods, 0), peer.address]),
  );
  if (remotes.size === 0)
    return batch("ip", links.some(({ ifname }) => ifname === vxlanName) ? [`link delete ${vxlanName}`] : []);
  await batch("ip", linkCommands(links, vxlanName, `vxlan ${vxlanSettings}`, `${addressAt(self.pods, 0)}/32`, mtu));
  const known = await ipJson<{ dst: string }>(`-4 neighbor show dev ${vxlanName} nud permanent`);
  const stale = known.map(({ dst }) => dst).filter((end) => !remotes.has(end));
  await batch("ip", [
    ...stale.map((end) => `neighbor delete ${end} dev ${vxlanName}`),
    ...[...remotes.keys()].map((end) => `neighbor replace ${end} lladdr ${macOf(end)} dev ${vxlanName} nud permanent`),
  ]);
  await batch("bridge", [
    ...stale.map((end) => `fdb delete ${macOf(end)} dev ${vxlanName}`),
    ...[...remotes].map(([end, address]) => `fdb replace ${macOf(end)} dev ${vxlanName} dst ${address}`),
  ]);
}

/** Sends the packets with {@link tunnelBit} into the WireGuard link. */
export async function routeMarked(): Promise<void> {
  // Replies come from an address whose ordinary route is on another link. The kernel uses the higher of this and the host's setting.
  writeFileSync(`/proc/sys/net/ipv4/conf/${wireGuardName}/rp_filter`, "2");
  await run(`ip route replace default dev ${wireGuardName} table ${tunnelTable}`);
  if ((await run(`ip rule list ${tunnelRule}`)) === "") await run(`ip rule add ${tunnelRule}`);
}

/** The route of {@link routeMarked} goes with the link, but its rule does not. */
async function removeTunnelRule(): Promise<void> {
  await succeeds(`ip rule delete ${tunnelRule}`);
}

/** Makes the routes and the VXLAN link match the peers. The WireGuard link is created elsewhere. */
export async function syncRoutes(topology: Topology): Promise<void> {
  const { self, range, device, udpAddress } = topology;
  const links = await ipJson<Link>("address");
  const hasWireGuard = links.some(({ ifname }) => ifname === wireGuardName);
  if (hasWireGuard && !hasTunnel(self)) {
    await removeTunnelRule();
    await run(`ip link delete ${wireGuardName}`);
  }
  await syncVxlan(topology, links);
  const peers = topology.peers.filter((peer) => hasWireGuard || !isTunnelled(self, peer));
  const tunnelled = peers.filter((peer) => isTunnelled(self, peer));
  // Requests come from the peers' ends of the tunnel. A UDP socket on all addresses would answer from this end, and not from the address that was asked.
  const ends = udpAddress === undefined ? [] : tunnelled.map(({ pods }) => addressAt(pods, 0));
  const wanted = new Set([...[range, ...peers.map(({ pods }) => pods)].map(formatCidr), ...ends]);
  const existing = await ipJson<{ dst: string }>(`route show proto ${routeProtocol}`);
  const nextHop = (peer: NetworkNode): string => {
    if (isTunnelled(self, peer)) return `dev ${wireGuardName}`;
    if (!isDirect(self, peer)) return `via ${addressAt(peer.pods, 0)} dev ${vxlanName} onlink`;
    return device === "" ? `via ${peer.address}` : `via ${peer.address} dev ${device} onlink`;
  };
  const commands = [
    ...existing.filter(({ dst }) => !wanted.has(dst)).map(({ dst }) => `route delete ${dst}`),
    // Keeps packets for unassigned ranges off the default route.
    `route replace unreachable ${formatCidr(range)}`,
    ...peers.map((peer) => `route replace ${formatCidr(peer.pods)} ${nextHop(peer)}`),
    ...ends.map((end) => `route replace ${end} dev ${wireGuardName} src ${udpAddress}`),
  ];
  await batch(
    "ip",
    commands.map((command) => `${command} proto ${routeProtocol}`),
  );
}

export async function removeLinks(): Promise<void> {
  await run(`ip route flush proto ${routeProtocol}`);
  await removeTunnelRule();
  for (const name of ownLinks) if (await succeeds(`ip link show ${name}`)) await run(`ip link delete ${name}`);
}
