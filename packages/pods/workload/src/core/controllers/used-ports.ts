/** Explains which ports of a Service the nodes leave to the programs that listen on them. */
import { visitorAddressOf } from "../../contract/visitor-addresses.ts";
import type { Node } from "../../types/core.ts";
import type { Service } from "../../types/service.ts";

/** Written by the pod network of each node: entries such as `192.0.2.7:22/tcp`, separated by spaces. Those that begin with `=` are no conflict. */
export const usedPortsAnnotation = "revoada.dev/used-ports";
/** The condition of a Service whose node ports or external IPs are not forwarded everywhere. */
export const usedPortsCondition = "PortsInUse";

const maxNamedNodes = 3;

/** True if a Service asks for ports at other addresses than its cluster IP. */
export function isExposed({ spec }: Service): boolean {
  return spec?.type === "NodePort" || spec?.type === "LoadBalancer" || (spec?.externalIPs ?? []).length > 0;
}

/** Without an address, any counts. */
function usesPort({ metadata }: Node, port: number, protocol: string, address?: string): boolean {
  const suffix = `:${port}/${protocol.toLowerCase()}`;
  return (metadata.annotations?.[usedPortsAnnotation] ?? "")
    .split(" ")
    .some((entry) =>
      address === undefined ? entry.endsWith(suffix) && !entry.startsWith("=") : entry === address + suffix,
    );
}

function describe(port: string, users: readonly Node[]): readonly string[] {
  if (users.length === 0) return [];
  const names = users.map(({ metadata }) => metadata.name).toSorted();
  const more = names.length > maxNamedNodes ? ` and ${names.length - maxNamedNodes} more` : "";
  return [
    `${port} is used by a program on node${names.length > 1 ? "s" : ""} ${names.slice(0, maxNamedNodes).join(", ")}${more}`,
  ];
}

/** The nodes that cannot serve a load balancer, and why. */
export function loadBalancerConflicts(
  { spec }: Service,
  nodes: readonly Node[],
): { readonly nodes: ReadonlySet<Node>; readonly message: string | undefined } {
  const conflicts = (spec?.ports ?? []).map(({ port, protocol = "TCP" }) => ({
    port: `port ${port}/${protocol}`,
    users: nodes.filter((node) => usesPort(node, port, protocol, visitorAddressOf(node) ?? "")),
  }));
  return {
    nodes: new Set(conflicts.flatMap(({ users }) => users)),
    message: conflicts.flatMap(({ port, users }) => describe(port, users)).join("; ") || undefined,
  };
}

/** Names the node ports and external IPs of a Service that programs use. */
export function exposureConflicts({ spec }: Service, nodes: readonly Node[]): string | undefined {
  const users = (...port: [number, string, string?]): readonly Node[] =>
    nodes.filter((node) => usesPort(node, ...port));
  const messages = (spec?.ports ?? []).flatMap(({ port, nodePort, protocol = "TCP" }) => [
    ...(nodePort === undefined ? [] : describe(`node port ${nodePort}/${protocol}`, users(nodePort, protocol))),
    ...(spec?.externalIPs ?? []).flatMap((ip) =>
      describe(`port ${port}/${protocol} of ${ip}`, users(port, protocol, ip)),
    ),
  ]);
  return messages.join("; ") || undefined;
}
