/** Options of `processes()`. */
export interface ProcessOptions {
  /** Lets programs run as the user of this process, with its `PATH`. They can then read the data directory. */
  readonly ownUser?: boolean | undefined;
  /** Further user and group ids that programs may run as. */
  readonly ids?: readonly { readonly from: number; readonly to: number }[] | undefined;
}

/** Routes between pods, Services and DNS. */
export interface PodNetworkOptions {
  /**
   * `auto` changes the host's network only for a container runtime. `off` leaves it to another CNI plugin. All nodes must use `wireguard`, or none.
   * Default: `auto`, with WireGuard between the nodes that have it, and `wireguard` once all do.
   */
  readonly mode?: "auto" | "direct" | "vxlan" | "wireguard" | "off" | undefined;
  /** Must be the same on every node. Default: `10.244.0.0/16`. */
  readonly range?: string | undefined;
  readonly cniConfigDir?: string | undefined;
  readonly resolvConf?: string | undefined;
}
