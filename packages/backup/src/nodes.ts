import type { NodeId } from "@revoada/fabric";
import type { BackupHost } from "./host.ts";

export function isTrusted({ nodes }: BackupHost, node: NodeId): boolean {
  const record = nodes.formation().nodes.get(node);
  return record !== undefined && record.limitedTo === undefined;
}

/** Voters hold the keys and a replica. */
export function mayRunRestic(host: BackupHost, node: NodeId): boolean {
  return isTrusted(host, node) && host.nodes.formation().nodes.get(node)?.replica === "voter";
}
