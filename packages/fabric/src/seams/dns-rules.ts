import type { ResourceRef } from "../objects/resource.ts";

/** The ConfigMap in which an operator extends cluster DNS, as on k3s and AKS. */
export const customDnsRef: ResourceRef & { readonly namespace: string } = {
  kind: "ConfigMap",
  namespace: "kube-system",
  name: "coredns-custom",
};

/** What an operator adds to cluster DNS. Names are in lower case, without a final dot. */
export interface DnsRules {
  readonly hosts: readonly DnsHost[];
  /** In the order in which they are tried. */
  readonly rewrites: readonly DnsRewrite[];
  readonly forwards: readonly DnsForward[];
}

/** A name with a fixed address. */
export interface DnsHost {
  readonly name: string;
  /** IPv4 or IPv6. */
  readonly address: string;
  /** Default: that of the cluster's records. */
  readonly ttlSeconds?: number | undefined;
  /** True if a reverse lookup of an IPv4 address finds it. */
  readonly hasReverse: boolean;
}

/** Answers for one name with the records of another. */
export interface DnsRewrite {
  /** Undefined for a name that it does not match. */
  readonly apply: (name: string) => string | undefined;
  /** True if later rewrites get its result. */
  readonly continues: boolean;
}

/** The name servers of a domain. */
export interface DnsForward {
  /** Empty for all names. */
  readonly domain: string;
  /** Empty for the node's own. */
  readonly servers: readonly { readonly host: string; readonly port: number }[];
}
