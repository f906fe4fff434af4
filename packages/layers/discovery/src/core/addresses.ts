import type { Address } from "@revoada/fabric";
import { parseAddress } from "@revoada/utils";

/** `host:port` or `[v6]:port`, with a port that can be dialled. */
export function isAddress(value: unknown): value is Address {
  return (parseAddress(value)?.port ?? 0) > 0;
}

/**
 * True for the IP of a single host: not unspecified, multicast or broadcast. Otherwise a DNS answer could make every node send to a whole network.
 */
export function isUnicast(ip: string): boolean {
  const four = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(ip);
  if (four !== null) {
    const parts = four.slice(1).map(Number);
    const first = parts[0] ?? 0;
    return parts.every((part) => part <= 255) && first !== 0 && first < 224;
  }
  if (!/^[0-9a-fA-F:]+(?:\d{1,3}(?:\.\d{1,3}){3})?(?:%[\w.-]+)?$/.test(ip) || !ip.includes(":")) return false;
  const isUnspecified = /^[0:]+(?:%[\w.-]+)?$/.test(ip);
  return !isUnspecified && !/^ff/i.test(ip);
}
