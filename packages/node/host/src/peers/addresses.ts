import type { Address, Clock } from "@revoada/fabric";
import { splitAddress } from "@revoada/utils";
import { ownInterfaces } from "@revoada/utils/node";

const maxAddresses = 16;

/** This host's addresses, without loopback and link-local ones. */
function hostAddresses(): readonly string[] {
  return ownInterfaces()
    .filter(
      ({ internal, address, family }) => !internal && !(family === "IPv6" && address.toLowerCase().startsWith("fe80")),
    )
    .toSorted((a, b) => a.family.localeCompare(b.family))
    .map(({ address, family }) => (family === "IPv6" ? `[${address}]` : address));
}

/** Lists the host's addresses at most once a second. Gossip asks in every round, and the cost grows with the number of pods. */
export function cachedHostAddresses(
  clock: Clock,
  list: () => readonly string[] = hostAddresses,
): () => readonly string[] {
  let cached: { readonly addresses: readonly string[]; readonly untilMs: number } | undefined;
  return () => {
    const nowMs = clock.monotonicMs();
    if (cached === undefined || nowMs >= cached.untilMs) cached = { addresses: list(), untilMs: nowMs + 1_000 };
    return cached.addresses;
  };
}

/**
 * The addresses to advertise: `--advertise` (port 0 means the bound port), else the listen address. A wildcard expands
 * to the host's addresses.
 */
export function advertisedAddresses(
  advertise: Address | undefined,
  listening: readonly Address[],
  hosts: () => readonly string[] = hostAddresses,
): readonly Address[] {
  const portOf = (address: Address): string => String(splitAddress(address).port);
  if (advertise !== undefined) {
    const [real] = listening;
    return [real !== undefined && portOf(advertise) === "0" ? advertise.replace(/0$/, portOf(real)) : advertise];
  }
  const expanded = listening.flatMap((address) => {
    const anywhere = address.startsWith("0.0.0.0:") || address.startsWith("[::]:");
    if (!anywhere) return [address];
    const v4Only = address.startsWith("0.0.0.0:");
    const found = hosts().filter((host) => !v4Only || !host.startsWith("["));
    // Fall back to loopback on a host without a network.
    return (found.length > 0 ? found : ["127.0.0.1"]).map((host) => `${host}:${portOf(address)}`);
  });
  return [...new Set(expanded)].slice(0, maxAddresses);
}
