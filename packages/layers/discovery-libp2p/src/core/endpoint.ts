import { parseAddress } from "@revoada/utils";
import { DiscoveryOptionsError } from "../errors.ts";

const multiaddrOverTcp =
  /^\/(?:ip4\/(?:\d{1,3}\.){3}\d{1,3}|ip6\/[0-9a-fA-F:.]+|dns[46]?\/[\w.-]+)\/tcp\/(\d{1,5})(?:\/p2p\/[1-9A-HJ-NP-Za-km-z]{32,128})?$/;
const ipv4 = /^(?:\d{1,3}\.){3}\d{1,3}$/;
const maxLength = 400;

/**
 * Parses an address of libp2p, this node's or another's: `host:port`, or a multiaddr over TCP with or without a peer id. Returns the multiaddr.
 * Throws `DISCOVERY_INVALID_OPTIONS`, naming `option`.
 */
export function multiaddrOf(option: string, value: string): string {
  if (value.length <= maxLength) {
    const over = multiaddrOverTcp.exec(value);
    if (over !== null && Number(over[1]) <= 65_535) return value;
    const { host, port } = parseAddress(value) ?? {};
    if (host !== undefined && !host.includes("%")) {
      if (host.includes(":")) return `/ip6/${host}/tcp/${port}`;
      return `/${ipv4.test(host) ? "ip4" : "dns"}/${host}/tcp/${port}`;
    }
  }
  throw new DiscoveryOptionsError(option, value, "host:port or a multiaddr such as /ip4/10.0.0.1/tcp/7401");
}
