/** A change of the cluster's floating addresses. What is left out stays. */
export interface AddressOrder {
  /** Each is `FIRST-LAST`, a CIDR or one address. An empty list removes the pool. */
  readonly pool?: readonly string[] | undefined;
  /** The address of the APIs: one of the pool, `auto` for its first, or `none`. */
  readonly api?: string | undefined;
  /** The host whose ARP answers let a holder keep its address without a quorum: an address, `auto` for the gateway, or `none`. */
  readonly witness?: string | undefined;
  /** False leaves LoadBalancer Services to another controller. */
  readonly loadBalancer?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

/** The cluster's floating addresses, as one node sees them. */
export interface AddressReport {
  readonly pool: readonly string[];
  readonly api?: string | undefined;
  readonly witness: string;
  readonly loadBalancer: boolean;
  /** How many addresses have no user. */
  readonly free: number;
  readonly addresses: readonly {
    readonly address: string;
    /** `api`, and Services as `namespace/name`. */
    readonly users: readonly string[];
    readonly holder?: string | undefined;
    readonly witnesses: readonly string[];
    readonly problem?: string | undefined;
    /** True if it has a holder, and answers none of the nodes that probe it. */
    readonly isUnreachable?: boolean | undefined;
  }[];
  /** The load balancers without an address. */
  readonly pending: readonly { readonly service: string; readonly reason: string }[];
}
