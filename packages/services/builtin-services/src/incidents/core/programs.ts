/** What became of the pods of a lost node. */
import type { ClusterNode, IncidentProgram } from "@revoada/fabric";
import {
  conditionOf,
  controllerOf,
  isPodActive,
  lostWritesAnnotation,
  mirrorAnnotation,
  splitRemedy,
  timeOf,
} from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { type Entry, isWaiting, maxReasonLength, type TrackedPod } from "./entry.ts";

/** With these, all incidents fit into one transaction. */
const maxListedBytes = 12_000;
const replacementWaitMinutes = 5;
const startMs = 60_000;
const shutdownMs = 5 * 60_000;
/** Gossip finds a node alive before its agent reports which programs have stopped meanwhile. */
export const reportMs = 5_000;

/** A pod as it is now. */
export interface SeenPod {
  readonly pod: Pod;
  readonly createRevision: number;
  /** Of a ready pod: a revision since which it has been ready, and the time if it became ready just then. */
  readonly ready?: { readonly revision: number; readonly atMs?: number | undefined } | undefined;
}

/** The program of a pod. The pods of one family stand in for each other. `name` occurs in each of them. */
export function programOf(pod: Pod): { readonly name: string; readonly family: string } {
  const { namespace = "default", name: own, labels = {} } = pod.metadata;
  const { kind = "Pod", name: owner = own } = controllerOf(pod) ?? {};
  // These owners come and go with their pods: Nomad's allocations, and the ReplicaSets of a Deployment.
  const job = labels["nomad.revoada.dev/job"];
  const suffix = `-${labels["pod-template-hash"]}`;
  const name = job ?? (owner.endsWith(suffix) ? owner.slice(0, -suffix.length) : owner);
  const part = kind === "StatefulSet" ? own : labels["nomad.revoada.dev/group"];
  return { name, family: [namespace, kind, name, part].join("/") };
}

/**
 * Lists the pods of the lost node, except those that were broken before, or that an earlier incident waits for.
 * Those of DaemonSets and static ones belong to their machine, and are left out.
 */
export function withLostPods(entry: Entry, all: readonly Pod[], earlier: readonly Entry[]): Entry {
  const awaited = earlier.flatMap(({ pods }) => pods.filter(isWaiting).map(({ program }) => program));
  const isAwaited = ({ metadata: { namespace = "default", name } }: Pod): boolean =>
    awaited.some((one) => one.namespace === namespace && (one.replacement ?? one.pod) === name);
  const isStarting = ({ metadata }: Pod): boolean =>
    (timeOf(metadata.creationTimestamp) ?? 0) + startMs >
    (entry.blocks[0]?.timeMs ?? (entry.cause === "session" ? entry.noticedMs : 0) ?? 0);
  // A machine that shuts down stops its pods before it goes.
  const wasShutDown = ({ status }: Pod): boolean =>
    entry.cause === "stopped" &&
    (timeOf(conditionOf(status?.conditions, "Ready")?.lastTransitionTime) ?? 0) + shutdownMs >
      (entry.blocks[0]?.timeMs ?? 0);
  const lost = all
    .filter((pod) => pod.spec.nodeName === entry.nodes[0]?.name && isPodActive(pod) && !isAwaited(pod))
    .filter((pod) => isPodReady(pod) || isStarting(pod) || wasShutDown(pod))
    .filter((pod) => controllerOf(pod)?.kind !== "DaemonSet" && !pod.metadata.annotations?.[mirrorAnnotation])
    .map((pod): TrackedPod => {
      const { namespace = "default", uid = "" } = pod.metadata;
      const { name, family } = programOf(pod);
      const service = pod.metadata.labels?.["compose.revoada.dev/service"];
      return { uid, family, program: { namespace, name, pod: pod.metadata.name, service, state: "waiting" } };
    });
  let bytes = 0;
  const pods = lost.filter((pod) => (bytes += JSON.stringify(pod).length) <= maxListedBytes);
  return { ...entry, pods, omittedPrograms: lost.length - pods.length || undefined };
}

