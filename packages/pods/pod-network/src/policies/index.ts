/**
 * Enforces NetworkPolicies with nftables.
 *
 * @packageDocumentation
 */
export {
  type PolicyCoverage,
  PolicyFirewall,
  type PolicyFirewallOptions,
  type PolicyState,
} from "./policy-firewall.ts";
