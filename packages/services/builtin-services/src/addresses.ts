import { BlockList } from "node:net";
import { linkCheckKey } from "@revoada/backup/internal/service";
import { type NodeService, type ServiceHost, type ServiceKey, serviceKey } from "@revoada/fabric";
import { apiProbeKey } from "@revoada/host/internal/service";
import {
  addressFitCall,
  addressList,
  type AddressReport,
  addressSet,
} from "@revoada/pod-host/internal/address-methods";
import { programsKey } from "@revoada/pod-host/internal/keys";
import { defineService, type ServiceDefinition } from "@revoada/service-kit";
import { ownInterfaces } from "@revoada/utils/node";
import { addressOfferKey } from "@revoada/workload/internal/objects";

interface AddressPool {
  list(): Promise<AddressReport>;
  set(order: unknown): Promise<AddressReport>;
}

export const addressesKey: ServiceKey<AddressPool> = serviceKey("revoada.addresses");

const load = () => import("@revoada/pod-host/internal/addresses");

/** A node that was given its link holds any address there. */
function isOnLink(host: ServiceHost | undefined, address: string): boolean {
  if ((host?.service(programsKey)?.addressInterface ?? "none") !== "none") return true;
  const subnets = new BlockList();
  for (const { address: own, cidr, family } of ownInterfaces())
    if (family === "IPv4" && cidr !== null) subnets.addSubnet(own, Number(cidr.split("/")[1]));
  return subnets.check(address);
}

function create(started: Promise<ServiceHost>): ServiceDefinition {
  let host: ServiceHost | undefined;
  const pool: AddressPool = {
    list: async () => (await load()).listAddresses(await started),
    set: async (order) => (await load()).setAddresses(await started, order),
  };
  return {
    start(given) {
      host = given;
      if (given.service(programsKey) === undefined) given.cluster.gossip().set(addressOfferKey, "none");
    },
    calls: [addressFitCall.handle(async (_input, call) => (await load()).answerAddressFit(call.host, call.peer))],
    offers: [
      addressesKey.offer(pool),
      linkCheckKey.offer((address) => isOnLink(host, address)),
      apiProbeKey.offer(async (address, port) => (await load()).whyApiIsSilent(await started, address, port)),
    ],
    methods: [addressList.handle(() => pool.list()), addressSet.handle((order) => pool.set(order))],
  };
}

/** Lets every node show and change the pool of floating addresses, also one that holds none. */
export function addressService(): NodeService {
  return defineService("addresses", create);
}
