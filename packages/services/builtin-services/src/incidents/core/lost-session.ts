/** A node that gossip holds alive is never evicted, so the chain does not show that it was lost for its session. */
import type { Incident } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { appended, type Entry } from "./entry.ts";
import { withLostPods } from "./programs.ts";

/** The controllers' verdict on a node. */
export interface SessionLoss {
  readonly node: Incident["nodes"][number];
  /** Of the catalog just before it. */
  readonly revision: number;
  readonly noticedMs: number;
}

/** True until the entry's node has a session again. */
export function awaitsSession({ cause, restoredMs }: Entry): boolean {
  return cause === "session" && restoredMs === undefined;
}

/** Opens an incident. `pods` are as of the loss's revision. */
export function withSessionLoss(entries: readonly Entry[], loss: SessionLoss, pods: readonly Pod[]): readonly Entry[] {
  const { node, revision, noticedMs } = loss;
  const sequence = (entries.at(-1)?.sequence ?? 0) + 1;
  const entry: Entry = {
    id: `s${sequence}`,
    sequence,
    kind: "node",
    nodes: [node],
    cause: "session",
    noticedMs,
    revision,
    blocks: [],
    pods: [],
  };
  return appended(entries, withLostPods(entry, pods, entries));
}
