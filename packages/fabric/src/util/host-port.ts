/** A parsed address. An IPv6 host has no brackets. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

const maxAddressLength = 261;

/** Parses `host:port` or `[v6]:port`. Returns undefined for anything else. */
export function parseAddress(address: unknown): HostPort | undefined {
  if (typeof address !== "string" || address.length > maxAddressLength) return undefined;
  const match = /^(?:\[([0-9a-fA-F:.]+(?:%[\w.-]+)?)\]|([\w.-]+)):(\d{1,5})$/.exec(address);
  if (match === null) return undefined;
  const host = match[1] ?? match[2];
  const port = Number(match[3]);
  if (host === undefined || port > 65_535 || (match[1] !== undefined && !host.includes(":"))) return undefined;
  return { host, port };
}

/** The opposite of {@link parseAddress}. */
export function formatAddress(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Splits an address that was validated before. */
export function splitAddress(address: string): HostPort {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(address.slice(colon + 1)) };
}

/** The host of `host:port`, without the brackets of an IPv6 address. */
export function hostOf(address: string): string {
  return splitAddress(address).host;
}

/** True if `host:port` is on loopback. */
export function isLoopback(address: string): boolean {
  return /^(127\.|::1$|localhost$)/.test(hostOf(address));
}
