/** What becomes of the floating addresses. */
import { type AddressFate, claimKind, forecastAddress, readClaim } from "@revoada/pod-host/internal";
import {
  addressPoolRef,
  isPodActive,
  readAddressPool,
  type Service,
  type ServicePort,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { Forecast, QuorumForecast } from "../prediction.ts";
import { publishedAddresses } from "../servers.ts";
import { lostBackends, podsOf } from "./inner-servers.ts";
import { networkRemedy, usesPodNetwork } from "./network.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { idsOf } from "./program.ts";
import type { World } from "./world.ts";

function servicesOn({ index }: World, address: string): readonly Service[] {
  return Array.from(index.ofKind<Service>("Service"), ({ object }) => object).filter((service) =>
    publishedAddresses(service).includes(address),
  );
}

/** A port that is given by its name leads only to the pods that declare it. */
function hasPort({ spec }: Pod, { targetPort }: ServicePort): boolean {
  const containers = [...spec.containers, ...(spec.initContainers ?? [])];
  return (
    typeof targetPort !== "string" || containers.some(({ ports }) => ports?.some(({ name }) => name === targetPort))
  );
}

/** Whether a port that has pods today would have none on the node. */
function lacksPodOn(world: World, service: Service, node: string): boolean {
  const today = podsOf(world, service)
    .map(({ pod }) => pod)
    .filter(isPodActive);
  const there = (world.backendsOf(service) ?? []).filter(({ spec }) => spec.nodeName === node);
  return (service.spec?.ports ?? []).some(
    (port) => today.some((pod) => hasPort(pod, port)) && !there.some((pod) => hasPort(pod, port)),
  );
}

function obstacleOf({ obstacle, cause }: Exclude<AddressFate, { readonly holder: string }>): Obstacle {
  if (obstacle === "network") return { reason: "network", cause, remedy: networkRemedy };
  const remedy =
    obstacle === "witnesses"
      ? "name a host outside the cluster, such as the router: revoada address set --witness ADDRESS"
      : "put a second machine on its network that serves the same: see revoada address list";
  return { reason: "no-holder", cause, remedy };
}

export function forecastAddresses(world: World, quorum: QuorumForecast, outages: Outages): readonly Forecast[] {
  const pool = readAddressPool(world.index.usable(addressPoolRef));
  const suspectedMs = world.baseline.snapshot.strategy.membership.failureDetectorTimeoutMs + (quorum.awayMs ?? 0);
  return world.objects.ofKind(claimKind).flatMap(({ ref: { name: address }, value }): readonly Forecast[] => {
    const claim = readClaim(value["spec"]);
    const services = servicesOn(world, address);
    const isUsed = pool.addresses.includes(address) && (address === pool.apiAddress || services.length > 0);
    if (claim === undefined || !isUsed || !(world.lost.has(claim.holder) || world.isAlive(claim.holder))) return [];
    const local = services.filter(({ spec }) => spec?.externalTrafficPolicy === "Local");
    const missingPods = (node: string): number => local.filter((one) => lacksPodOn(world, one, node)).length;
    const backends = (node: string): readonly (readonly string[])[] =>
      services.map((one) => {
        const pods = world.backendsOf(one) ?? [];
        const nodes = pods.every(usesPodNetwork) ? pods.map(({ spec }) => spec.nodeName ?? "") : [];
        return local.includes(one) ? nodes.filter((name) => name === node) : nodes;
      });
    const { nodes, paths } = world;
    const hasQuorum = quorum.remains;
    const fate = forecastAddress({ address, pool, claim, nodes, hasQuorum, missingPods, paths, backends });
    const thing = { id: `address/${address}`, subject: `address ${address}`, from: claim.holder };
    if ("holder" in fate)
      return fate.holder === claim.holder
        ? []
        : [{ ...thing, outcome: "moves", to: fate.holder, awayMs: suspectedMs + fate.takeoverMs }];
    const missed = local.flatMap((one) => lostBackends(world, one, outages)).map(({ program }) => program.id);
    const users = services.flatMap((one) => podsOf(world, one)).flatMap(idsOf);
    outages.add("address", thing, outages.inherited("quorum", ...missed) ?? obstacleOf(fate), users);
    return [{ ...thing, outcome: "down" }];
  });
}
