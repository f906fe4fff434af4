/** What a node tells the others about its release. */
import type { MachineStore, NodeRecord } from "@revoada/fabric";
import { memberKeys } from "@revoada/topology";
import { compareVersions } from "@revoada/topology/internal";
import { ownVersion, versionKeys } from "@revoada/utils";
import { commandKinds } from "../machine/envelope.ts";
import type { ClusterOrigin } from "../parts.ts";

type GossipKeys = readonly (readonly [string, string])[];

/** Members of 0.6.0 take a node without these keys for an old one, and turn features off. Delete them once `oldestPeerVersion` is 7. */
function keysReadByVersion6({ upgrade }: Pick<MachineStore, "upgrade">): GossipKeys {
  return [
    ["commands", String(commandKinds.timedRestore)],
    ["credentials", "1"],
    ...(upgrade === undefined ? [] : [["store-format", String(upgrade.format)] as const]),
  ];
}

/**
 * Returns the keys by which the leader decides whether votes should move to this node. One that was upgraded in place is no replacement for the
 * voters, whose turn will come.
 */
export function upgradeKeys(
  { version, upgradeVersion }: Pick<ClusterOrigin, "version" | "upgradeVersion">,
  admitted: Pick<NodeRecord, "version"> | undefined,
): GossipKeys {
  if (upgradeVersion !== undefined) return [[memberKeys.upgradeVersion, upgradeVersion]];
  const isInPlace = admitted !== undefined && compareVersions(admitted.version, version) < 0;
  return isInPlace ? [[memberKeys.upgradedInPlace, "1"]] : [];
}

/** Returns all keys about the release that a node starts with. */
export function releaseKeys(origin: ClusterOrigin, store: MachineStore, admitted: NodeRecord | undefined): GossipKeys {
  return [
    [memberKeys.version, origin.version],
    [versionKeys.member, String(ownVersion)],
    ...keysReadByVersion6(store),
    ...upgradeKeys(origin, admitted),
  ];
}
