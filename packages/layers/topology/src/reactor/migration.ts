import { quorumSizeOf, type Candidate, type Formation, type NodeId } from "@revoada/fabric";
import type { PolicyContext } from "../policies/policy.ts";
import { isSettled, memberKeys, unlimited, type Observation } from "./situation.ts";

/** An upgrade in progress. */
export interface Migration {
  /** The version that newcomers among the voters should have. */
  readonly wanted: string;
  /** True once enough nodes are newer to be the quorum by themselves. */
  readonly ready: boolean;
  /** Voters of another version than `wanted`, the oldest first. */
  readonly outdated: readonly NodeId[];
}

/** True for a node that runs a newer version than it joined with. */
export function isUpgradedInPlace(id: NodeId, { view }: Observation): boolean {
  return view.members.get(id)?.keys.get(memberKeys.upgradedInPlace) === "1";
}

/** The version that a node gossips, else that of its admission. */
export function versionOf(id: NodeId, formation: Formation, observation: Observation): string {
  const keys = observation.view.members.get(id)?.keys;
  const override = isUpgradedInPlace(id, observation) ? undefined : keys?.get(memberKeys.upgradeVersion);
  return override ?? keys?.get(memberKeys.version) ?? formation.nodes.get(id)?.version ?? "";
}

/** The numeric parts of a version: `1.10.2-rc.1` gives 1, 10, 2. Non-numeric parts count as 0. */
function numbersOf(version: string): readonly number[] {
  const match = /^v?(\d{1,9}(?:\.\d{1,9}){0,3})/.exec(version);
  return (match?.[1] ?? "0").split(".").map(Number);
}

/** Below 0 where `a` is older than `b`, 0 where the versions are equal or cannot be compared. */
export function compareVersions(a: string, b: string): number {
  const left = numbersOf(a);
  const right = numbersOf(b);
  for (let place = 0; place < Math.max(left.length, right.length); place += 1) {
    const difference = (left[place] ?? 0) - (right[place] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/**
 * The upgrade that is in progress among the nodes that could vote; undefined if all have the same version, or the strategy ignores versions. Newer
 * nodes count once they are settled. Those that were upgraded in place never do: the voters are about to be upgraded too, and should keep their seats.
 */
export function migrationOf(context: PolicyContext, candidates: readonly Candidate[]): Migration | undefined {
  const { draft, observation, limits } = context;
  if (!limits.upgradeMigration) return undefined;
  const eligible = unlimited(candidates);
  const version = ({ id }: Candidate): string => versionOf(id, draft.formation, observation);
  const order = eligible.toSorted((a, b) => compareVersions(version(a), version(b)) || (a.id < b.id ? -1 : 1));
  const oldest = order[0];
  const newest = order.at(-1);
  if (oldest === undefined || newest === undefined || compareVersions(version(oldest), version(newest)) === 0)
    return undefined;
  const isNewest = (candidate: Candidate): boolean => compareVersions(version(candidate), version(newest)) === 0;
  const counted = eligible
    .filter((candidate) => isNewest(candidate) && !isUpgradedInPlace(candidate.id, observation))
    .filter(({ id, replica }) => replica === "voter" || isSettled(id, observation, limits));
  const ready = counted.length >= quorumSizeOf(observation.strategy);
  const voters = order.filter(({ replica }) => replica === "voter");
  const inPower = voters[Math.floor((voters.length - 1) / 2)] ?? oldest;
  return {
    wanted: ready ? version(newest) : version(inPower),
    ready,
    outdated: ready ? voters.filter((candidate) => !isNewest(candidate)).map(({ id }) => id) : [],
  };
}
