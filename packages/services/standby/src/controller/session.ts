/** Reads for how long the pods on a primary can write. */
import { isFabricError } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { epochKey, sessionKey } from "@revoada/workload/conventions";
import { offeredPatienceMs, parsePatience } from "@revoada/workload/internal/agent";
import {
  claimRange,
  isSingletonPod,
  parseClaim,
  patienceKey,
  subjectOfKey,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import type { VolumeRecord } from "../core/record.ts";
import type { StrandedPods } from "../core/situation.ts";
import type { ControllerContext } from "./context.ts";
import { isPinned } from "./effects.ts";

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

/** Tells whether the primary has a session. */
export async function hasSession(
  { catalog, signal }: Pick<ControllerContext, "catalog" | "signal">,
  { primary }: VolumeRecord,
): Promise<boolean> {
  return (await catalog.get(privateKey(workloadKeys, sessionKey(primary)), { signal })) !== undefined;
}

export async function hasSessionEnded(context: ControllerContext, record: VolumeRecord): Promise<boolean> {
  return !(await hasSession(context, record)) && (await uidsOfDeletedPods(context, record)).length === 0;
}

/** The longest time by which the primary has recorded that a pod of the volume outlasts its session. */
async function patienceMsOf(context: ControllerContext, record: VolumeRecord, pods: readonly Pod[]): Promise<number> {
  const { catalog, signal } = context;
  const stored = await catalog.get(privateKey(workloadKeys, patienceKey(record.primary)), { signal });
  if (stored === undefined) return 0;
  const patience = parsePatience(stored.value);
  const uids = [...pods.map(({ metadata }) => metadata.uid ?? ""), ...(await uidsOfDeletedPods(context, record))];
  return Math.max(0, ...uids.map((uid) => patience.get(uid) ?? 0));
}

/** Reads what the volume's pods on a primary that is away can still do. */
export async function readStranded(
  context: ControllerContext,
  record: VolumeRecord,
  pods: readonly Pod[],
): Promise<StrandedPods> {
  const own = pods.filter(({ spec }) => spec.nodeName === record.primary);
  const wanted = own.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const isHeld = await hasSession(context, record);
  const patienceMs = await patienceMsOf(context, record, own);
  return {
    hasSession: isHeld,
    mayRunOn: patienceMs > 0 || !own.every(isSingletonPod),
    isEndless: patienceMs === Infinity,
    asksToStay: wanted.some((pod) => offeredPatienceMs(pod) === Infinity),
    isPinned: (await Promise.all(wanted.map((pod) => isPinned(context, pod)))).includes(true),
  };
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
  const isPatient = (await patienceMsOf(context, record, pods)) > 0;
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
