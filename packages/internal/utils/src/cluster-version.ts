/**
 * The cluster version, and what each version allows (ADR 0130). A version is the minor number of a release: 7 for 0.7.x. That of a cluster is the
 * lowest among its members.
 */

/** The version of this build. The manifests do not tell it, because they name the last release until the next one is made. */
export const ownVersion: number = 7;

/** The oldest version that may run beside this build. Whatever it can do needs no row in {@link clusterFeatures}. */
export const oldestPeerVersion: number = ownVersion - 1;

/** What a cluster may use only from a version on. `summary` is shown while an upgrade holds the feature back. */
export const clusterFeatures = {
  backupPaths: { since: 7, summary: "backups of the machines' paths" },
  namespaceUsers: { since: 7, summary: "a user for each namespace on volumes that move" },
  elasticVolumes: { since: 7, summary: "volumes without a size, and pools that follow their data" },
  manualFailover: { since: 7, summary: "pods that run on through a cut if their volume has no maxLoss" },
} as const;

/** The name of a row of {@link clusterFeatures}. */
export type ClusterFeature = keyof typeof clusterFeatures;

/** The gossip keys that carry versions. Releases up to 0.6.0 publish neither. */
export const versionKeys = {
  /** The member's {@link ownVersion}. */
  member: "member-version",
  /** The version in the member's replica of the log. Nodes without a replica learn it from this key. */
  committed: "cluster-version",
} as const;

/** What a member gossips. It is empty or undefined for one that has not been heard. */
type Facts = ReadonlyMap<string, string> | undefined;

/** Returns the version of a release such as `0.5.0`, or undefined for a text that names no release. */
export function versionOfRelease(release: string): number | undefined {
  const minor = /^0\.(\d{1,6})\./.exec(release)?.[1];
  return minor === undefined ? undefined : Number(minor);
}

/** Returns the release that this build reports. Between two releases, the manifests still name the last one, so it reports a prerelease of the next. */
export function releaseOfBuild(manifestVersion: string): string {
  return versionOfRelease(manifestVersion) === ownVersion - 1 ? `0.${ownVersion}.0-dev` : manifestVersion;
}

function numberIn(facts: Facts, key: string): number | undefined {
  const text = facts?.get(key) ?? "";
  return /^\d{1,6}$/.test(text) ? Number(text) : undefined;
}

/** Returns the version that a member runs, or undefined if it has not been heard. */
export function versionOfMember(facts: Facts): number | undefined {
  const release = facts?.get("version");
  const byRelease = release === undefined ? undefined : (versionOfRelease(release) ?? oldestPeerVersion);
  return numberIn(facts, versionKeys.member) ?? byRelease;
}

/** Returns the highest version that a member reports as committed, or undefined if the cluster has committed none. */
export function committedVersionOf(members: readonly Facts[]): number | undefined {
  const reported = members.flatMap((facts) => numberIn(facts, versionKeys.committed) ?? []);
  return reported.length === 0 ? undefined : Math.max(...reported);
}

/** Returns the version of a cluster. A member that has not been heard may return with the committed version, so it counts as that. */
export function clusterVersionOf(members: readonly Facts[]): number {
  const assumed = committedVersionOf(members) ?? oldestPeerVersion;
  return Math.min(ownVersion, ...members.map((facts) => versionOfMember(facts) ?? assumed));
}

/**
 * Tells whether all members, those that are down too, can take part in a feature. It answers from memory, also without a quorum.
 *
 * @example
 * ```ts
 * if (!clusterAllows(host.nodes, "backupPaths")) return;
 * ```
 */
export function clusterAllows(
  nodes: { list(): readonly { readonly facts: Facts }[] },
  feature: ClusterFeature,
): boolean {
  return clusterVersionOf(nodes.list().map(({ facts }) => facts)) >= clusterFeatures[feature].since;
}

/** Tells the same of one member, for work that only it takes part in. One that has not been heard is assumed to be able. */
export function memberAllows({ facts }: { readonly facts: Facts }, feature: ClusterFeature): boolean {
  return (versionOfMember(facts) ?? ownVersion) >= clusterFeatures[feature].since;
}
