import { timestamp } from "@revoada/workload/internal/objects";
import { counterOf, durationMs } from "@revoada/workload/objects";
import { at, copy, isNumeric, type KubeObject, listAt, textAt } from "../api/object.ts";
import type { DeleteOptions } from "../api/options.ts";
import { behaviourOf, namespaceFinalizers } from "../kinds/behaviours.ts";
import type { Kind } from "../kinds/kind.ts";

const orphan = "orphan";
const foreground = "foregroundDeletion";
const defaultGraceSeconds = 30;

/** A pod's grace period; 0 if it is unscheduled or finished. */
function graceSeconds(kind: Kind, object: KubeObject, options: DeleteOptions): number | bigint {
  if (kind.group !== "" || kind.kind !== "Pod") return 0;
  const phase = textAt(object, "status", "phase");
  if (textAt(object, "spec", "nodeName") === "" || phase === "Failed" || phase === "Succeeded") return 0;
  const own = at(object, "spec", "terminationGracePeriodSeconds");
  const wanted = options.gracePeriodSeconds ?? (isNumeric(own) ? own : defaultGraceSeconds);
  // Not 0, which would remove the pod before its node has stopped it.
  return wanted < 0 ? 1 : wanted;
}

/** The finalizers after applying the propagation policy. */
function finalizersFor(kind: Kind, object: KubeObject, { propagationPolicy }: DeleteOptions): readonly string[] {
  const own = object.metadata.deletionTimestamp === undefined ? (behaviourOf(kind).finalizers ?? []) : [];
  const finalizers = [...new Set([...(object.metadata.finalizers ?? []), ...own])];
  const kept = finalizers.filter((one) => one !== orphan && one !== foreground);
  if (propagationPolicy === undefined) {
    const isUndecided = kept.length === finalizers.length && object.metadata.deletionTimestamp === undefined;
    return isUndecided && behaviourOf(kind).orphans === true ? [...kept, orphan] : finalizers;
  }
  if (propagationPolicy === "Orphan") return [...kept, orphan];
  return propagationPolicy === "Foreground" ? [...kept, foreground] : kept;
}

/**
 * Returns `"gone"` if the object can be removed now, `"unchanged"` if it is already terminating, or else a copy with
 * `deletionTimestamp`.
 */
export function startDeletion(
  kind: Kind,
  object: KubeObject,
  options: DeleteOptions,
  nowMs: number,
): KubeObject | "gone" | "unchanged" {
  const finalizers = finalizersFor(kind, object, options);
  const { deletionTimestamp, deletionGracePeriodSeconds } = object.metadata;
  let grace = graceSeconds(kind, object, options);
  // A repeated deletion can only shorten the grace period.
  if (deletionTimestamp !== undefined && grace > (deletionGracePeriodSeconds ?? 0))
    grace = deletionGracePeriodSeconds ?? 0;
  const contentFinalizers = isNamespace(kind) ? namespaceFinalizers(object) : [];
  const holdsContent = contentFinalizers.length > 0;
  if (finalizers.length === 0 && grace === 0 && !holdsContent) return "gone";
  const hasSameFinalizers = new Set(finalizers).symmetricDifference(new Set(object.metadata.finalizers)).size === 0;
  if (deletionTimestamp !== undefined && (deletionGracePeriodSeconds ?? 0) === grace && hasSameFinalizers)
    return "unchanged";
  const next = copy(object);
  next.metadata.deletionTimestamp =
    deletionTimestamp !== undefined && grace === deletionGracePeriodSeconds
      ? deletionTimestamp
      : timestamp(nowMs + durationMs(grace));
  next.metadata.deletionGracePeriodSeconds = grace;
  if (finalizers.length > 0) next.metadata.finalizers = [...finalizers];
  else delete next.metadata.finalizers;
  if (next.metadata.generation !== undefined && deletionTimestamp === undefined)
    next.metadata.generation = counterOf(next.metadata.generation) + 1;
  if (holdsContent) {
    next["spec"] = { finalizers: contentFinalizers };
    next["status"] = { ...(next["status"] as object | undefined), phase: "Terminating" };
    delete next.metadata.deletionGracePeriodSeconds;
  }
  return next;
}

function isNamespace(kind: Kind): boolean {
  return kind.group === "" && kind.kind === "Namespace";
}

/** True if a terminating object has no finalizers left, including a namespace's `spec.finalizers`. */
export function isReleased(kind: Kind, next: KubeObject, previous: KubeObject): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = previous.metadata;
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds > 0) return false;
  if ((next.metadata.finalizers ?? []).length > 0) return false;
  return !isNamespace(kind) || listAt(next, "spec", "finalizers").length === 0;
}
