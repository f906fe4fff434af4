import type { DnsForward } from "@revoada/fabric";
import { CorefileError, type Directive } from "./syntax.ts";
import { type Ignore, isInZone, serverOf, zoneOf } from "./values.ts";

/** As in CoreDNS. */
const maxServers = 15;
const clusterDomain = "cluster.local";
const inClear =
  "these queries would go to other servers in clear. Run a resolver that encrypts as a Service, and forward to its cluster IP";

/** `forward FROM SERVER…`, for the names of FROM that are in one of the zones. */
export function forwardsOf(directive: Directive, zones: readonly string[], ignore: Ignore): readonly DnsForward[] {
  const [, source = "", ...targets] = directive.words;
  if (targets.length === 0 || targets.length > maxServers)
    throw new CorefileError(
      directive,
      `expected forward DOMAIN and 1 to ${maxServers} servers, as in forward . 192.0.2.1`,
    );
  const from = zoneOf(source);
  if (from === undefined) throw new CorefileError(directive, `"${source}" is not a domain name`);
  const usesNode = targets.join() === "/etc/resolv.conf";
  const foreign = usesNode ? undefined : targets.find((one) => /^(\/|(?!dns:)\w+:\/\/)/.test(one));
  if (foreign !== undefined) {
    const isEncrypted = targets.some((one) => /^(?!dns:)\w+:\/\//.test(one));
    ignore(directive, `forward to ${foreign}`, isEncrypted ? inClear : undefined);
    return [];
  }
  for (const option of directive.block ?? []) ignore(option, `the option ${option.words[0]}`);
  const servers = usesNode ? [] : targets.map((one) => serverOf(one, directive));
  const domains = zones
    .flatMap((zone) => (isInZone(from, zone) ? from : isInZone(zone, from) ? zone : []))
    .filter((domain) => !isInZone(domain, clusterDomain));
  if (domains.length === 0) ignore(directive, `a forward outside its zone or inside ${clusterDomain}`);
  return domains.map((domain) => ({ domain, servers }));
}
