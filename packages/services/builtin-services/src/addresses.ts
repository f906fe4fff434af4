import { BlockList } from "node:net";
import { linkCheckKey } from "@revoada/backup/internal/service";
import { type NodeService, type ServiceHost, type ServiceInstance, type ServiceKey, serviceKey } from "@revoada/fabric";
import { apiProbeKey } from "@revoada/host/internal/service";
import type { AddressReport } from "@revoada/pod-host/internal/client";
import { addressFitProtocol, programsKey } from "@revoada/pod-host/internal/keys";
import { onAbort } from "@revoada/utils";
import { ownInterfaces } from "@revoada/utils/node";
import { addressOfferKey } from "@revoada/workload/internal/objects";

type Needs = Pick<ServiceHost, "objects" | "nodes" | "service" | "clock" | "signal" | "node" | "transport" | "cluster">;

interface AddressPool {
  list(): Promise<AddressReport>;
  set(order: unknown): Promise<AddressReport>;
}

export const addressesKey: ServiceKey<AddressPool> = serviceKey("revoada.addresses");

const load = () => import("@revoada/pod-host/internal/addresses");

/** A node that was given its link holds any address there. */
function isOnLink(host: Needs | undefined, address: string): boolean {
  if ((host?.service(programsKey)?.addressInterface ?? "none") !== "none") return true;
  const subnets = new BlockList();
  for (const { address: own, cidr, family } of ownInterfaces())
    if (family === "IPv4" && cidr !== null) subnets.addSubnet(own, Number(cidr.split("/")[1]));
  return subnets.check(address);
}

function create(): ServiceInstance<Needs> {
  const started = Promise.withResolvers<Needs>();
  let host: Needs | undefined;
  const pool: AddressPool = {
    list: async () => (await load()).listAddresses(await started.promise),
    set: async (order) => (await load()).setAddresses(await started.promise, order),
  };
  return {
    start(given) {
      host = given;
      started.resolve(given);
      if (given.service(programsKey) === undefined) given.cluster.gossip().set(addressOfferKey, "none");
      const withdraw = given.transport.handle(addressFitProtocol, {
        onRequest: async (_, { peer }) => (await load()).answerAddressFit(given, peer),
      });
      onAbort(given.signal, withdraw);
    },
    offers: [
      addressesKey.offer(pool),
      linkCheckKey.offer((address) => isOnLink(host, address)),
      apiProbeKey.offer(async (address, port) => (await load()).whyApiIsSilent(await started.promise, address, port)),
    ],
    methods: [
      { name: "address.list", answer: () => pool.list() },
      { name: "address.set", answer: (order) => pool.set(order) },
    ],
  };
}

/** Lets every node show and change the pool of floating addresses, also one that holds none. */
export function addressService(): NodeService<Needs> {
  return { name: "addresses", create };
}
