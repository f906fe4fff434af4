/** An app with a URL needs the address of its Ingress, and the controller behind that. */
import type { Service } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { DeadRecord } from "../prediction.ts";
import { hostsOf, ingressKind, publishedAddresses } from "../servers.ts";
import { describeRecords, type Entrances } from "./entrances.ts";
import { lostBackends } from "./inner-servers.ts";
import type { Outages } from "./outages.ts";
import type { World } from "./world.ts";

const unknownController = "whether the controller of Ingresses without an address is among the programs that stay down";

function servesWeb({ spec }: Service): boolean {
  return spec?.ports?.some(({ port }) => port === 80 || port === 443) === true;
}

function ingressesOf({ index }: World): readonly KubernetesObject[] {
  return Array.from(index.ofKind(ingressKind.kind, ingressKind.group), ({ object }) => object);
}

/** One for each host and lost address. */
export function deadRecords(world: World, entrances: Entrances): readonly DeadRecord[] {
  const records = ingressesOf(world).flatMap((ingress) => {
    const addresses = publishedAddresses(ingress);
    const remaining = addresses.filter((address) => !entrances.isLost(address));
    return addresses
      .filter((address) => !remaining.includes(address))
      .flatMap((address) => {
        const from = entrances.machinesAt(address).join(", ");
        return hostsOf(ingress).map((host) => ({ host, address, from, remaining }));
      });
  });
  return [...new Map(records.map((record) => [`${record.host} ${record.address}`, record])).values()];
}

/** What is in doubt about an address whose machine is lost, while its Ingress has a way in. */
function doubtAt(address: string, entrances: Entrances, records: readonly DeadRecord[]): string {
  if (!entrances.isLost(address)) return `whether what forwards ${address} to the machines turns to one that survives`;
  const own = records.filter((one) => one.address === address && one.remaining.length > 0);
  const record = describeRecords(
    own.map(({ host }) => host),
    address,
  );
  return `whether visitors try another address: the ${record} would go dead until you remove it`;
}

/** Ask once the programs and addresses have their outages. */
export function forecastIngresses(
  world: World,
  entrances: Entrances,
  records: readonly DeadRecord[],
  outages: Outages,
): void {
  const { index, lost, unknowns } = world;
  const balancers = Array.from(index.ofKind<Service>("Service"), ({ object }) => object).filter(
    (service) => servesWeb(service) && publishedAddresses(service).length > 0,
  );
  const stopped = new Map(balancers.map((one) => [one, lostBackends(world, one, outages)]));
  const losesPrograms = outages.all.some(({ kind }) => kind === "program");
  for (const object of ingressesOf(world)) {
    const path = `${object.metadata.namespace}/${object.metadata.name}`;
    const ingress = { id: `ingress/${path}`, subject: `Ingress ${path}` };
    const addresses = publishedAddresses(object);
    const controllers = balancers
      .filter((service) => publishedAddresses(service).some((address) => addresses.includes(address)))
      .flatMap((service) => stopped.get(service) ?? []);
    const gone = addresses.filter((address) => entrances.isLost(address));
    const only = gone.length === addresses.length ? gone[0] : undefined;
    // The loss of one address among several is an outage only for the Services that have no other.
    const needed = only === undefined ? addresses.filter((address) => !gone.includes(address)) : addresses;
    const inherited = outages.inherited(
      ...controllers.map(({ program }) => program.id),
      ...needed.map((address) => `address/${address}`),
    );
    const obstacle = inherited ?? (only === undefined ? undefined : entrances.obstacleAt(only, hostsOf(object)));
    if (obstacle !== undefined) {
      outages.add("ingress", ingress, obstacle);
      continue;
    }
    for (const address of addresses.filter((one) => entrances.machinesAt(one).some((name) => lost.has(name))))
      unknowns.doubt(doubtAt(address, entrances, records), [ingress.id]);
    if (addresses.length === 0 && losesPrograms) unknowns.doubt(unknownController, [ingress.id]);
  }
}
