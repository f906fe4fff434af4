import { InvalidValueError } from "@revoada/fabric";
import { architectureOf, type Node } from "@revoada/workload/internal/objects";
import { entriesOf, type Manifest, totalBytes } from "./manifest.ts";

const runtimesOf = (node: Node | undefined): readonly string[] =>
  node?.status?.runtimeHandlers?.map(({ name = "" }) => name) ?? [];

/**
 * Chooses a node for each node of a backup: the given one, else its namesake, else one with its runtimes and architecture that stands for the fewest
 * others and bytes. Among equals, the first of `nodes` wins. Those named in `voteOnly` stand for no node that had volumes.
 */
export function mapNodes(
  backup: Pick<Manifest, "nodes" | "volumes" | "paths">,
  nodes: readonly Node[],
  given: Readonly<Record<string, string>> = {},
  voteOnly: readonly string[] = [],
): ReadonlyMap<string, string> {
  const names = nodes.map(({ metadata }) => metadata.name);
  const before = new Map(backup.nodes.map((node) => [node.metadata.name, node]));
  const entries = entriesOf({ ...backup, paths: backup.paths?.filter(({ copy }) => copy !== undefined) });
  const oldNames = [...new Set([...before.keys(), ...entries.flatMap(({ node }) => node ?? [])])];
  const copies = Map.groupBy(entries, ({ node }) => node);
  const mayStandFor = (from: string, to: string): boolean => !voteOnly.includes(to) || !copies.has(from);
  const namesakes = oldNames.filter((name) => names.includes(name) && mayStandFor(name, name));
  const map = new Map(namesakes.map((name) => [name, name]));
  for (const [from, to] of Object.entries(given)) {
    if (!oldNames.includes(from))
      throw new InvalidValueError("node", from, `one of the backup: ${oldNames.join(", ")}`);
    if (!names.includes(to)) throw new InvalidValueError("node", to, `one of this cluster: ${names.join(", ")}`);
    if (!mayStandFor(from, to))
      throw new InvalidValueError("node", to, `one that can hold the volumes of ${from}, and not one that only votes`);
    map.set(from, to);
  }
  const bytesOf = (name: string): number => totalBytes(copies.get(name)?.flatMap(({ copy }) => copy ?? []) ?? []);
  for (const name of oldNames.filter((one) => !map.has(one)).toSorted((one, other) => bytesOf(other) - bytesOf(one))) {
    const loads = new Map<string, number>();
    for (const [from, to] of map) loads.set(to, (loads.get(to) ?? 0) + 1 + bytesOf(from));
    const lacks = (node: Node): number =>
      runtimesOf(before.get(name)).filter((runtime) => !runtimesOf(node).includes(runtime)).length;
    const differs = (node: Node): number => Number(architectureOf(node) !== architectureOf(before.get(name) ?? node));
    const load = (node: Node): number => loads.get(node.metadata.name) ?? 0;
    const [best] = nodes
      .filter(({ metadata }) => mayStandFor(name, metadata.name))
      .toSorted((one, other) => lacks(one) - lacks(other) || differs(one) - differs(other) || load(one) - load(other));
    if (best !== undefined) map.set(name, best.metadata.name);
  }
  return map;
}
