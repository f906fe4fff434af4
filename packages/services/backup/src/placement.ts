import { ifGone, type Node } from "@revoada/workload/internal/objects";
import type { Manifest, VolumeEntry } from "./core/manifest.ts";
import { mapNodes } from "./core/node-map.ts";
import type { RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import { onlyVotes } from "./nodes.ts";
import { listObjects } from "./objects.ts";

/** The live node that stands for each node of a backup. Those with a worker token come last. One that only votes gets no volume. */
export async function chooseNodes(
  host: BackupHost,
  manifest: Manifest,
  order: Pick<RestoreOrder, "nodes">,
): Promise<ReadonlyMap<string, string>> {
  const records = host.nodes.formation().nodes;
  const objects = new Map((await listObjects<Node>(host, "Node")).map((node) => [node.metadata.name, node]));
  const live = host.nodes.list().filter(({ isAlive }) => isAlive);
  const rank = ({ id }: (typeof live)[number]): number => Number(records.get(id)?.limitedTo !== undefined);
  const nodes = live
    .toSorted((one, other) => rank(one) - rank(other))
    .map(({ name }): Node => objects.get(name) ?? { apiVersion: "v1", kind: "Node", metadata: { name } });
  const voteOnly = live.filter(onlyVotes).map(({ name }) => name);
  return mapNodes(manifest, nodes, order.nodes, voteOnly);
}

/** A claim that exists stays on its node, `home`, unless that is down or the order names another. */
export function nodeFor(
  host: BackupHost,
  { node: before = "" }: VolumeEntry,
  home: string | undefined,
  nodes: ReadonlyMap<string, string>,
  order: Pick<RestoreOrder, "nodes">,
): string | undefined {
  const isAlive = host.nodes.list().some((one) => one.name === home && one.isAlive);
  return isAlive && order.nodes?.[before] === undefined ? home : nodes.get(before);
}

/** A singleton does not start while its former node may still run it. */
export function silentNodeNotes(host: BackupHost, names: readonly (string | undefined)[]): readonly string[] {
  const silent = host.nodes.list().filter(({ name, isAlive }) => !isAlive && names.includes(name));
  return silent.map(({ name }) => `pods may wait for node ${name}. ${ifGone(name)}`);
}

/** Checks the directory that a node says it has filled. The path outlives the node: a machine that takes its name over mounts it. */
export function checkedDirectory(node: string, path: unknown): string {
  if (typeof path === "string" && /^\/.{1,4000}_[\da-f-]{16,36}$/s.test(path)) return path;
  throw new BackupError("BACKUP_FAILED", `node ${node} named no directory of a volume`);
}
