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
  /** Sets a pool also if no node could hold it, or if it has no place for a Service's `loadBalancerIP`. */
  readonly force?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

/** An address in use that has left the pool. */
export interface AddressMove {
  readonly from: string;
  /** Absent if the pool has no free address in its place. */
  readonly to?: string | undefined;
  /** `api`, and Services as `namespace/name`. */
  readonly users: readonly string[];
  /** The Services among them that ask for it by `loadBalancerIP`. */
  readonly pinned: readonly string[];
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
    /** Present if no node can serve it as things are: the cause, and the command that helps. */
    readonly remedy?: string | undefined;
  }[];
  /** The load balancers without an address. */
  readonly pending: readonly { readonly service: string; readonly reason: string }[];
  /** Only in the answer to an order: what it has moved. */
  readonly moves?: readonly AddressMove[] | undefined;
  /** Likewise: the address that the APIs have left. */
  readonly formerApi?: string | undefined;
  /** Likewise: the named witness, if it is outside the nodes' subnets and was given up. */
  readonly formerWitness?: string | undefined;
}
