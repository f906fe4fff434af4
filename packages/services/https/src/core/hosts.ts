/** Host names, and when two of them can mean the same server. */

const maxNameLength = 253;
const label = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/;

/** Only the Kubernetes API validates Ingresses, so other spellings can be stored. */
export function normalizeHost(host: string): string {
  return host.trim().toLowerCase().replace(/\.$/, "");
}

export function isWildcard(host: string): boolean {
  return host.startsWith("*.");
}

/** The wildcard that matches a host. A wildcard is its own. */
export function wildcardOf(host: string): string {
  return host.replace(/^[^.]*/, "*");
}

/** The name that an authority validates for a host. */
export function identifierOf(host: string): string {
  return isWildcard(host) ? host.slice(2) : host;
}

/** False also for an IP address. */
export function isDnsName(name: string): boolean {
  return name.length <= maxNameLength && name.split(".").every((part) => label.test(part)) && !/(^|\.)\d+$/.test(name);
}

export function covers(names: readonly string[], host: string): boolean {
  return names.includes(host) || names.includes(wildcardOf(host));
}

/** Let's Encrypt refuses an order with both a wildcard and a name that it matches. */
export function namesToOrder(hosts: readonly string[]): readonly string[] {
  return hosts.filter((host) => isWildcard(host) || !hosts.includes(wildcardOf(host)));
}
