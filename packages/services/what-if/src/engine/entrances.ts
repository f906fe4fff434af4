/** Without a pool, visitors come in at the machines' own addresses, which are lost with them. */
import { hostOf } from "@revoada/utils";
import { entrancesOf, externalAddressOf, type Node, type Service, suitsPool } from "@revoada/workload/internal/objects";
import type { DeadRecord, Forecast } from "../prediction.ts";
import { publishedAddresses } from "../servers.ts";
import { podsOf } from "./inner-servers.ts";
import type { Obstacle, Outages } from "./outages.ts";
import { idsOf } from "./program.ts";
import type { World } from "./world.ts";

const maxNamedHosts = 3;

/** Such as `A record of app.example.com → 203.0.113.11`. */
export function describeRecords(hosts: readonly string[], address: string): string {
  const names = [...new Set(hosts)].toSorted();
  const more = names.length > maxNamedHosts ? ` and ${names.length - maxNamedHosts} more` : "";
  return `A record of ${names.slice(0, maxNamedHosts).join(", ") || "any host"}${more} → ${address}`;
}

export class Entrances {
  readonly #world: World;
  readonly #nodes: readonly Node[];

  constructor(world: World) {
    this.#world = world;
    this.#nodes = Array.from(world.index.ofKind<Node>("Node"), ({ object }) => object);
  }

  /** Several machines can be behind one public address. */
  machinesAt(address: string): readonly string[] {
    const declared = this.#nodes.filter((node) => externalAddressOf(node) === address);
    if (declared.length > 0) return declared.map(({ metadata }) => metadata.name);
    return this.#world.nodes.filter(({ addresses }) => addresses.map(hostOf).includes(address)).map(({ name }) => name);
  }

  isLost(address: string): boolean {
    const machines = this.machinesAt(address);
    return machines.length > 0 && machines.every((name) => this.#world.lost.has(name));
  }

  /** For something whose addresses are all lost. */
  obstacleAt(address: string, hosts: readonly string[]): Obstacle {
    const { lost } = this.#world;
    const record = hosts.length === 0 ? "" : `, so the ${describeRecords(hosts, address)} would go dead`;
    const cause = `its only address, ${address}, belongs to the machine${record}`;
    if (suitsPool(this.#nodes)) {
      const remedy = "give the ingress controller a floating address: revoada address set --pool ADDRESSES";
      return { reason: "no-holder", cause, remedy };
    }
    if (entrancesOf(this.#nodes, () => false).some(({ metadata }) => !lost.has(metadata.name))) {
      const remedy = "set externalTrafficPolicy of its Service to Cluster, and add a DNS record for each address";
      return { reason: "no-holder", cause, remedy };
    }
    return {
      reason: "no-holder",
      cause: `no visitor would get in: no other machine has a public address${record}`,
      remedy: "add a machine with --public-address, and a DNS record for its address",
    };
  }

  /** The public addresses that are all that some load balancer has. In a LAN, a pool is the remedy, and `compose up` has said so. */
  forecast(records: readonly DeadRecord[], outages: Outages): readonly Forecast[] {
    if (suitsPool(this.#nodes)) return [];
    const cutOff = Array.from(this.#world.index.ofKind<Service>("Service"), ({ object }) => object).filter((service) =>
      publishedAddresses(service).every((address) => this.isLost(address)),
    );
    return [...new Set(cutOff.flatMap(publishedAddresses))].map((address): Forecast => {
      const thing = {
        id: `address/${address}`,
        subject: `address ${address}`,
        from: this.machinesAt(address).join(", "),
      };
      const hosts = records
        .filter((one) => one.address === address && one.remaining.length === 0)
        .map(({ host }) => host);
      const users = cutOff
        .filter((service) => publishedAddresses(service).includes(address))
        .flatMap((service) => podsOf(this.#world, service))
        .flatMap(idsOf);
      outages.add("address", thing, this.obstacleAt(address, hosts), users);
      return { ...thing, outcome: "down" };
    });
  }
}
