import { open } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import { succeeds } from "./command.ts";
import { isLoopback } from "./core/ipv4.ts";
import { wireGuardName } from "./core/wireguard.ts";

async function hasTunDevice(): Promise<boolean> {
  await using device = await open("/dev/net/tun", "r+").catch(ignore("the failure is the answer"));
  return device !== undefined;
}

/** Why the node at this address cannot have a WireGuard link; undefined if it can. Leaves the host as it was. */
export async function whyNoWireGuard(address: string): Promise<string | undefined> {
  if (isLoopback(address)) return "no other machine reaches this node";
  if (!(await succeeds("wg --version"))) return "install wireguard-tools";
  // The link goes with the namespace.
  if (await succeeds(`unshare --net ip link add ${wireGuardName} type wireguard`)) return undefined;
  if (!(await succeeds("wireguard-go --version"))) return "the kernel has no WireGuard, so install wireguard-go";
  return (await hasTunDevice()) ? undefined : "the kernel has no WireGuard, and wireguard-go cannot open /dev/net/tun";
}
