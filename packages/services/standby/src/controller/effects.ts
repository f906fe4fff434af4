/** What a decision changes beside the record: the PersistentVolume, the claim and the pods. */
import { isDeepStrictEqual } from "node:util";
import type { Stored } from "@revoada/pod-host/internal/volumes";
import { parseQuantity, toPlain } from "@revoada/utils";
import { displacedPod } from "@revoada/workload/internal/agent";
import {
  asStandbyVolume,
  controllerOf,
  lostWritesAnnotation,
  noCopyAnnotation,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type PodTemplateSpec,
  refTo,
  standbyParametersOf,
  valueOf,
  withFailover,
} from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import type { Decision } from "../core/decide.ts";
import { whyFewStandbys } from "../core/problems.ts";
import type { Situation } from "../core/situation.ts";
import { sizeOf } from "../requests.ts";
import type { ClusterCache } from "./cluster-cache.ts";
import type { Change, ControllerContext } from "./context.ts";
import { withLostJobs } from "./jobs.ts";

/** The objects of one volume, as they were before it was observed. */
export interface Subject {
  readonly volume: Stored<PersistentVolume>;
  readonly claim: Stored<PersistentVolumeClaim> | undefined;
  readonly pods: readonly Stored<Pod>[];
}

function changeOf<Type extends KubernetesObject>(stored: Stored<Type>, next: Type): readonly Change[] {
  return isDeepStrictEqual(toPlain(stored.object), toPlain(next)) ? [] : [{ ...stored, next: valueOf(next) }];
}

/** A loss is noted in the commit of its failover, from where it reaches the incidents. */
function placedVolume(volume: PersistentVolume, from: string, decision: Decision, wallMs: number): PersistentVolume {
  const { record, nodes, wait, failoverRule, isClosed, lostMs } = decision;
  const { id, primary, origin } = record;
  const placed = asStandbyVolume(volume, { id, primary, nodes, wait, failoverRule, isClosed, seed: origin?.directory });
  if (lostMs === undefined) return placed;
  return withFailover(placed, { from, to: primary, atMs: Math.round(wallMs), lostWritesMs: lostMs });
}

/** Health says nothing of an optional copy that is missing, so the claim does, for those who see only its namespace. */
function withLackOfCopy(
  claim: PersistentVolumeClaim,
  { record }: Decision,
  situation: Situation,
): PersistentVolumeClaim {
  const why = record.settings.isCopyOptional ? whyFewStandbys(record, situation) : undefined;
  const { [noCopyAnnotation]: before, ...others } = claim.metadata.annotations ?? {};
  if (why === before) return claim;
  const annotations = { ...others, ...(why !== undefined && { [noCopyAnnotation]: why }) };
  return { ...claim, metadata: { ...claim.metadata, annotations } };
}

/** `from` was the primary before the decision. A larger request becomes the capacity once the primary has raised the limit. */
export function storageChanges(
  cache: ClusterCache,
  { volume, claim }: Subject,
  from: string,
  decision: Decision,
  situation: Situation,
): readonly Change[] {
  const { reports, wallMs } = situation;
  const { primary } = decision.record;
  const placed = placedVolume(volume.object, from, decision, wallMs);
  const capacity = claim?.object.spec?.resources?.requests ?? {};
  const isLarger = (parseQuantity(capacity["storage"]) ?? 0) > (parseQuantity(placed.spec?.capacity?.["storage"]) ?? 0);
  if (claim === undefined) return changeOf(volume, placed);
  const noted = withLackOfCopy(withLostJobs(cache, claim.object, decision), decision, situation);
  if (!isLarger || (reports.get(primary)?.limitBytes ?? 0) < sizeOf(standbyParametersOf(placed), noted))
    return [...changeOf(volume, placed), ...changeOf(claim, noted)];
  return [
    ...changeOf(volume, { ...placed, spec: { ...placed.spec, capacity } }),
    ...changeOf(claim, { ...noted, status: { ...noted.status, capacity } }),
  ];
}

/** The replacement of such a pod would be on the same node. */
export async function isPinned({ objects }: ControllerContext, pod: Pod): Promise<boolean> {
  const owner = controllerOf(pod);
  const stored = owner && (await objects.get(refTo(owner, owner.name, pod.metadata.namespace)));
  const spec = stored?.value["spec"] as { readonly template?: Partial<PodTemplateSpec> } | undefined;
  return Boolean(spec?.template?.spec?.nodeName);
}

function withLostWrites(pod: Pod, lostMs: number): Pod {
  const { metadata } = pod;
  const mostMs = Math.max(lostMs, Number(metadata.annotations?.[lostWritesAnnotation]) || 0);
  const annotations = { ...metadata.annotations, [lostWritesAnnotation]: String(mostMs) };
  return { ...pod, metadata: { ...metadata, annotations } };
}

/** Replaces the pods on nodes that will not get the volume or on a read-only pool, and tells the others what a failover has lost. */
export async function podChanges(
  context: ControllerContext,
  { pods }: Subject,
  { nodes, record: { primary, untoldLossMs } }: Decision,
  { reports }: Situation,
): Promise<readonly Change[]> {
  const { blockingPods = [] } = reports.get(primary) ?? {};
  const changes: Change[] = [];
  for (const pod of pods.filter(({ object }) => object.metadata.deletionTimestamp === undefined)) {
    const { nodeName } = pod.object.spec;
    const isBlocking = blockingPods.includes(pod.object.metadata.uid ?? "");
    if (isBlocking || (nodeName && !nodes.includes(nodeName) && !(await isPinned(context, pod.object)))) {
      const reason = isBlocking ? "its volume has turned read-only" : `its volume is to be on node ${nodes[0]}`;
      const next = displacedPod(pod.object, reason, context.clock.wallMs());
      changes.push({ ...pod, next: next === undefined ? "delete" : valueOf(next) });
    } else if (untoldLossMs !== undefined) changes.push(...changeOf(pod, withLostWrites(pod.object, untoldLossMs)));
  }
  return changes;
}
