import { whyNoKernelNetwork } from "@revoada/pod-network/internal";
import { encodeAddressOffer } from "@revoada/workload/internal/objects";
import type { PodHostNeeds } from "../needs.ts";
import type { WorkloadOptions } from "../pods/workload-options.ts";
import type { AddressFit } from "../programs.ts";
import { AddressHost } from "./address-host.ts";

/** Checks this machine as its agent would if there were a pool. `address` is the node's own. Changes nothing. */
export async function checkOwnFit(context: PodHostNeeds & WorkloadOptions, address: string): Promise<AddressFit> {
  const { network, addresses = {} } = context;
  if (network === undefined) return { offer: "none", problem: "it has no pod network" };
  const host = new AddressHost(context, addresses);
  await using _links = host.links;
  await host.refresh();
  const offer = host.offer();
  if (offer.holds === "none") return { offer: "none", problem: host.whyNoDevice("") };
  // With the mode `off`, another program forwards Services.
  const forwardingProblem = network.mode === "off" ? undefined : await whyNoKernelNetwork(address);
  return { offer: encodeAddressOffer(offer), problem: host.problem, forwardingProblem };
}
