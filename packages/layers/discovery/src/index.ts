/**
 * Finds addresses of other nodes: from configured seeds, from the DNS, and from any other source of hints.
 *
 * {@link staticSeeds} and {@link dnsDiscovery} implement the `Discovery` of `@revoada/fabric`; {@link PeerFinder} merges the hints of any number of
 * sources. Hints are not trusted: a node proves its key when it is dialled.
 *
 * @packageDocumentation
 */
export { dnsDiscovery, type DnsDiscoveryOptions } from "./dns-discovery.ts";
export { DiscoverySourceError } from "./errors.ts";
export { PeerFinder, type Identified, type PeerFinderOptions } from "./peer-finder.ts";
export { staticSeeds, type StaticSeedsOptions } from "./static-seeds.ts";
export type { SourceOptions } from "./repeated-look.ts";
export type { BookLimits } from "./core/hint-book.ts";
export { parseSeed } from "./core/seed.ts";
export { parseDnsQuestion, type DnsQuestion } from "./core/dns-question.ts";
export type { Pace } from "./core/pace.ts";
