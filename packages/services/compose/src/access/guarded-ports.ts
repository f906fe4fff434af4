/** Keeps published ports from leading around a guard. */
import { type AccessRecord, isUsualWebPort, lanWord, portRangesOf } from "@revoada/workload/internal/objects";
import type { Context } from "../context.ts";
import { speaksOtherProtocol } from "../network/ingress.ts";
import type { Port } from "../network/ports.ts";
import type { Publication } from "../network/published.ts";
import { membersOf, podOwnerOf, type Service, usesHostNetwork } from "../project.ts";
import { listOf } from "./values.ts";

/** What a service's guard means for the ports of its pod. */
export interface PortRules {
  readonly service: Service;
  /** True if it has a step that only the ingress controller can check. */
  readonly hidesPorts: boolean;
  /** The container's ports that its hosts or labels name. */
  readonly webPorts: readonly number[];
  readonly hasHost: boolean;
  /** True if a setting or a label names a host, even if that is not served. */
  readonly wantsHost: boolean;
  /** The flags that it needs before it is published, in place of guards that are not translated. */
  readonly replacements: readonly string[];
  readonly allow: string | undefined;
}

export function hasPublicPorts({ settings }: Context, { name }: Service): boolean {
  return settings.get(`services.${name}.public-ports`) === "true";
}

/** The form in which records and load balancers have the setting `allow`. */
export const portListFrom = (allow: string): string => listOf(allow).toSorted().join();

const toOpen = ({ name }: Service): string => `set x-revoada.public-ports: true for ${name}`;

function rulesFor(context: Context, service: Service, all: readonly PortRules[]): readonly PortRules[] {
  if (hasPublicPorts(context, service)) return [];
  const members = membersOf(context, podOwnerOf(context, service));
  return all.filter((rules) => members.includes(rules.service));
}

/** What gives visitors a guarded way to the port. */
function flagsForHost({ service, wantsHost, replacements }: PortRules, port: Port): string {
  return [...(wantsHost ? [] : [`--host ${service.name}:${port.target}=HOST`]), ...replacements].join(" ");
}

/** False for a port at which visitors would reach a guarded app. Without a host that is the only way to it, so the owner has to choose. */
export function mayPublish(context: Context, port: Port, all: readonly PortRules[]): boolean {
  const { service, fields, target, protocol } = port;
  const guarded = rulesFor(context, service, all).filter(({ hidesPorts }) => hidesPorts);
  const main = guarded.find(({ wantsHost }) => wantsHost) ?? guarded[0];
  if (main === undefined) return true;
  const known = guarded.flatMap(({ webPorts }) => webPorts);
  const mayBeWeb = known.length === 0 ? !speaksOtherProtocol(target) : known.includes(target);
  if (!isUsualWebPort(target) && !(protocol === "TCP" && mayBeWeb)) {
    fields.warn("", `the guard of ${service.name} covers only its hosts, not this port`);
    return true;
  }
  const problem = `would let visitors past the guard of ${service.name}`;
  if (guarded.some(({ hasHost }) => hasHost))
    fields.warn("", `is not published, as it ${problem}. To publish it anyway, ${toOpen(service)}`);
  // `--public` would also open a host that the service gets later.
  else fields.refuse("", `${problem}. Pass ${flagsForHost(main, port)}, or to publish it anyway, ${toOpen(service)}`);
  return false;
}

/** Nothing in the cluster stands between visitors and such a service. */
export function refuseHostNetworks(context: Context, all: readonly PortRules[]): void {
  for (const { service, hidesPorts, allow } of all) {
    const owner = podOwnerOf(context, service);
    if (usesHostNetwork(owner) && (hidesPorts || allow !== undefined) && !hasPublicPorts(context, service))
      owner.fields.refuse(
        "network_mode",
        `visitors could reach ${service.name} at its machine's ports, past its guard. If a firewall prevents that, ${toOpen(service)}`,
      );
  }
}

/** The networks that may connect to the published ports. Nodes check them before they forward, so they see each client's address. */
export function portNetworksOf(
  context: Context,
  ports: readonly Publication[],
  all: readonly PortRules[],
): Pick<AccessRecord, "portNetworks" | "portList"> {
  const { report, options } = context;
  const allowOf = ({ service }: Port): string =>
    portListFrom(rulesFor(context, service, all).find(({ allow }) => allow !== undefined)?.allow ?? "");
  const limited = ports.find((port) => allowOf(port) !== "");
  if (limited === undefined) return { portNetworks: [] };
  const other = ports.find((port) => allowOf(port) !== allowOf(limited));
  if (other !== undefined)
    report.refuse(
      "ports",
      `those of ${limited.service.name} and ${other.service.name} share one address, and so one allow list. Give both services the same, or ${toOpen(limited.service)}`,
    );
  const nodes = options.cluster?.access?.nodes;
  const portList = allowOf(limited);
  const portNetworks = portRangesOf(portList, nodes ?? []);
  if (listOf(portList).includes(lanWord) && nodes === undefined)
    report.refuse("allow", `for published ports, ${lanWord} needs the list of nodes. Name the networks instead`);
  else if (portNetworks.length === 0)
    report.refuse("allow", `published ports have IPv4 only, and ${portList} has no such address`);
  return { portNetworks, portList };
}
