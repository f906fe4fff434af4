/**
 * Pod routes, Service addresses and cluster DNS.
 *
 * @packageDocumentation
 */
export type { NoticeRoute } from "./arp-relay.ts";
export type { DnsClient } from "./core/scoped-names.ts";
export { ServiceIndex } from "./core/service-index.ts";
export { type NetworkObject, readServices, type Service } from "./core/services.ts";
export { DnsClients, type DnsClientsOptions } from "./dns-clients.ts";
export type { SocketAddress } from "./dns-forwarder.ts";
export { type DnsClientLookup, DnsServer, type OutsideAccess } from "./dns-server.ts";
export { FloatingLinks } from "./floating-links.ts";
export {
  KernelNetwork,
  type KernelNetworkOptions,
  type KernelNetworkState,
  removeKernelNetwork,
} from "./kernel-network.ts";
export { type NetworkState, NodePortProxy } from "./node-port-proxy.ts";
export { whyNoWireGuard } from "./wireguard-support.ts";
