/** The gossip key of a node whose machine is about to reboot on an order. Its value is the order's timeout in milliseconds. */
export const rebootingKey = "rebooting";

/** The longest timeout of an order. */
export const maxRebootMs: number = 2 * 3_600_000;

/** For how long a silent node keeps its seat and its copies because it has announced a reboot. Zero for any other. */
export function announcedRebootMs(keys: ReadonlyMap<string, string> | undefined): number {
  const ms = Number(keys?.get(rebootingKey));
  return ms > 0 ? Math.min(ms, maxRebootMs) : 0;
}
