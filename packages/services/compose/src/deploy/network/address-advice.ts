/** What to advise about a project's addresses: a pool in a LAN, and DNS records where no machine could hold one. */
import { isPublicIpv4 } from "@revoada/utils";
import { type Node, suitsPool } from "@revoada/workload/internal/objects";

export interface AddressAdvice {
  /** For ports that get no address. */
  readonly taken: string;
  /** For an app at the nodes' own addresses. */
  readonly fixed: string;
  /** For ports that answer only where their pods run. */
  readonly following: string;
}

const setPool = "revoada address set --pool FIRST-LAST";

const poolAdvice: AddressAdvice = {
  taken: `Publish others, or run on a master: ${setPool}`,
  fixed: `the app is at the nodes' own addresses, which do not move when a machine dies. Run on a master: ${setPool}`,
  following: `the ports answer only at the machine that runs them, so a failover changes their address. For one that stays, make a pool with an address for each project. Run on a master: ${setPool}`,
};

const dnsAdvice: AddressAdvice = {
  taken: "Publish other ports",
  fixed:
    "the app is at the machines' own addresses. Give its name a DNS record for each, and remove that of a machine that dies: see revoada what-if",
  following:
    "the ports answer only at the machine that runs them, so change their DNS record after a failover. To have them at all public addresses, set x-revoada.keep-client-address: false",
};

/** A user who may not list the nodes has only the app's addresses to go by. */
export function needsDnsRecords(nodes: readonly Node[], addresses: readonly string[] = []): boolean {
  return nodes.length === 0 ? addresses.some(isPublicIpv4) : !suitsPool(nodes);
}

export function adviceFor(nodes: readonly Node[], addresses: readonly string[] = []): AddressAdvice {
  return needsDnsRecords(nodes, addresses) ? dnsAdvice : poolAdvice;
}
