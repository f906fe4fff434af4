import { type ConsensusStatus, type Formation, type NodeId, replicasOf } from "@revoada/fabric";

/** The nodes whose clocks make the cluster's time. */
export interface TimeSources {
  readonly voters: readonly NodeId[];
  /** Further members, where there are too few voters to outvote one. */
  readonly others: readonly NodeId[];
}

const minSources = 3;

/** The sources in an order that is the same on all nodes. A node with a role limit is not trusted with the time. */
export function timeSources(formation: Formation, { role, configuration }: ConsensusStatus): TimeSources {
  // A leader needs the time to finish a change of voters, so it asks those that elected it.
  const voters = role === "leader" ? configuration.voters.map(({ id }) => id) : replicasOf(formation, "voter");
  if (voters.length >= minSources) return { voters: voters.toSorted(), others: [] };
  const others = [...formation.nodes]
    .filter(([id, { state, limitedTo }]) => !voters.includes(id) && state !== "failed" && limitedTo === undefined)
    .map(([id]) => id);
  return { voters: voters.toSorted(), others: others.toSorted().slice(0, minSources - voters.length) };
}
