/** A socket of the host that is not on loopback, or the host port of a container. */
export interface Listener {
  /** Empty for all addresses. */
  readonly address: string;
  readonly protocol: string;
  readonly port: number;
  /** Undefined for a container. */
  readonly uid?: number;
  /** Where the port leads, if not to the node's own address: a container. */
  readonly target?: { readonly address: string; readonly port: number };
}
