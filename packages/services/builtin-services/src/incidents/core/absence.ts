/** After a power cut of all machines, gossip knows nothing of a node that stays off. Its incident opens minutes before its eviction. */
import type { Incident } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { appended, type Entry } from "./entry.ts";
import { withLostPods } from "./programs.ts";

/** A member that has not been heard of since the cluster started again. */
export interface Absence {
  readonly node: Incident["nodes"][number];
  /** Of the catalog at that start, before any controller reacted. */
  readonly revision: number;
  readonly noticedMs: number;
}

/** Opens an incident if the node had pods that no other incident accounts for. `pods` are as of the absence's revision. */
export function withAbsence(entries: readonly Entry[], absence: Absence, pods: readonly Pod[]): readonly Entry[] {
  const { node, revision, noticedMs } = absence;
  const tracked = entries.flatMap((entry) => entry.pods);
  const gone = tracked.filter(({ program }) => program.replacement !== undefined || program.state === "ended");
  const goneUids = new Set<string | undefined>(gone.map(({ uid }) => uid));
  const sequence = (entries.at(-1)?.sequence ?? 0) + 1;
  const entry = withLostPods(
    {
      id: `p${sequence}`,
      sequence,
      kind: "node",
      nodes: [node],
      cause: "silent",
      noticedMs,
      revision,
      blocks: [],
      pods: [],
    },
    pods.filter(({ metadata }) => !goneUids.has(metadata.uid)),
    entries,
  );
  return entry.pods.length === 0 ? entries : appended(entries, entry);
}
