import { type Cidr, formatCidr } from "./ipv4.ts";
import { bridgeName, type Chain } from "./nft-table.ts";
import type { NetworkNode } from "./nodes.ts";

export const wireGuardName = "revoada-wg";
/** Not 51820, which a VPN of the host is likely to have. */
export const wireGuardPort = 7398;
/** The IPv4, UDP and WireGuard headers, and the authentication tag. */
export const wireGuardOverheadBytes = 60;
/** Also makes a new link shake hands at once. Its peers would otherwise send into their old session for 15 s. */
const keepaliveSeconds = 25;

/** The public key in a node's annotation, in base64. */
export function publicKeyOf({ signedKey = "" }: NetworkNode): string {
  return signedKey.split(" ", 1).join("");
}

/** The input of `wg setconf`. A peer may send from its own pod range only, and one that `hosts` names from its own address too. */
export function wireGuardConfig(
  privateKey: string,
  peers: readonly NetworkNode[],
  hosts: readonly string[] = [],
): string {
  const networksOf = ({ name, pods, address }: NetworkNode): readonly string[] =>
    hosts.includes(name) ? [formatCidr(pods), `${address}/32`] : [formatCidr(pods)];
  // A node can sign a copy of another's public key. Without an endpoint, the one with the private key makes contact.
  const sections = [...Map.groupBy(peers, publicKeyOf)].flatMap(([key, nodes]) => [
    "[Peer]",
    `PublicKey = ${key}`,
    `AllowedIPs = ${nodes.flatMap(networksOf).join(", ")}`,
    ...(nodes.length === 1 ? nodes.map(({ address }) => `Endpoint = ${address}:${wireGuardPort}`) : []),
    `PersistentKeepalive = ${keepaliveSeconds}`,
  ]);
  return ["[Interface]", `PrivateKey = ${privateKey}`, `ListenPort = ${wireGuardPort}`, ...sections, ""].join("\n");
}

/** The mode `wireguard` keeps pod addresses off the host's other links, whatever the routes say. Links are matched by name, because the tunnel may be missing. */
export function wireGuardChains(self: NetworkNode, range: Cidr): readonly (readonly [string, Chain])[] {
  const dropPlaintext = (link: "iifname" | "oifname"): string[] => {
    const elsewhere = ["lo", bridgeName, wireGuardName].map((name) => `${link} != "${name}"`).join(" ");
    return ["saddr", "daddr"].map((field) => `ip ${field} ${formatCidr(range)} ${elsewhere} drop`);
  };
  return Object.entries({
    // Before and after address translation, where traffic with the outside has no pod address.
    ...(self.mode === "wireguard" && {
      "wireguard-in": { hook: "type filter hook prerouting priority -300", rules: dropPlaintext("iifname") },
      "wireguard-out": { hook: "type filter hook postrouting priority 200", rules: dropPlaintext("oifname") },
    }),
    // Peers would drop the packets of a program that binds to the node's address.
    "wireguard-source": {
      hook: "type nat hook postrouting priority 101",
      rules: [`oifname "${wireGuardName}" ip saddr != ${formatCidr(self.pods)} masquerade fully-random`],
    },
    // Pods that started under another mode keep their larger MTU.
    "wireguard-mss": {
      hook: "type filter hook forward priority -150",
      rules: [`oifname "${wireGuardName}" tcp flags syn tcp option maxseg size set rt mtu`],
    },
  });
}
