import { isLoopback } from "@revoada/utils";
import type { NodeConfig } from "../config/node-config.ts";
import { usesPodNetwork } from "../doctor/subject.ts";
import { SetupRefusedError } from "../errors.ts";
import { hasIpv4, type HostAddress, hostAddresses } from "./host-address.ts";

/** Throws if a new node would need an IPv4 address, and the machine has none. Nodes that only run processes can do with IPv6. */
export function requireIpv4(config: NodeConfig, addresses: readonly HostAddress[] = hostAddresses()): void {
  const { listen } = config;
  if (hasIpv4(addresses) || (listen !== undefined && (isLoopback(listen) || !usesPodNetwork(config)))) return;
  if (addresses.some(({ address }) => listen?.startsWith(`${address}:`))) return;
  throw new SetupRefusedError(
    "this machine has no IPv4 address, which containers and Services need: give it one, also of a private network or a VPN. " +
      "To run only processes over IPv6, give --listen [ADDRESS]:7400 --containers off",
  );
}
