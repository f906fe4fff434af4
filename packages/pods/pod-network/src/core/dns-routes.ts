import type { DnsForward, DnsHost, DnsRules } from "@revoada/fabric";
import { type DnsRecord, reverseNameOf } from "./dns-zone.ts";
import { isAddress } from "./ipv4.ts";

export const noDnsRules: DnsRules = { hosts: [], rewrites: [], forwards: [] };

/** A record of an operator's host. */
export type HostRecord = DnsRecord & { readonly ttl?: number };

function recordsOf({ name, address, ttlSeconds, hasReverse }: DnsHost): readonly (readonly [string, HostRecord])[] {
  const ttl = ttlSeconds === undefined ? {} : { ttl: ttlSeconds };
  if (!isAddress(address)) return [[name, { type: "AAAA", data: address, ...ttl }]];
  const forward = [name, { type: "A", data: address, ...ttl }] as const;
  return hasReverse ? [forward, [reverseNameOf(address), { type: "PTR", data: name, ...ttl }]] : [forward];
}

/** Looks names up in an operator's rules. */
export class DnsRoutes {
  readonly rules: DnsRules;
  /** By name, and by type and data, because a host may be listed twice. */
  readonly #records = new Map<string, Map<string, HostRecord>>();
  readonly #servers: ReadonlyMap<string, DnsForward["servers"]>;

  constructor(rules: DnsRules) {
    this.rules = rules;
    for (const [name, record] of rules.hosts.flatMap(recordsOf)) {
      const known = this.#records.get(name) ?? new Map<string, HostRecord>();
      this.#records.set(name, known.set(JSON.stringify([record.type, record.data]), record));
    }
    // The first forward of a domain counts.
    this.#servers = new Map(rules.forwards.toReversed().map(({ domain, servers }) => [domain, servers]));
  }

  /** The name whose records answer a question; undefined if no rewrite matches. */
  rewritten(asked: string): string | undefined {
    let result: string | undefined;
    for (const { apply, continues } of this.rules.rewrites) {
      const next = apply(result ?? asked.toLowerCase());
      result = next ?? result;
      if (next !== undefined && !continues) break;
    }
    return result;
  }

  /** Undefined unless the name is that of a host. */
  records(name: string): readonly HostRecord[] | undefined {
    const records = this.#records.get(name.toLowerCase());
    return records && [...records.values()];
  }

  /** The servers of the first name that is in a stub domain, or else those for all names. Empty for the node's own. */
  serversOf(...names: readonly string[]): DnsForward["servers"] {
    for (const name of names) {
      const labels = name.toLowerCase().split(".");
      for (const start of labels.keys()) {
        const servers = this.#servers.get(labels.slice(start).join("."));
        if (servers !== undefined) return servers;
      }
    }
    return this.#servers.get("") ?? [];
  }
}
