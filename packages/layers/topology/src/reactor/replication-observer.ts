import type {
  ConsensusStatus,
  FabricStrategy,
  Formation,
  NodeId,
  ReplicaProgress,
  ReplicationView,
} from "@revoada/fabric";
import { hasFollowed } from "@revoada/fabric/internal";
import { reactorLimits } from "./limits.ts";
import { isWithinBound } from "./situation.ts";

/** The leader's view of replication progress. */
export interface ReplicationStatus extends Pick<
  ConsensusStatus,
  "term" | "commitIndex" | "configuration" | "quorum" | "quorumSinceMs"
> {
  readonly progress: ReadonlyMap<NodeId, Pick<ReplicaProgress, "matchIndex" | "silentMs">>;
}

/** Converts the leader's log status into reactor input, and measures how long each replica has lagged in this term. */
export class ReplicationObserver {
  readonly #behindSinceMs = new Map<NodeId, number>();
  #term = -1;

  /** `nowMs` is monotonic. */
  observe(status: ReplicationStatus, formation: Formation, strategy: FabricStrategy, nowMs: number): ReplicationView {
    const { term, commitIndex, configuration, progress } = status;
    const limits = reactorLimits(strategy);
    if (term !== this.#term) this.#behindSinceMs.clear();
    this.#term = term;
    for (const id of this.#behindSinceMs.keys()) if (!progress.has(id)) this.#behindSinceMs.delete(id);
    for (const [id, { matchIndex }] of progress) {
      if (isWithinBound(matchIndex, commitIndex, limits)) this.#behindSinceMs.delete(id);
      else if (!this.#behindSinceMs.has(id)) this.#behindSinceMs.set(id, nowMs);
    }
    return {
      commitIndex,
      matchIndex: new Map([...progress].map(([id, { matchIndex }]) => [id, matchIndex])),
      voters: new Set(configuration.voters.map(({ id }) => id)),
      learners: new Set(configuration.learners.map(({ id }) => id)),
      configurationGeneration: configuration.generation,
      joint: !hasFollowed(configuration, formation),
      silentMs: new Map([...progress].map(([id, { silentMs }]) => [id, silentMs])),
      behindMs: new Map([...this.#behindSinceMs].map(([id, sinceMs]) => [id, nowMs - sinceMs])),
      quorumMs: status.quorum ? status.quorumSinceMs : 0,
    };
  }
}
