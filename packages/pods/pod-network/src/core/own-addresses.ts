/** The addresses under which others know this machine. Behind one-to-one NAT, their packets arrive at another one. */
import type { Service } from "./services.ts";
import type { Listener } from "./listener.ts";

/** For each of the node's addresses that no link has: the address of a link at which its packets arrive. */
export type Arrivals = ReadonlyMap<string, string>;

/** Where the packets for an address are on this machine. */
export function arrivalOf(address: string, arrivals: Arrivals | undefined): string {
  return arrivals?.get(address) ?? address;
}

/** The addresses whose packets arrive at `local`, apart from itself. */
export function aliasesOf(local: string, arrivals: Arrivals | undefined): readonly string[] {
  return [...(arrivals ?? [])].flatMap(([outer, inner]) => (inner === local ? outer : []));
}

/** A port of a program on this machine, at an address that no link has. */
export interface ReturnPort {
  readonly address: string;
  readonly protocol: string;
  readonly port: number;
}

/**
 * The ports at which the machine's own pods and programs get to it without the provider, which may not lead them back. Other ports are left alone,
 * because a router may forward them to other machines.
 *
 * The endpoints of Services count before they listen. Of UDP only they do, since a client's socket looks like a listener.
 */
export function returnPorts(
  arrivals: Arrivals,
  listeners: readonly Listener[],
  services: readonly Service[],
  node: string,
): readonly ReturnPort[] {
  if (arrivals.size === 0) return [];
  const listening = listeners
    .filter(({ protocol, target }) => protocol === "tcp" && target === undefined)
    .flatMap(({ address: bound, protocol, port }) =>
      (bound === "" ? [...arrivals.keys()] : aliasesOf(bound, arrivals)).map((address) => ({
        address,
        protocol,
        port,
      })),
    );
  const serving = services.flatMap((service) =>
    service.endpoints
      .filter((endpoint) => endpoint.node === node && arrivals.has(endpoint.address))
      .flatMap(({ address, ports }) =>
        service.ports.flatMap(({ name, protocol }) => {
          const port = ports.get(name);
          return port === undefined ? [] : { address, protocol, port };
        }),
      ),
  );
  return [...listening, ...serving];
}
