/**
 * Reads the host's iptables rules, and follows packets through them. Semver does not cover this.
 *
 * @packageDocumentation
 */
export { withDockerRules } from "../core/host-firewall/docker-rules.ts";
export { parseIptables } from "../core/host-firewall/iptables.ts";
export {
  type Chain,
  type Condition,
  isInNetwork,
  type Packet,
  type Rule,
  type Table,
  tableDropping,
  type Verdict,
} from "../core/host-firewall/packet-filter.ts";
export { masqueradeBit } from "../core/port-rules.ts";
export { type IptablesListing, listIptables } from "./iptables.ts";
