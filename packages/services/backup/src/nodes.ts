import type { ClusterNode, NodeId } from "@revoada/fabric";
import { voteOnlyKey } from "@revoada/fabric/internal";
import { isLimited } from "@revoada/service-kit/internal";
import type { BackupHost } from "./host.ts";

export function isTrustedName(host: BackupHost, name: string | undefined): boolean {
  return host.nodes.list().some((one) => one.name === name && !isLimited(host, one.id));
}

export function onlyVotes({ facts }: ClusterNode): boolean {
  return facts.get(voteOnlyKey) === "1";
}

/** True for a node that may be given the data of any volume. */
export function mayHoldData(host: BackupHost, node: NodeId): boolean {
  return !isLimited(host, node) && !host.nodes.list().some((one) => one.id === node && onlyVotes(one));
}

/** Voters hold the keys and a replica. */
export function mayRunRestic(host: BackupHost, node: NodeId): boolean {
  return mayHoldData(host, node) && host.nodes.formation().nodes.get(node)?.replica === "voter";
}
