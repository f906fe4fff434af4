/** Which singletons are paused without a session, and whether controllers wait for them. */
import { isFabricError } from "@revoada/fabric";
import { nodeOfClaim } from "../../../contract/local-volume.ts";
import { pauseLimitMs } from "../../../contract/pause.ts";
import { parseStandbySettings, standbyIdOf, standbyParametersOf } from "../../../contract/standby-volume.ts";
import type { Pod } from "../../../types/pod.ts";
import type { PersistentVolume } from "../../../types/storage.ts";
import type { PersistentVolumeClaim } from "../../../types/volume.ts";
import type { ClusterView } from "../../engine/cluster-view.ts";
import { claimRefsOf } from "../../engine/pod-claims.ts";
import { externalUsesOf } from "../../storage/external-uses.ts";
import type { Plan } from "../plan.ts";
import { isWithoutVolume } from "./standby-pods.ts";

const pluginKinds = ["csi", "nfs", "flexVolume"];
/** For the last copy, the detection of the crash and the decision on the failover. */
const failoverMarginMs = 10_000;

function standbyVolumesOf(view: ClusterView, pod: Pod): readonly PersistentVolume[] {
  return externalUsesOf(view, pod)
    .map(({ volume }) => volume)
    .filter((volume) => standbyIdOf(volume) !== undefined);
}

/** True for a pod that has a standby volume and no shared storage, on which it would keep its locks and unwritten pages during a pause. */
export function mayPause(view: ClusterView, pod: Pod): boolean {
  const standbyCount = standbyVolumesOf(view, pod).length;
  if (standbyCount === 0) return false;
  if (pod.spec.volumes?.some((volume) => pluginKinds.some((kind) => Reflect.get(volume, kind)))) return false;
  const notLocal = claimRefsOf(pod).filter((ref) => {
    const claim = view.index.usable<PersistentVolumeClaim>(ref);
    return claim === undefined || nodeOfClaim(claim) === undefined;
  });
  return notLocal.length === standbyCount;
}

/** The copy ages during a wait, which must not cost the volume its automatic failover. */
function toleratesWait(volume: PersistentVolume, waitMs: number): boolean {
  try {
    const { intervalMs, maxLossMs } = parseStandbySettings(standbyParametersOf(volume));
    return maxLossMs === 0 || maxLossMs >= intervalMs + waitMs + failoverMarginMs;
  } catch (error) {
    if (isFabricError(error, "FABRIC_INVALID_VALUE")) return false;
    throw error;
  }
}

/** True if the pod keeps its claim beyond the session while its daemon may return. It then resumes without a loss, which no failover does. */
export function awaitsDaemon(view: ClusterView, pod: Pod, plan: Plan): boolean {
  // Also a deleted pod, which then gets its stop signal and sends its last writes.
  if (pauseLimitMs(pod) === 0) return false;
  const node = pod.spec.nodeName ?? "";
  // A pod with unlimited patience is not paused, and goes on serving.
  if (view.patience.get(node)?.value.get(pod.metadata.uid ?? "") === Infinity || isWithoutVolume(view, pod))
    return false;
  // A daemon that crashes again and again is never away for long.
  const { wallMs, monotonicMs = wallMs } = plan.moment;
  const sinceMs = view.sessionlessSinceMs.get(node) ?? monotonicMs;
  const leftMs = sinceMs + view.sessionTimings.restartMs - monotonicMs;
  if (leftMs <= 0) return false;
  plan.again(wallMs + Math.ceil(leftMs));
  return standbyVolumesOf(view, pod).every((volume) => toleratesWait(volume, view.sessionTimings.restartMs));
}
