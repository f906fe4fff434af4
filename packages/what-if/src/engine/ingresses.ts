/** An app with a URL needs the address of its Ingress, and the controller behind that. */
import { hostOf } from "@revoada/fabric/util";
import type { Service } from "@revoada/workload/objects";
import { ingressKind, publishedAddresses } from "../servers.ts";
import { lostBackends } from "./inner-servers.ts";
import type { Obstacle, Outages } from "./outages.ts";
import type { World } from "./world.ts";

const noFloatingAddress = "whether the hosts of Ingresses lead to a surviving machine: they have no floating address";
const unknownController = "whether the controller of Ingresses without an address is among the programs that stay down";

function machineAddress(address: string | undefined): Obstacle | undefined {
  if (address === undefined) return undefined;
  return {
    reason: "no-holder",
    cause: `its only address, ${address}, belongs to the machine`,
    remedy: "give the ingress controller a floating address: revoada address set --pool ADDRESSES",
  };
}

function servesWeb({ spec }: Service): boolean {
  return spec?.ports?.some(({ port }) => port === 80 || port === 443) === true;
}

/** Ask once the programs and addresses have their outages. */
export function forecastIngresses(world: World, outages: Outages): void {
  const { index, nodes, lost, unknowns } = world;
  const balancers = Array.from(index.ofKind<Service>("Service"), ({ object }) => object).filter(
    (service) => servesWeb(service) && publishedAddresses(service).length > 0,
  );
  const stopped = new Map(balancers.map((one) => [one, lostBackends(world, one, outages)]));
  const losesPrograms = outages.all.some(({ kind }) => kind === "program");
  const machineAt = (address: string): string | undefined =>
    nodes.find(({ addresses }) => addresses.map(hostOf).includes(address))?.name;
  for (const { ref, object } of index.ofKind(ingressKind.kind, ingressKind.group)) {
    const path = `${ref.namespace}/${ref.name}`;
    const ingress = { id: `ingress/${path}`, subject: `Ingress ${path}` };
    const addresses = publishedAddresses(object);
    const controllers = balancers
      .filter((service) => publishedAddresses(service).some((address) => addresses.includes(address)))
      .flatMap((service) => stopped.get(service) ?? []);
    const inherited = outages.inherited(
      ...controllers.map(({ program }) => program.id),
      ...addresses.map((address) => `address/${address}`),
    );
    const gone = addresses.filter((address) => lost.has(machineAt(address) ?? ""));
    const obstacle = inherited ?? (gone.length === addresses.length ? machineAddress(gone[0]) : undefined);
    if (obstacle !== undefined) outages.add("ingress", ingress, obstacle);
    else if (gone.length > 0) unknowns.doubt(noFloatingAddress, [ingress.id]);
    else if (addresses.length === 0 && losesPrograms) unknowns.doubt(unknownController, [ingress.id]);
  }
}
