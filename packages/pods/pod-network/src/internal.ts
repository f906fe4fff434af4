/** For Revoada's own packages. Any release may change it. */
export { hasChosenWireGuard } from "./chosen-mode.ts";
export { foreignCniConfigs } from "./cni-config.ts";
export { withDockerRules } from "./core/host-firewall/docker-rules.ts";
export { parseIptables } from "./core/host-firewall/iptables.ts";
export {
  type Chain,
  type Condition,
  isInNetwork,
  type Packet,
  type Rule,
  type Table,
  tableDropping,
  type Verdict,
} from "./core/host-firewall/packet-filter.ts";
export type { NetworkLayout } from "./core/layout.ts";
export type { RoutingMode } from "./core/nodes.ts";
export type { StoredPolicy } from "./core/policies/policy.ts";
export { type HostPort, masqueradeBit } from "./core/port-rules.ts";
export { serviceEnvironment } from "./core/service-environment.ts";
export type { Endpoint } from "./core/services.ts";
export { hasPolicyRules } from "./firewall.ts";
export { whyTooOld } from "./host-checks.ts";
export { listIptables } from "./host-firewall/iptables.ts";
export { whyNoKernelNetwork } from "./kernel-network.ts";
export { withdrawNode } from "./pod-range.ts";
export { selectsPod } from "./policies/policy-firewall.ts";
export { askFromHost, type Echo, type EchoResult, type LossSample } from "./probes/echo.ts";
export { ProbeEndpoint } from "./probes/probe-endpoint.ts";
export { readResolvConf, readUpstreams } from "./resolv-conf.ts";
export type { WireGuardOptions } from "./wireguard-keys.ts";
