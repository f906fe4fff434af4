/** What nodes gossip about their probes of floating addresses. */
import type { ClusterNode } from "@revoada/fabric";
import type { EchoResult } from "@revoada/pod-network/internal";
import { parseAddress } from "@revoada/utils";
import type { PodPaths } from "@revoada/workload/internal/objects";

/** A letter for each address of the pool: what the node has found at its present holder. */
export const probesKey = "addresses.probes";

const letters: Readonly<Record<EchoResult, string>> = { works: "+", "small-only": "s", silent: "x" };
const results = Object.keys(letters) as readonly EchoResult[];

export function encodeProbes(found: readonly (EchoResult | undefined)[]): string {
  return found.map((result) => (result === undefined ? "-" : letters[result])).join("");
}

/** Undefined if it is not known. */
export function probeOf({ facts }: Pick<ClusterNode, "facts">, position: number): EchoResult | undefined {
  return results.find((result) => letters[result] === facts.get(probesKey)?.[position]);
}

/** A holder answers at the number of its peer port, which firewalls between the nodes pass for UDP. */
export function probePortOf({ addresses }: Pick<ClusterNode, "addresses">): number | undefined {
  return parseAddress(addresses[0] ?? "")?.port;
}

/** The nodes that do not reach an address. Empty if any other does, or if only workers say so. */
export function failedAskers(
  position: number,
  others: readonly ClusterNode[],
  paths: Pick<PodPaths, "isWorker">,
): readonly string[] {
  const askers = others.filter((node) => node.isAlive && probeOf(node, position) !== undefined);
  if (askers.some((node) => probeOf(node, position) === "works")) return [];
  const names = askers.map(({ name }) => name);
  return names.every((name) => paths.isWorker(name)) ? [] : names;
}
