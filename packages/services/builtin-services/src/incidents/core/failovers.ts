/** Which incident tells of the writes that a volume has lost. This does not depend on pods: they may have been stopped before. */
import type { IncidentVolume, NodeId } from "@revoada/fabric";
import {
  failoversOf,
  type PersistentVolume,
  standbyIdOf,
  type VolumeFailover,
} from "@revoada/workload/internal/objects";
import { powerCutMs } from "./blocks.ts";
import { appended, type Entry, isWaiting } from "./entry.ts";

/** Bounds the size of an entry. Further volumes get another. */
const maxVolumes = 40;
/** Failovers from one node that are this close have one cause. */
const togetherMs = 60_000;

/** The time of the last recorded failover, by the id of its volume. Without it, one would return when its incident is dropped. */
export type RecordedFailovers = Readonly<Record<string, number>>;

/** By the id of the node, because a new machine may have the name of one that was removed. */
function covers(entry: Entry, from: Entry["nodes"][number], atMs: number): boolean {
  const { kind, cause, nodes, lostMs, noticedMs, restoredMs, blocks, pods, volumes = [] } = entry;
  const isOfNode = nodes[0]?.id === from.id && nodes[0].name === from.name;
  if (kind === "quorum" || !isOfNode || volumes.length >= maxVolumes) return false;
  const afterMs = atMs - (lostMs ?? noticedMs ?? blocks[0]?.timeMs ?? 0);
  if (kind === "volume") return Math.abs(afterMs) < togetherMs;
  const backMs = restoredMs ?? blocks.find(({ verb }) => verb === "admit")?.timeMs ?? Infinity;
  // Nothing marks the return of a node that was only late after a power cut.
  const mayBeBack = blocks.length === 0 && cause !== "session" && afterMs > powerCutMs && !pods.some(isWaiting);
  return afterMs >= 0 && atMs <= backMs && !mayBeBack;
}

function withVolume(
  entries: readonly Entry[],
  failover: VolumeFailover,
  claim: Pick<IncidentVolume, "namespace" | "name">,
  idOf: (node: string) => NodeId,
): readonly Entry[] {
  const { from, to, atMs, lostWritesMs } = failover;
  const isSame = ({ namespace, name, failedOverMs }: IncidentVolume): boolean =>
    namespace === claim.namespace && name === claim.name && failedOverMs === atMs;
  // A recorder of an earlier release keeps the entries' volumes, but not the marks.
  if (entries.some(({ volumes }) => volumes?.some(isSame) === true)) return entries;
  const volume = { ...claim, node: to, failedOverMs: atMs, lostWritesMs };
  const node = { id: idOf(from), name: from };
  const owner = entries.findLast((entry) => covers(entry, node, atMs));
  if (owner !== undefined)
    return entries.with(entries.indexOf(owner), { ...owner, volumes: [...(owner.volumes ?? []), volume] });
  const id = `v${(entries.at(-1)?.sequence ?? 0) + 1}`;
  const nodes = [node];
  return appended(entries, { id, kind: "volume", nodes, noticedMs: atMs, blocks: [], pods: [], volumes: [volume] });
}

/** Adds each new failover to the incident of its node, or opens one. `volumes` are all that have had any. */
export function withFailovers(
  before: { readonly entries: readonly Entry[]; readonly failovers?: RecordedFailovers | undefined },
  volumes: readonly PersistentVolume[],
  idOf: (node: string) => NodeId,
): { readonly entries: readonly Entry[]; readonly failovers: RecordedFailovers } {
  let { entries } = before;
  const failovers: Record<string, number> = {};
  for (const volume of volumes) {
    const id = standbyIdOf(volume) ?? "";
    const { namespace = "default", name = volume.metadata.name } = volume.spec?.claimRef ?? {};
    const all = failoversOf(volume);
    const recorded = all.findLastIndex(({ atMs }) => atMs === before.failovers?.[id]);
    for (const failover of all.slice(recorded + 1)) entries = withVolume(entries, failover, { namespace, name }, idOf);
    for (const { atMs } of all) failovers[id] = atMs;
  }
  return { entries, failovers };
}
