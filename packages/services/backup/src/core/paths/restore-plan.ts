/** Chooses the paths that a restore brings back, and their machines. */
import { isPodFinished } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { BackupError } from "../../errors.ts";
import { liesIn, normalPath, onNode, quoted } from "../data-names.ts";
import type { Manifest, PathEntry, VolumeEntry } from "../manifest.ts";
import type { RestoreOrder } from "../types.ts";
import { usesAny } from "../volumes.ts";

export interface RestoreView {
  readonly id: string;
  /** The node that stands for each node of the backup. */
  readonly nodes: ReadonlyMap<string, string>;
  /** The paths to which apps write now. */
  readonly present: readonly PathEntry[];
  /** The present volumes. One that an administrator has made can have its directory in a path. */
  readonly volumes: readonly VolumeEntry[];
}

/** True if the files of `inner` go with those of the path. */
function contains({ node, path, resolved }: PathEntry, inner: Pick<PathEntry, "node" | "path" | "resolved">): boolean {
  return inner.node === node && (liesIn(inner.path, path) || liesIn(inner.resolved ?? inner.path, resolved));
}

/** The path of a backup that `[NODE:]/PATH` means. Throws unless that is one, with a copy. */
export function namedPath({ paths = [] }: Manifest, id: string, name: string): PathEntry {
  const meant = paths.filter((one) => one.name === onNode(name, one.node));
  const held = meant.filter(({ copy }) => copy !== undefined);
  if (held.length > 1)
    throw new BackupError(
      "BACKUP_REFUSED",
      `several nodes have ${name}; give one of ${held.map((one) => one.name).join(", ")}`,
    );
  if (held[0] !== undefined) return held[0];
  const others = paths.flatMap((one) => (one.copy === undefined ? [] : one.name)).join(", ");
  const why = meant[0]?.excluded ?? meant[0]?.error ?? `it has ${others || "no paths of machines"}`;
  throw new BackupError("BACKUP_NOT_FOUND", `backup ${id} lacks the path ${name}: ${why}`);
}

/** Why a path comes back only if it is asked for by its name. */
function whyLeft(
  entry: PathEntry,
  node: string,
  placed: readonly PathEntry[],
  { namespace, nodes: given }: RestoreOrder,
  { present, volumes }: RestoreView,
): string | undefined {
  if (entry.isRestricted === true && node !== entry.node && given?.[entry.node ?? ""] === undefined)
    return `it comes from a restricted worker, and would go to ${node}`;
  const isTaken = ({ name, resolved }: PathEntry): boolean =>
    resolved === entry.resolved || (liesIn(entry.resolved, resolved) && !name.startsWith(`${entry.node}:`));
  const rival = placed.find((one) => one.node === node && isTaken(one));
  if (rival !== undefined) return `${node} gets ${rival.name} there`;
  if (namespace === undefined) return undefined;
  const isInside = (one: VolumeEntry): boolean => contains({ ...entry, node }, one);
  const writers = [
    ...present.filter(isInside).flatMap((one) => one.namespaces),
    ...volumes.filter((one) => isInside(one) && one.name !== one.volume).flatMap(({ name }) => name.split("/", 1)),
  ];
  const other = writers.find((name) => name !== namespace);
  return other && `namespace ${other} writes there too`;
}

/** What is skipped keeps its files, which it cannot inside a path that is replaced. */
function requireNoneInside(placed: readonly PathEntry[], skipped: readonly VolumeEntry[]): void {
  for (const outer of placed) {
    const inner = skipped.find((one) => contains(outer, one));
    if (inner === undefined) continue;
    const message = `${inner.name} is skipped, but lies in ${outer.name}. Add --skip ${quoted(outer.name)}`;
    throw new BackupError("BACKUP_REFUSED", message);
  }
}

/** The entries have the nodes that get them. Those without a copy are among them, for the report. */
export function planPathRestore(
  wanted: readonly PathEntry[],
  order: RestoreOrder,
  view: RestoreView,
): { readonly entries: readonly PathEntry[]; readonly notes: readonly string[] } {
  const nodeOf = ({ node = "" }: PathEntry): string => view.nodes.get(node) ?? node;
  // Outer paths come first, and a machine's own before those that it takes over.
  const rankOf = (one: PathEntry): number => 2 * (one.resolved?.length ?? 0) + Number(nodeOf(one) !== one.node);
  const held = wanted.filter(({ copy }) => copy !== undefined).toSorted((one, other) => rankOf(one) - rankOf(other));
  const placed: PathEntry[] = [];
  const notes: string[] = [];
  for (const entry of held) {
    const node = nodeOf(entry);
    const hasIt = (outer: PathEntry): boolean =>
      outer.node === node &&
      outer.name.startsWith(`${entry.node}:`) &&
      liesIn(entry.resolved, outer.resolved) &&
      !(outer.without ?? []).some((path) => liesIn(entry.resolved, `${outer.resolved}/${path}`));
    if (placed.some(hasIt)) continue;
    const why = order.claim === undefined ? whyLeft(entry, node, placed, order, view) : undefined;
    const command = `revoada backup restore ${view.id} --path ${quoted(entry.name)} --replace`;
    if (why === undefined) placed.push({ ...entry, node });
    else notes.push(`warning: ${entry.name} is not restored, because ${why}. To restore it, run: ${command}`);
  }
  const all = [...wanted.map((one) => ({ ...one, node: nodeOf(one) })), ...view.present, ...view.volumes];
  requireNoneInside(
    placed,
    all.filter(({ name }) => order.skip?.includes(name)),
  );
  return { entries: [...placed, ...wanted.filter(({ copy }) => copy === undefined)], notes };
}

/** True for a pod that has mounted the path, or something in it. It would go on with the former files. */
export function holdsPath(pod: Pod, entry: PathEntry, volumes: readonly VolumeEntry[]): boolean {
  const { node } = entry;
  if (isPodFinished(pod) || pod.spec.nodeName !== node) return false;
  const mounted = (pod.spec.volumes ?? []).flatMap(({ hostPath }) => (hostPath ? normalPath(hostPath.path) : []));
  const inside = volumes.filter((one) => contains(entry, one));
  return mounted.some((path) => contains(entry, { node, path })) || usesAny(pod, inside);
}
