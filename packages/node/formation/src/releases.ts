/** Which release each member runs, and what an unfinished upgrade holds back. */
import type { Formation, Member, MembershipView, NodeId, NodeRecord } from "@revoada/fabric";
import { memberKeys } from "@revoada/topology";
import { compareVersions } from "@revoada/topology/internal";
import { commandsKey } from "./command-support.ts";
import { type CommandKind, commandKinds } from "./machine/envelope.ts";
import type { ClusterOrigin } from "./parts.ts";

/** What every build before 0.4.0 reports as its version. */
const unnumbered = "0.1.0";

/** Those builds differ in the newest command that they know. */
const unnumberedReleases = [
  { from: commandKinds.spaceTrees, release: "0.4.0-pre" },
  { from: commandKinds.name, release: "0.3.0" },
  { from: commandKinds.puts, release: "0.2.0" },
] as const;

/** What a cluster starts to use once all members know a command. */
const features: readonly (readonly [CommandKind, string])[] = [
  ["hints", "batched writes"],
  ["name", "committed node names"],
  ["rights", "restricted workers"],
  ["spaces", "writes to the etcd API"],
  ["spaceTrees", "the etcd API's own history and higher limits"],
  ["timedRestore", "restores that never reuse a revision"],
];

/** What waits for a release, without a command of its own. */
const featuresOfReleases = [["0.4.0", "exact 64-bit integers in the Kubernetes API"]] as const;

/** An upgrade that some members still lack. */
export interface PendingUpgrade {
  /** The newest release that a member runs. */
  readonly version: string;
  /** The members that run an older one. One without a version is down, and has not been heard since this node started. */
  readonly behind: readonly { readonly id: NodeId; readonly version?: string }[];
  /** What the cluster cannot use until then. */
  readonly waiting: readonly string[];
}

function knownCommandsOf(member: Member | undefined): number {
  return Number(member?.keys.get(commandsKey) ?? commandKinds.drop);
}

/**
 * The release that a member runs, by its gossip. It tells 0.1.0, 0.2.0 and 0.3.0 apart, which all call themselves 0.1.0. Undefined for a member that
 * has not been heard.
 *
 * @internal
 */
export function releaseOf(member: Member | undefined): string | undefined {
  const reported = member?.keys.get(memberKeys.version);
  if (reported !== unnumbered) return reported;
  return unnumberedReleases.find(({ from }) => knownCommandsOf(member) >= from)?.release ?? unnumbered;
}

/** A prerelease is older than its release. */
function compareReleases(a: string, b: string): number {
  return compareVersions(a, b) || Number(b.includes("-")) - Number(a.includes("-"));
}

/** Empty for a member that has not been heard. */
function lackedBy(member: Member | undefined): readonly string[] {
  const release = releaseOf(member);
  if (release === undefined) return [];
  return [
    ...features.filter(([kind]) => knownCommandsOf(member) < commandKinds[kind]),
    ...featuresOfReleases.filter(([since]) => compareReleases(release, since) < 0),
  ].map(([, name]) => name);
}

/**
 * Undefined if all members run one release. Members that are down count, because they may return.
 *
 * @internal
 */
export function pendingUpgrade({ nodes }: Formation, { members }: MembershipView): PendingUpgrade | undefined {
  const releases = new Set([...nodes.keys()].flatMap((id) => releaseOf(members.get(id)) ?? []));
  const newest = [...releases].toSorted(compareReleases).at(-1);
  if (newest === undefined) return undefined;
  const behind = [...nodes].flatMap(([id, record]): PendingUpgrade["behind"] => {
    const version = releaseOf(members.get(id));
    if (version !== undefined) return compareReleases(version, newest) < 0 ? [{ id, version }] : [];
    return record.state === "failed" && compareReleases(record.version, newest) < 0 ? [{ id }] : [];
  });
  if (behind.length === 0) return undefined;
  const lacked = new Set(behind.flatMap(({ id }) => lackedBy(members.get(id))));
  return { version: newest, behind, waiting: [...lacked] };
}

/**
 * The gossip keys by which the leader decides whether votes should move to this node.
 *
 * A node that was upgraded in place is no replacement for the voters, whose turn will come. Leaders before 0.4.0 do not know that key, so for them
 * the node keeps the version that it joined with.
 */
export function upgradeKeys(
  { version, upgradeVersion }: Pick<ClusterOrigin, "version" | "upgradeVersion">,
  admitted: Pick<NodeRecord, "version"> | undefined,
): readonly (readonly [string, string])[] {
  if (upgradeVersion !== undefined) return [[memberKeys.upgradeVersion, upgradeVersion]];
  if (admitted === undefined || compareVersions(admitted.version, version) >= 0) return [];
  return [
    [memberKeys.upgradedInPlace, "1"],
    [memberKeys.upgradeVersion, admitted.version],
  ];
}
