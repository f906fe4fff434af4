/** Gives each address that leaves the pool a successor, which its users follow. */
import { type AddressPool, presentAddress } from "@revoada/workload/internal/objects";
import { maxPoolSize } from "./pool.ts";

/** Bounds the stored object, however often the pool moves. */
const maxMoved = 4 * maxPoolSize;

const lastOctet = (address: string): string | undefined => address.split(".")[3];

/**
 * The successors, by the addresses that they replace. `used` may have addresses outside the former pool: without one, a Service can ask for any.
 * No two addresses get the same successor, so one may get none.
 */
export function successorsOf(
  before: readonly string[],
  after: readonly string[],
  used: readonly string[],
): ReadonlyMap<string, string> {
  const leaving = before.filter((one) => !after.includes(one));
  const added = after.filter((one) => !before.includes(one));
  // Where the pools overlap, the addresses that stay keep their users, and positions count among the others.
  const counterpartOf = (address: string): string | undefined =>
    leaving.includes(address)
      ? added[leaving.indexOf(address)]
      : after.find((one) => lastOctet(one) === lastOctet(address));
  const free = new Set(after.filter((one) => !used.includes(one)));
  const successors = new Map<string, string>();
  const give = (address: string, successor: string | undefined): void => {
    if (!successors.has(address) && successor !== undefined && free.delete(successor))
      successors.set(address, successor);
  };
  const homeless = used.filter((one) => !after.includes(one));
  for (const address of homeless) give(address, counterpartOf(address));
  // From the end, because the APIs take the first address.
  for (const address of homeless) give(address, [...free].at(-1));
  // The file of an app that is not running now may ask for one of these.
  for (const address of leaving) give(address, counterpartOf(address));
  return successors;
}

/** The record of all moves so far. An address leads to its present successor in one step, and one that is back in the pool to itself. */
export function recordMoves(
  before: AddressPool,
  after: readonly string[],
  successors: ReadonlyMap<string, string>,
): Readonly<Record<string, string>> {
  const entries = [...Object.keys(before.moved ?? {}), ...successors.keys()].flatMap((former) => {
    const last = presentAddress(before, former);
    const present = successors.get(last) ?? last;
    return after.includes(present) && !after.includes(former) ? [[former, present] as const] : [];
  });
  return Object.fromEntries(entries.slice(-maxMoved));
}
