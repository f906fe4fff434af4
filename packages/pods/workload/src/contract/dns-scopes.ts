/** Names that only some pods see, as on Docker's networks. */

/** Begins the label that puts a pod on a network of its namespace. */
export const networkLabelPrefix: string = "network.compose.revoada.dev/";
/** Begins the label that puts a pod on a network of all namespaces. */
export const sharedNetworkLabelPrefix: string = "shared-network.compose.revoada.dev/";
/** On a Service: a JSON list of {@link DnsScope}. */
export const dnsScopesAnnotation: string = "revoada.dev/dns-scopes";

/** Names of a Service, and the pods for which they resolve. */
export interface DnsScope {
  /** `LABEL=VALUE`. It selects pods of other namespaces only if the label is that of a shared network. */
  readonly pods: string;
  readonly names: readonly string[];
  /** The names also resolve as `NAME.NETWORK`. A scope without a network goes before the others. */
  readonly network?: string;
}
