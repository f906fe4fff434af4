import { isLocalAddress } from "@revoada/fabric/node";
import { ignore } from "@revoada/fabric/unstable/failures";
import { run } from "./command.ts";
import { isAddress } from "./core/ipv4.ts";
import type { Arrivals } from "./core/own-addresses.ts";

/**
 * Finds where the packets for this machine's addresses arrive. A one-to-one NAT translates the source of the machine's own packets too, so it is the
 * source of the route to the outer address. This only reads the routing table.
 */
export async function findArrivals(addresses: readonly string[]): Promise<Arrivals> {
  const arrivals = new Map<string, string>();
  for (const address of new Set(addresses.filter((one) => !isLocalAddress(one)))) {
    const routes = await run(`ip -json route get ${address}`).catch(ignore("without a route no reply leaves", "[]"));
    const [{ prefsrc } = {}] = JSON.parse(routes) as readonly { readonly prefsrc?: unknown }[];
    if (isAddress(prefsrc) && prefsrc !== address) arrivals.set(address, prefsrc);
  }
  return arrivals;
}