/** Reasons are sent to others, so this reads no termination message and no Event: those quote the program. */
function whyNotReady({ spec, status }: Pod): string {
  const { conditions, initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const waiting = [...initContainerStatuses, ...containerStatuses].find(({ state }) => state?.waiting)?.state?.waiting;
  const why = spec.nodeName
    ? waiting?.message || waiting?.reason || conditionOf(conditions, "Ready")?.message || `starting on ${spec.nodeName}`
    : conditionOf(conditions, "PodScheduled")?.message || "not scheduled yet";
  return splitRemedy(why).cause.slice(0, maxReasonLength).toWellFormed();
}

type Outcome = Omit<IncidentProgram, "namespace" | "name" | "pod">;

function outcomeOf({ pod, ready }: SeenPod): Outcome {
  const node = pod.spec.nodeName;
  if (pod.status?.phase === "Succeeded") return { state: "ended", node };
  if (ready === undefined) return { state: "waiting", node, reason: whyNotReady(pod) };
  return { state: "answering", node, answeringMs: ready.atMs };
}

/** An earlier replacement may have got the volume, and been lost itself. */
function lostWritesOf({ metadata }: Pod, { lostWritesMs = 0 }: IncidentProgram): number | undefined {
  const statedMs = Number(metadata.annotations?.[lostWritesAnnotation]);
  return Math.max(lostWritesMs, Number.isSafeInteger(statedMs) ? statedMs : 0) || undefined;
}

/** For a pod that is still on the lost node. Its status is old until that is back. */
function outcomeInPlace(seen: SeenPod, lostRevision: number, nodes: readonly ClusterNode[]): Outcome {
  const node = seen.pod.spec.nodeName;
  const member = nodes.find(({ name }) => name === node);
  if (seen.ready === undefined) return outcomeOf(seen);
  if (!isPodActive(seen.pod)) return { state: "waiting", node, reason: "it is being deleted" };
  if (member?.isAlive === true) return seen.ready.revision > lostRevision ? outcomeOf(seen) : { state: "kept", node };
  const why = member?.silence === "restarting" ? "runs its programs without a daemon" : "does not answer";
  return { state: "waiting", node, reason: `${node} ${why}` };
}

/** Brings the waiting pods of all incidents up to date. A new pod replaces one lost pod only. */
export function withPods(
  entries: readonly Entry[],
  now: { readonly pods: readonly SeenPod[]; readonly nodes: readonly ClusterNode[]; readonly wallMs: number },
): readonly Entry[] {
  const taken = new Set(entries.flatMap(({ pods }) => pods.flatMap((one) => one.replacementUid ?? [])));
  const readyOrder = ({ ready }: SeenPod): number => ready?.revision ?? Number.MAX_SAFE_INTEGER;
  const families = Map.groupBy(
    now.pods
      .filter(({ pod }) => pod.status?.phase !== "Failed")
      .toSorted((one, other) => readyOrder(one) - readyOrder(other)),
    ({ pod }) => programOf(pod).family,
  );
  const follow = (tracked: TrackedPod, revision: number): TrackedPod => {
    const { uid, family, program, missingSinceMs = now.wallMs, backSinceMs = now.wallMs } = tracked;
    const { namespace, name, pod: podName, service } = program;
    const next = (outcome: Outcome): TrackedPod => ({
      uid,
      family,
      program: { namespace, name, pod: podName, service, lostWritesMs: program.lostWritesMs, ...outcome },
    });
    const members = families.get(family) ?? [];
    const own = members.find(({ pod }) => pod.metadata.uid === uid);
    const replacement = members.find(({ pod: { metadata }, createRevision }) => {
      const isNew = metadata.uid !== uid && (createRevision > revision || metadata.name === podName);
      return isNew && metadata.deletionTimestamp === undefined && !taken.has(metadata.uid ?? "");
    });
    if (own !== undefined && (replacement === undefined || own.pod.metadata.deletionTimestamp === undefined)) {
      const { state, node, ...rest } = outcomeInPlace(own, revision, now.nodes);
      return state === "kept" && Math.abs(now.wallMs - backSinceMs) < reportMs
        ? { ...next({ state: "waiting", node, reason: `${node} has just returned` }), backSinceMs }
        : next({ state, node, ...rest });
    }
    if (replacement !== undefined) {
      const { metadata } = replacement.pod;
      const lostWritesMs = lostWritesOf(replacement.pod, program);
      const replaced = next({ ...outcomeOf(replacement), replacement: metadata.name, lostWritesMs });
      taken.add(metadata.uid ?? "");
      return isWaiting(replaced) ? replaced : { ...replaced, replacementUid: metadata.uid };
    }
    const [, kind] = family.split("/");
    if (kind === "Pod") return next({ state: "ended", reason: "it has no controller" });
    if (kind === "ConfigMap") return next({ state: "ended", reason: "it belonged to one command" });
    return Math.abs(now.wallMs - missingSinceMs) < replacementWaitMinutes * 60_000
      ? { ...next({ state: "waiting", reason: "its controller has created no other pod" }), missingSinceMs }
      : next({ state: "ended", reason: `no pod replaced it within ${replacementWaitMinutes} min` });
  };
  return entries.map((entry) => ({
    ...entry,
    pods: entry.pods.map((pod) => (isWaiting(pod) ? follow(pod, entry.revision ?? 0) : pod)),
  }));
}
