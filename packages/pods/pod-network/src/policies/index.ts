/**
 * Enforces NetworkPolicies with nftables.
 *
 * @packageDocumentation
 */
export type { PolicyPod } from "../core/policies/pod-index.ts";
export type { StoredPolicy } from "../core/policies/policy.ts";
export {
  type PolicyCoverage,
  PolicyFirewall,
  type PolicyFirewallOptions,
  type PolicyState,
  selectsPod,
} from "./policy-firewall.ts";
