import { arrivalAddressOf } from "@revoada/utils/node";
import type { Arrivals } from "./core/own-addresses.ts";

/** Finds where the packets for those of this machine's addresses arrive that no link has. */
export async function findArrivals(addresses: readonly string[]): Promise<Arrivals> {
  const pairs = await Promise.all(addresses.map(async (outer) => [outer, await arrivalAddressOf(outer)] as const));
  return new Map(pairs.filter(([outer, inner]) => inner !== outer));
}
