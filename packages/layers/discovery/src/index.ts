/**
 * Finds addresses of other nodes: from configured seeds, from the DNS, and from any other source of hints.
 *
 * {@link staticSeeds} and {@link dnsDiscovery} implement the `Discovery` of `@revoada/fabric`; {@link PeerFinder} merges the hints of any number of
 * sources. Hints are not trusted: a node proves its key when it is dialled.
 *
 * @packageDocumentation
 */
export { dnsDiscovery, type DnsDiscoveryOptions } from "./dns-discovery.ts";
export { PeerFinder, type PeerFinderOptions } from "./peer-finder.ts";
export { staticSeeds, type StaticSeedsOptions } from "./static-seeds.ts";
