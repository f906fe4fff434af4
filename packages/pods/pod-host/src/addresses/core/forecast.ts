/**
 * Who would hold a floating address after a loss, by the rules that the nodes apply.
 *
 * @packageDocumentation
 */
import type { ClusterNode } from "@revoada/fabric";
import { hostOf } from "@revoada/utils";
import { type AddressPool, PodPaths } from "@revoada/workload/internal/objects";
import type { Claim } from "./claim.ts";
import { linksKey, outlookOf, problemAt, rankNodes, scoreOf } from "./offers.ts";
import { agreementMs, type Backends, pathCost, unreachedServices } from "./path-moves.ts";
import { goneMs, probeMs, witnessesNeeded } from "./tenure.ts";

/** One address, and the cluster after the loss. */
export interface AddressLoss {
  readonly address: string;
  readonly pool: AddressPool;
  readonly claim: Claim;
  readonly nodes: readonly ClusterNode[];
  readonly hasQuorum: boolean;
  /** How many Services on the address need a pod on the node, and would have none there. */
  readonly missingPods: (node: string) => number;
  /** Between the remaining nodes. By default none fails. */
  readonly paths?: PodPaths;
  /** Where the node would send the visitors of the address. */
  readonly backends?: (node: string) => Backends;
}

/** `takeoverMs` counts from when the former holder is suspected. */
export type AddressFate =
  | { readonly holder: string; readonly takeoverMs: number }
  | { readonly obstacle: "quorum" | "witnesses" | "nodes" | "network"; readonly cause: string };

function hasWitnesses(role: "holder" | "successor", { claim: { witnesses }, nodes }: AddressLoss): boolean {
  const silent = nodes
    .filter(({ isAlive }) => !isAlive)
    .flatMap(({ addresses, facts }) => [...addresses.map(hostOf), ...(facts.get(linksKey)?.split(" ") ?? [])]);
  return witnesses.filter((one) => !silent.includes(one)).length >= witnessesNeeded(role, witnesses.length);
}

function nextHolder(loss: Required<AddressLoss>): AddressFate {
  const { address, pool, claim, hasQuorum, missingPods, paths, backends } = loss;
  const alive = loss.nodes.filter(({ isAlive }) => isAlive);
  const position = pool.addresses.indexOf(address);
  const fitnessOf = (node: ClusterNode): number =>
    scoreOf(node, position) - missingPods(node.name) - pathCost(paths, node.name, backends(node.name));
  const [best] = rankNodes(alive, position, fitnessOf);
  const holder = alive.find(({ name }) => name === claim.holder);
  if (holder !== undefined && (hasQuorum || hasWitnesses("holder", loss))) {
    const yields = hasQuorum && !paths.isWhole && best !== undefined && fitnessOf(best) > fitnessOf(holder);
    return yields ? { holder: best.name, takeoverMs: agreementMs } : { holder: holder.name, takeoverMs: 0 };
  }
  if (!hasQuorum) return { obstacle: "quorum", cause: "no node may hold it without a quorum" };
  if (pool.witness !== "none" && !hasWitnesses("successor", loss))
    return { obstacle: "witnesses", cause: `too few of its witnesses (${claim.witnesses.join(", ")}) would answer` };
  if (best === undefined || outlookOf(best, position) === "unreachable")
    return {
      obstacle: "nodes",
      cause: `no other node can serve it (${problemAt(position, best, alive) ?? "see revoada address list"})`,
    };
  if (missingPods(best.name) > 0)
    return { obstacle: "nodes", cause: `node ${best.name} would hold it, and has no pod of its Service` };
  return { holder: best.name, takeoverMs: goneMs + probeMs };
}

/** The node that would serve an address, or why none would. */
export function forecastAddress(given: AddressLoss): AddressFate {
  const loss: Required<AddressLoss> = { paths: new PodPaths([], { nodes: new Map() }), backends: () => [], ...given };
  const fate = nextHolder(loss);
  if (!("holder" in fate) || unreachedServices(loss.paths, fate.holder, loss.backends(fate.holder)) === 0) return fate;
  return {
    obstacle: "network",
    cause: `node ${fate.holder} would hold it, and does not reach the pods of its Service`,
  };
}
