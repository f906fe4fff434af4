/** Under Docker, a service in the host's network reaches the published ports of the others at 127.0.0.1. Here they are host ports on loopback. */
import type { Container, ContainerPort } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import { replicasOf, type Service, startsFirst, usesHostNetwork } from "../project.ts";
import type { Storage } from "../storage/storage.ts";
import { isEnclosed } from "./networks.ts";
import { type Port, portsOf } from "./ports.ts";
import { areTogether, ownersOf } from "./together.ts";

const setting = "loopback-ports";

/** In the record's `network`: the default of the setting. A project of an earlier release has none. */
export const loopbackPortsKey: string = setting;
export const loopbackRemedy: string = `If no service in the host's network uses such ports, set x-revoada.${setting}: false`;

export interface LoopbackPorts {
  /** `hostAddress` is on loopback, and `first` is the only choice. */
  readonly ports: readonly Port[];
  /** The pods at both ends. */
  readonly owners: readonly Service[];
}

const addressOf = ({ hostAddress, first }: Port): string => `${hostAddress}:${first}`;

/** Nobody can count on a port that Docker would choose from a range. */
function candidatesOf(context: Context, service: Service): readonly Port[] {
  if (usesHostNetwork(service) || isEnclosed(context, service)) return [];
  const ports = portsOf(service)
    .map((port) => (port.hostAddress === "0.0.0.0" ? { ...port, hostAddress: "127.0.0.1" } : port))
    .filter(({ hostAddress, first, last, protocol }) => {
      return hostAddress.startsWith("127.") && first === last && protocol !== "SCTP";
    });
  return [...new Map(ports.map((port) => [`${addressOf(port)}:${port.target}/${port.protocol}`, port])).values()];
}

function whyUnusable(port: Port, earlier: readonly Port[]): string | undefined {
  const { service, protocol, target } = port;
  const others = earlier.filter((other) => other.protocol === protocol);
  const rival = others.find((other) => addressOf(other) === addressOf(port));
  const twin = others.find((other) => other.service === service && other.target === target);
  if (rival !== undefined) return `${rival.fields.path} has it too`;
  // The API tells a container's ports apart by number and protocol.
  if (twin !== undefined) return `port ${target} can have only one such address, and has ${addressOf(twin)}`;
  return replicasOf(service) > 1 || startsFirst(service) ? "two pods of the service would need it at once" : undefined;
}

export function planLoopbackPorts(context: Context, storage: Storage): LoopbackPorts {
  const { settings, record, report } = context;
  const none = { ports: [], owners: [] };
  const services = [...context.services.values()];
  const clients = services.filter(usesHostNetwork);
  const choice = settings.get(setting) ?? record.network.get(loopbackPortsKey);
  if (clients.length === 0 || choice === "false") return none;
  const ports = services.flatMap((service) => candidatesOf(context, service));
  const [example] = ports;
  if (example === undefined) return none;
  const miss = `${clients.map(({ name }) => name).join(", ")} would not reach ${example.service.name} at ${addressOf(example)}`;
  if (choice === undefined) {
    report.warn("ports", `${miss}. Set x-revoada.${setting} to true, or to false to end this warning`);
    return none;
  }
  for (const [index, port] of ports.entries()) {
    const why = whyUnusable(port, ports.slice(0, index));
    if (why !== undefined) port.fields.refuse("", `cannot be at ${addressOf(port)}: ${why}. ${loopbackRemedy}`);
  }
  const owners = ownersOf(context, [...clients, ...ports.map(({ service }) => service)]);
  if (!areTogether(context, storage, owners))
    report.refuse(
      "ports",
      `${miss}, as they may run on different machines. Put them on one with --node NODE. ${loopbackRemedy}`,
    );
  return { ports, owners };
}

export function withLoopbackPorts(container: Container, { ports }: LoopbackPorts): Container {
  const own = ports.filter(({ service }) => service.objectName === container.name);
  if (own.length === 0) return container;
  const declared = new Map<string, ContainerPort>(
    container.ports?.map((port) => [`${port.containerPort}/${port.protocol}`, port]),
  );
  for (const { target, protocol, first, hostAddress } of own) {
    const key = `${target}/${protocol}`;
    declared.set(key, { ...declared.get(key), containerPort: target, protocol, hostIP: hostAddress, hostPort: first });
  }
  return { ...container, ports: [...declared.values()] };
}
