/** Refuses an upgrade from releases that this one cannot run beside. */
import { shortId } from "@revoada/fabric/internal";
import { ReleaseTooOldError } from "@revoada/formation/internal";
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { processDirectory } from "@revoada/pod-host/internal";
import { ignore, oldestPeerVersion, ownVersion, versionOfRelease } from "@revoada/utils";
import { refuseOldSupervisor } from "@revoada/workload/internal/agent";
import { connectNode } from "../client.ts";

const statusTimeoutMs = 10_000;

/** Throws `CLUSTER_RELEASE_TOO_OLD` if a running member is too old. A node that runs alone is upgraded like a stopped cluster. */
export function refuseOldMembers({ id: self, version, members }: Pick<NodeStatus, "id" | "version" | "members">): void {
  const running = members.filter(({ status }) => status === "alive" || status === "suspect");
  if (running.every(({ id }) => id === self)) return;
  // Old daemons report only their own release, which then stands for those of the others.
  const old = running.find((one) => (versionOfRelease(one.version ?? version) ?? ownVersion) < oldestPeerVersion);
  if (old !== undefined) throw new ReleaseTooOldError(`node ${old.name ?? shortId(old.id)}`, oldestPeerVersion);
}

async function readStatus(dataDirectory: string): Promise<NodeStatus> {
  await using node = await connectNode(dataDirectory, { signal: AbortSignal.timeout(statusTimeoutMs) });
  return await node.status();
}

/** Rejects with `CLUSTER_RELEASE_TOO_OLD` or `RUNTIME_SUPERVISOR_TOO_OLD`, and changes nothing. */
export async function refuseOldReleases(dataDirectory: string): Promise<void> {
  const status = await readStatus(dataDirectory).catch(ignore("a stopped node checks its cluster when it starts"));
  if (status !== undefined) refuseOldMembers(status);
  await refuseOldSupervisor(processDirectory(dataDirectory));
}
