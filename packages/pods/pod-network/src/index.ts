/**
 * Pod routes, Service addresses and cluster DNS.
 *
 * @packageDocumentation
 */
export { hasChosenWireGuard } from "./chosen-mode.ts";
export { foreignCniConfigs } from "./cni-config.ts";
export type { NameScope } from "./core/dns-scopes.ts";
export type { RoutingMode } from "./core/nodes.ts";
export type { StoredPolicy } from "./core/policies/policy.ts";
export type { HostPort } from "./core/port-rules.ts";
export type { DnsClient } from "./core/scoped-names.ts";
export { serviceEnvironment } from "./core/service-environment.ts";
export { ServiceIndex } from "./core/service-index.ts";
export { type Endpoint, type NetworkObject, readServices, type Service, type ServicePort } from "./core/services.ts";
export { DnsClients, type DnsClientsOptions } from "./dns-clients.ts";
export type { SocketAddress } from "./dns-forwarder.ts";
export { type DnsClientLookup, DnsServer, type OutsideAccess } from "./dns-server.ts";
export { FloatingLinks } from "./floating-links.ts";
export { droppingFirewall, droppingTable, whyTooOld } from "./host-checks.ts";
export { hasPolicyRules } from "./firewall.ts";
export {
  KernelNetwork,
  type KernelNetworkOptions,
  type KernelNetworkState,
  removeKernelNetwork,
  whyNoKernelNetwork,
} from "./kernel-network.ts";
export { type NetworkState, NodePortProxy } from "./node-port-proxy.ts";
export { withdrawNode } from "./pod-range.ts";
export { readResolvConf, readUpstreams, type ResolvConf } from "./resolv-conf.ts";
export type { WireGuardOptions } from "./wireguard-keys.ts";
export { whyNoWireGuard } from "./wireguard-support.ts";
