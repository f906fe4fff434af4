/** A backup repository or a registry can be a program of the cluster itself, and be lost with it. */
import { hasLabels, type Service } from "@revoada/workload/internal/objects";
import { lostRepository, repositoryOutage, serverOfRepository } from "../repository.ts";
import { ingressKind, isKnownAs, isLocalHost, type Server, serverIn, servicesAt } from "../servers.ts";
import type { PlacedPod } from "./baseline.ts";
import type { Obstacle, Outages } from "./outages.ts";
import type { World } from "./world.ts";

export function servicesOf({ index, nodes }: World, server: Server): readonly Service[] {
  const entrances = {
    services: Array.from(index.ofKind<Service>("Service"), ({ object }) => object),
    ingresses: Array.from(index.ofKind(ingressKind.kind, ingressKind.group), ({ object }) => object),
  };
  const isNode = isLocalHost(server.host) || nodes.some((node) => isKnownAs(node, server.host));
  return servicesAt(server, entrances, isNode);
}

/** Today's pods of a Service. */
export function podsOf({ baseline }: World, { metadata, spec }: Service): readonly PlacedPod[] {
  const selector = spec?.selector ?? {};
  if (Object.keys(selector).length === 0) return [];
  return [...baseline.pods.values()].filter(
    ({ pod }) => pod.metadata.namespace === metadata.namespace && hasLabels(pod.metadata.labels, selector),
  );
}

/** The pods of a Service, if none of them would be left or come back. Ask once the programs have their outages. */
export function lostBackends(world: World, service: Service, outages: Outages): readonly PlacedPod[] {
  const pods = podsOf(world, service);
  const isGone = ({ node, program }: PlacedPod): boolean => world.lost.has(node) && outages.has(program.id);
  const isLost = pods.every(isGone) || world.backendsOf(service)?.length === 0;
  return isLost ? pods.filter(({ program }) => outages.has(program.id)) : [];
}

/** It is never the effect of another outage: who accepts the loss of a volume may not know that it holds the backups. */
export function forecastRepository(world: World, outages: Outages): void {
  const { repository } = world.baseline.snapshot;
  if (repository === undefined) return;
  const lost = world.nodes.filter(({ name }) => world.lost.has(name));
  const server = serverOfRepository(repository);
  const services = server === undefined ? [] : servicesOf(world, server);
  const [backend] = services.flatMap((service) => lostBackends(world, service, outages));
  const outage =
    lostRepository(repository, lost) ??
    (backend && repositoryOutage(`the repository ${repository.location} is served by ${backend.program.subject}`));
  const isOnLoopback = server !== undefined && isLocalHost(server.host) && services.length === 0;
  if (outage !== undefined) outages.add(outage.kind, outage, outage);
  else if (isOnLoopback || repository.holders?.length === 0)
    world.unknowns.doubt(`which machine has the backup repository ${repository.location}`, ["backup/repository"]);
}

/** Present if an image would have to come from a registry that was lost. */
export function lostRegistry(world: World, image: string): Obstacle | undefined {
  // The first part of a name is a registry only if it looks like a host.
  const server = /^[^/]*[.:][^/]*\//.test(image) ? serverIn(image) : undefined;
  if (server === undefined) return undefined;
  const isDown = (service: Service): boolean =>
    podsOf(world, service).length > 0 && world.backendsOf(service)?.length === 0;
  // A name such as docker.io does not belong to a machine that is called docker.
  const isOnLostMachine = world.nodes.some(
    (node) => world.lost.has(node.name) && server.port !== undefined && isKnownAs(node, server.host),
  );
  if (!isOnLostMachine && !servicesOf(world, server).some(isDown)) return undefined;
  return {
    reason: "image",
    cause: `the registry of ${image} would be down too`,
    remedy: "store the image in the cluster, and use that: revoada image import FILE",
  };
}
