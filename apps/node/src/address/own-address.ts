/** Which of the machine's addresses a node listens at. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { defaultPort } from "@revoada/host/internal/client";
import { isLoopback, isPublicIpv4, splitAddress } from "@revoada/utils";
import type { NodeConfig } from "../config/node-config.ts";
import { chooseAddress, type HostAddress } from "../setup/host-address.ts";

type Settings = Pick<NodeConfig, "interface" | "listen">;

/** A DHCP client takes a link-local address when no server answers. */
function isUsable({ address }: HostAddress): boolean {
  return !address.startsWith("169.254.");
}

/** A /32 beside another address is a virtual one, as keepalived adds. */
function addressesOn(link: string, addresses: readonly HostAddress[]): readonly HostAddress[] {
  const all = addresses.filter((one) => one.link === link && isUsable(one));
  const inSubnet = all.filter(({ cidr }) => !cidr.endsWith("/32"));
  return inSubnet.length > 0 ? inSubnet : all;
}

/**
 * The address of a node that follows `link` and had `previous`. It keeps that one for as long as the link has it. If the link has none, `previous` counts
 * on any link: this one was renamed, or put into a bridge.
 */
export function addressOnLink(
  link: string,
  previous: string | undefined,
  addresses: readonly HostAddress[],
): HostAddress | undefined {
  const own = addressesOn(link, addresses);
  const isPrevious = ({ address }: HostAddress): boolean => address === previous;
  return own.find(isPrevious) ?? own[0] ?? addresses.find(isPrevious);
}

function portOf(listen: string | undefined): number {
  return listen === undefined ? defaultPort : splitAddress(listen).port;
}

/** With `interface`, the setting `listen` gives only the port. */
export function listenAt(address: string, { listen }: Settings): string {
  return `${address}:${portOf(listen)}`;
}

/** libp2p takes the port after the peers', so that a firewall can open it. 0 is any. */
export function searchPortOf({ listen }: Settings): number {
  const port = portOf(listen);
  return port === 0 || port === 65_535 ? 0 : port + 1;
}

/** The host of `listen` if it is one IPv4 address, which a machine can lose. */
export function fixedAddressOf(listen: string | undefined): string | undefined {
  if (listen === undefined || isLoopback(listen)) return undefined;
  const { host } = splitAddress(listen);
  return isIPv4(host) && host !== "0.0.0.0" ? host : undefined;
}

/** Unlike the list of addresses, this includes links without a carrier. */
export async function canBind(address: string): Promise<boolean> {
  const socket = createSocket("udp4").bind(0, address);
  try {
    await once(socket, "listening");
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "EADDRNOTAVAIL";
  } finally {
    socket.close();
  }
}

/** WireGuard, TUN and PPP links have no MAC address. A TAP link has one. */
function isTunnel(link: string): boolean {
  return networkInterfaces()[link]?.[0]?.mac === "00:00:00:00:00:00" || existsSync(`/sys/class/net/${link}/tun_flags`);
}

/** The link of an address that a router of a LAN may have handed out. Undefined for a public one, for a VPN, and where the link has several. */
export function lanLinkOf(
  address: string,
  addresses: readonly HostAddress[],
  isVpn: (link: string) => boolean = isTunnel,
): string | undefined {
  const own = addresses.find((one) => one.address === address);
  if (own === undefined || isPublicIpv4(address) || /\/3[12]$/.test(own.cidr)) return undefined;
  // A label, such as eth0:1, is given by hand.
  if (own.link.includes(":") || isVpn(own.link)) return undefined;
  const [only, other] = addressesOn(own.link, addresses);
  return only === own && other === undefined ? own.link : undefined;
}

/** What is wrong and what helps, as `doctor` shows them. */
export interface AddressProblem {
  readonly detail: string;
  readonly remedy: string;
}

export function sentenceOf({ detail, remedy }: AddressProblem): string {
  return `${detail}: ${remedy}`;
}

/** The link that the owner most likely means. */
function likelyAddress(addresses: readonly HostAddress[]): HostAddress | undefined {
  const chosen = chooseAddress([], addresses.filter(isUsable));
  return addresses.find(({ address }) => address === chosen);
}

const restart = "then run: systemctl restart revoada";

export function noAddressOn(link: string, addresses: readonly HostAddress[]): AddressProblem {
  const other = likelyAddress(addresses);
  const wait = "check its cable and its DHCP server";
  return {
    detail: `the link ${link} is down or has no IPv4 address`,
    remedy:
      other === undefined
        ? wait
        : `${wait}. If it is now called ${other.link}, write "interface: ${other.link}" in the settings, ${restart}`,
  };
}

export function linkRenamed(link: string, { link: actual, address }: HostAddress): AddressProblem {
  return {
    detail: `the address ${address} is on ${actual}, not on ${link}, so the node cannot follow it`,
    remedy: `write "interface: ${actual}" in the settings, ${restart}`,
  };
}

export function fixedAddressGone(listen: string, addresses: readonly HostAddress[]): AddressProblem {
  const { host, port } = splitAddress(listen);
  const detail = `this machine does not have the node's fixed address ${host}`;
  const other = likelyAddress(addresses);
  if (other === undefined) return { detail, remedy: "check its cable and its DHCP server" };
  const portLine = port === defaultPort ? "" : ` and "listen: 0.0.0.0:${port}"`;
  return {
    detail: `${detail}, but ${other.address} on ${other.link}`,
    remedy: `to follow that link's address, replace "listen: ${listen}" in the settings by "interface: ${other.link}"${portLine}, ${restart}`,
  };
}
