/** Reads the ports that a service publishes. */
import type { ContainerPort } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import type { Fields } from "../fields.ts";
import { digest } from "../names.ts";
import { type Service, usesHostNetwork } from "../project.ts";
import { isPort } from "../setting-rules.ts";
import type { PublishedPort } from "../types.ts";
import { isEnclosed } from "./networks.ts";

export interface Port {
  readonly service: Service;
  readonly fields: Fields;
  readonly target: number;
  readonly protocol: PublishedPort["protocol"];
  /** The published port is one from `first` to `last`. */
  readonly first: number;
  readonly last: number;
  readonly hostAddress: string;
}

/** The dynamic ports of RFC 6335. */
const ephemeralRange = "49152-65535";

export function portsOf(service: Service): readonly Port[] {
  return service.fields.list("ports").flatMap((fields) => {
    const target = fields.number("target") ?? 0;
    const written = fields.text("protocol") ?? "tcp";
    const protocol = (["TCP", "UDP", "SCTP"] as const).find((one) => one === written.toUpperCase());
    const range = fields.text("published") || "0";
    const [first = 0, last = first] = (range === "0" ? ephemeralRange : range).split("-").map(Number);
    const hostAddress = fields.text("host_ip") || "0.0.0.0";
    if (protocol !== undefined && [target, first, last].every(isPort) && first <= last)
      return { service, fields, target, protocol, first, last, hostAddress };
    fields.refuse("", `${range}:${target}/${written} is no valid port`);
    return [];
  });
}

/** Why a port is not at the floating address. */
export function whyPrivate(context: Context, { service, hostAddress, target }: Port): string | undefined {
  if (usesHostNetwork(service)) return "has no effect in the host's network";
  if (isEnclosed(context, service)) return "is not published, because the service has no network that leads outside";
  if (["0.0.0.0", "::", context.settings.get("address")].includes(hostAddress)) return undefined;
  const command = `kubectl -n ${context.namespace} port-forward deployment/${service.objectName} ${target}`;
  return `is bound to ${hostAddress}, so it stays private. Reach it with --host, or: ${command}`;
}

/** Unique in the project, so that one Service can lead each of its ports to the pods of another service. */
export const portName = ({ service, protocol, target }: Port): string =>
  `${protocol.charAt(0).toLowerCase()}${target}-${digest(service.name, 8)}`;

export function containerPortsOf(context: Context, service: Service): readonly ContainerPort[] {
  const open = portsOf(service).filter((port) => whyPrivate(context, port) === undefined);
  const byName = new Map(open.map((port) => [portName(port), port]));
  return Array.from(byName, ([name, { target, protocol }]) => ({ name, containerPort: target, protocol }));
}
