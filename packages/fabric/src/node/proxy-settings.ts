import { BlockList, isIP } from "node:net";

/** Environment variables, such as `process.env`. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** The host and port that a URL connects to. An IPv6 address has no brackets. */
export function endpointOf({ hostname, port, protocol }: URL): { readonly host: string; readonly port: number } {
  return { host: hostname.replace(/^\[(.*)\]$/, "$1"), port: Number(port || (protocol === "https:" ? 443 : 80)) };
}

function isInNetwork(address: string, network: string, bits: number | undefined): boolean {
  const version = isIP(address);
  const maxBits = version === 4 ? 32 : 128;
  if (version === 0 || version !== isIP(network) || (bits ?? 0) > maxBits) return false;
  const list = new BlockList();
  list.addSubnet(network, bits ?? maxBits, version === 4 ? "ipv4" : "ipv6");
  return list.check(address, version === 4 ? "ipv4" : "ipv6");
}

function isExempt(entry: string, host: string, port: number): boolean {
  if (entry === "*") return true;
  const [, network, bits] = /^([^/]+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (network !== undefined) return isInNetwork(host, network, Number(bits));
  const [, name = entry, onlyPort] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (onlyPort !== undefined && Number(onlyPort) !== port) return false;
  if (isIP(host) !== 0) return isInNetwork(host, name, undefined);
  const domain = name.replace(/^\*\./, ".");
  return domain.startsWith(".") ? host.endsWith(domain) : host === domain || host.endsWith(`.${domain}`);
}

/**
 * The proxy for a URL, by `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` in either case. Throws for a proxy that is not HTTP or HTTPS.
 *
 * The variables mean what they mean to Go's `net/http`, since containerd and Nomad read them that way. Loopback never uses a proxy.
 */
export function proxyFor(url: URL, variables: Variables): URL | undefined {
  const read = (name: string): string => variables[name.toUpperCase()] || variables[name] || "";
  const name = url.protocol === "https:" ? "https_proxy" : "http_proxy";
  const setting = read(name).trim();
  const { host, port } = endpointOf(url);
  const exempt = [
    "127.0.0.0/8",
    "::1",
    ...read("no_proxy")
      .toLowerCase()
      .split(/[\s,]+/),
  ].filter(Boolean);
  if (setting === "" || host === "localhost" || exempt.some((entry) => isExempt(entry, host, port))) return undefined;
  const proxy = URL.parse(setting.includes("://") ? setting : `http://${setting}`);
  // The value may hold a password, so it is not quoted.
  if (proxy === null || !/^https?:$/.test(proxy.protocol))
    throw new Error(`${name.toUpperCase()} is not an http:// or https:// URL`);
  return proxy;
}
