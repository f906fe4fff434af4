/**
 * Enforces NetworkPolicies with nftables.
 *
 * @packageDocumentation
 */
export type { PolicyPod } from "../core/policies/pod-index.ts";
export {
  type PolicyCoverage,
  PolicyFirewall,
  type PolicyFirewallOptions,
  type PolicyState,
  selectsPod,
  type StoredPolicy,
} from "./policy-firewall.ts";
