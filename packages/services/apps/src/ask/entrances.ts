/** The machines at which visitors come in from the internet, where no floating address follows a failure. */
import type { AppFault } from "@revoada/fabric";
import { isLimited } from "@revoada/service-kit/internal";
import { publicAddressOf } from "@revoada/utils";
import {
  type Cache,
  entrancesOf,
  listAt,
  type Node,
  PodPaths,
  suitsPool,
  textAt,
  visitorAddressOf,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { AppsHost } from "../host.ts";
import { isLost } from "../judge/machines.ts";
import { addressesOf, isWeb, serviceKind, sliceKind } from "../survey/services.ts";

export const nodeKind = { group: "", kind: "Node" } as const;

/** One address of visitors. */
export interface Entrance {
  /** The names of its machines. Several can be behind one address. */
  readonly nodes: readonly string[];
  /** True if the address is not that of the peers, and no link has it. */
  readonly isBehindNat: boolean;
  /** Present if none of its machines answers. */
  readonly loss?: AppFault | undefined;
  /** Present if probes show that its machines pass no visitor on to the proxy. */
  readonly cut?: AppFault | undefined;
}

/** The nodes that run the pods behind the web ports of an address. */
function proxiesAt(address: string, cache: Cache): readonly string[] {
  const services = cache
    .list(serviceKind)
    .filter(({ value }) => isWeb(value) && addressesOf(value).includes(address))
    .map(({ ref }) => `${ref.namespace}/${ref.name}`);
  return cache
    .list(sliceKind)
    .filter(({ ref, value }) =>
      services.includes(`${ref.namespace}/${textAt(value, "metadata", "labels", "kubernetes.io/service-name")}`),
    )
    .flatMap(({ value }) => listAt(value, "endpoints").map((endpoint) => textAt(endpoint, "nodeName")));
}

function cutAt(address: string, live: readonly string[], paths: PodPaths, cache: Cache): AppFault | undefined {
  if (paths.isWhole || live.length === 0) return undefined;
  const proxies = proxiesAt(address, cache);
  if (proxies.length === 0 || live.some((from) => proxies.some((to) => paths.delivers(from, to)))) return undefined;
  const message = `${live.join(", ")} passes no visitor of ${address} on to the proxy. To see why, run: revoada network check`;
  return { link: "address", message, cause: "network" };
}

/** By address. Empty for a cluster in a LAN. */
export function readEntrances(host: Pick<AppsHost, "nodes">, cache: Cache): ReadonlyMap<string, Entrance> {
  const all = cache.list(nodeKind).map((object) => objectOf<Node>(object));
  const entrances = new Map<string, Entrance>();
  if (suitsPool(all)) return entrances;
  const members = new Map(host.nodes.list().map((member) => [member.name, member]));
  const paths = new PodPaths([...members.values()], host.nodes.formation());
  const isWorker = (name: string): boolean => {
    const member = members.get(name);
    return member === undefined || isLimited(host, member.id);
  };
  for (const [address, group] of Map.groupBy(entrancesOf(all, isWorker), visitorAddressOf)) {
    const machines = group.flatMap(({ metadata }) => members.get(metadata.name) ?? []);
    const nodes = machines.map(({ name }) => name);
    if (address === undefined || nodes.length === 0) continue;
    const live = machines.filter((machine) => !isLost(machine)).map(({ name }) => name);
    const message = `${address} leads to ${nodes.join(", ")}, which does not answer`;
    entrances.set(address, {
      nodes,
      isBehindNat: machines.some(({ facts }) => publicAddressOf(facts)?.isBehindNat === true),
      loss: live.length === 0 ? { link: "address", message, cause: `node/${nodes[0]}` } : undefined,
      cut: cutAt(address, live, paths, cache),
    });
  }
  return entrances;
}

/** Present if all machines at which visitors come in are lost. */
export function lossOfAll(entrances: ReadonlyMap<string, Entrance>): AppFault | undefined {
  const [first, ...others] = Array.from(entrances.values(), ({ loss }) => loss);
  if (first === undefined || others.includes(undefined)) return undefined;
  return { ...first, message: `no visitor gets in: ${first.message}` };
}
