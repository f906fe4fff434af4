/** Reads for how long the pods on a primary can write. */
import { isFabricError } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { epochKey, sessionKey } from "@revoada/workload/conventions";
import { parsePatience } from "@revoada/workload/internal/agent";
import { claimRange, parseClaim, patienceKey, subjectOfKey, workloadKeys } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import type { VolumeRecord } from "../core/record.ts";
import type { ControllerContext } from "./context.ts";

export interface Session {
  /** On this node's monotonic clock. Undefined if it has ended. */
  readonly renewedMs: number | undefined;
  readonly mayOutlastSession: boolean;
}

/** A pod that was deleted by force loses its grant with the session. It keeps its claim for as long as it may outlast that. */
async function uidsOfDeletedPods(context: ControllerContext, { primary, claim }: VolumeRecord): Promise<string[]> {
  const { catalog, objects, signal } = context;
  const start = privateKey(workloadKeys, claimRange.start);
  const { entries } = await catalog.range({ start, end: privateKey(workloadKeys, claimRange.end) }, { signal });
  const uids: string[] = [];
  for (const { key, value } of entries) {
    const { node, namespace, name } = parseClaim(value);
    if (node !== primary || namespace !== claim.namespace) continue;
    const pod = await objects.get({ kind: "Pod", namespace, name }, { signal });
    const uid = subjectOfKey(key.subarray(start.length - claimRange.start.length));
    if (pod === undefined || objectOf(pod).metadata.uid !== uid) uids.push(uid);
  }
  return uids;
}

export async function hasSessionEnded(context: ControllerContext, record: VolumeRecord): Promise<boolean> {
  const { catalog, signal } = context;
  if ((await catalog.get(privateKey(workloadKeys, sessionKey(record.primary)), { signal })) !== undefined) return false;
  return (await uidsOfDeletedPods(context, record)).length === 0;
}

async function hasPatientPod(context: ControllerContext, record: VolumeRecord, pods: readonly Pod[]): Promise<boolean> {
  const { catalog, signal } = context;
  const stored = await catalog.get(privateKey(workloadKeys, patienceKey(record.primary)), { signal });
  if (stored === undefined) return false;
  const patience = parsePatience(stored.value);
  const uids = [...pods.map(({ metadata }) => metadata.uid ?? ""), ...(await uidsOfDeletedPods(context, record))];
  return uids.some((uid) => (patience.get(uid) ?? 0) > 0);
}

function unlessEnded(error: unknown): undefined {
  if (!isFabricError(error, "CATALOG_LEASE_NOT_FOUND")) throw error;
}

/** The session of a primary that does not answer. */
export async function readSession(
  context: ControllerContext,
  record: VolumeRecord,
  pods: readonly Pod[],
): Promise<Session> {
  const { catalog, clock, signal, sessionTtlMs } = context;
  const isPatient = await hasPatientPod(context, record, pods);
  const stored = await catalog.get(privateKey(workloadKeys, sessionKey(record.primary)), { signal });
  const lease = stored?.lease && (await catalog.leases.timeToLive(stored.lease, { signal }).catch(unlessEnded));
  if (!lease) return { renewedMs: undefined, mayOutlastSession: isPatient };
  return {
    renewedMs: lease.remainingMs > 0 ? clock.monotonicMs() + lease.remainingMs - lease.ttlMs : undefined,
    // A daemon that restarts takes a longer lease.
    mayOutlastSession: isPatient || lease.ttlMs > sessionTtlMs(),
  };
}

/** A number that changes after each restore of the catalog. */
export async function readEpoch({ catalog, signal }: ControllerContext): Promise<number> {
  return (await catalog.get(privateKey(workloadKeys, epochKey), { consistency: "stale", signal }))?.modRevision ?? 0;
}
