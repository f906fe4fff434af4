/** Which release each member runs, and what an unfinished upgrade holds back. */
import type { Formation, Member, MembershipView, NodeId } from "@revoada/fabric";
import { memberKeys } from "@revoada/topology";
import { compareVersions } from "@revoada/topology/internal";
import {
  clusterFeatures,
  clusterVersionOf,
  committedVersionOf,
  oldestPeerVersion,
  versionOfMember,
} from "@revoada/utils";

/** An upgrade that some members still lack. */
export interface PendingUpgrade {
  /** The newest release that a member runs. */
  readonly version: string;
  /** The members that run an older one. One without a version is down, and has not been heard since this node started. */
  readonly behind: readonly { readonly id: NodeId; readonly version?: string }[];
  /** What the cluster cannot use until then. */
  readonly waiting: readonly string[];
}

/**
 * Returns the release that a member runs, or undefined if it has not been heard.
 *
 * @internal
 */
export function releaseOf(member: Member | undefined): string | undefined {
  return member?.keys.get(memberKeys.version);
}

interface Build {
  readonly version: number;
  readonly release: string;
}

function buildOf(member: Member | undefined): Build | undefined {
  const version = versionOfMember(member?.keys);
  const release = releaseOf(member);
  return version === undefined || release === undefined ? undefined : { version, release };
}

/** A prerelease is older than its release. */
function compareBuilds(a: Build, b: Build): number {
  const byPrerelease = Number(b.release.includes("-")) - Number(a.release.includes("-"));
  return a.version - b.version || compareVersions(a.release, b.release) || byPrerelease;
}

/**
 * Returns the upgrade in progress, or undefined if all members run one release. Members that are down count, because they may return.
 *
 * @internal
 */
export function pendingUpgrade({ nodes }: Formation, { members }: MembershipView): PendingUpgrade | undefined {
  const ids = [...nodes.keys()];
  const builds = ids.flatMap((id) => buildOf(members.get(id)) ?? []);
  const newest = builds.toSorted(compareBuilds).at(-1);
  if (newest === undefined) return undefined;
  const facts = ids.map((id) => members.get(id)?.keys);
  const isCommitted = (committedVersionOf(facts) ?? oldestPeerVersion) >= newest.version;
  const behind = [...nodes].flatMap(([id, record]): PendingUpgrade["behind"] => {
    const build = buildOf(members.get(id));
    if (build !== undefined) return compareBuilds(build, newest) < 0 ? [{ id, version: build.release }] : [];
    return record.state === "failed" && !isCommitted ? [{ id }] : [];
  });
  if (behind.length === 0) return undefined;
  const version = clusterVersionOf(facts);
  const waiting = Object.values(clusterFeatures).filter(({ since }) => since > version);
  return { version: newest.release, behind, waiting: waiting.map(({ summary }) => summary) };
}
