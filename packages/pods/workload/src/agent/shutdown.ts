/** Stops the programs of a node whose machine shuts down. */
import type { PodRuntime } from "@revoada/fabric";
import { waitAtMost } from "@revoada/utils";
import { isSingletonPod } from "../contract/pod-marks.ts";
import { containersOf } from "../helpers/pods.ts";
import type { TaskContext } from "../helpers/retry.ts";
import type { BoundPods } from "./pods/bound-pods.ts";
import type { RecoveredPod } from "./pods/pod-runs.ts";
import type { PodWorker } from "./pods/pod-worker.ts";
import type { PodWorkers } from "./pods/pod-workers.ts";
import type { SessionLease } from "./session-lease.ts";

/** How long the shutdown waits for an answer of the cluster or a runtime. */
const answerMs = 3_000;
/** How long a pod may take beyond its grace period: sidecars get some time after it, and a kill must be confirmed. */
const overtimeMs = 15_000;
const unmountMs = 30_000;
const defaultGraceMs = 30_000;
/** Node's timers overflow at 2^31 ms. */
const longestGraceMs = 2 ** 30;
/** That of `system-cluster-critical`. */
const criticalPriority = 2_000_000_000;

export interface ShutdownOptions extends TaskContext {
  readonly workers: PodWorkers;
  readonly bound: BoundPods;
  readonly lease: SessionLease | undefined;
  readonly maxGraceMs: number;
}

/** Critical pods stop last, as under kubelet. So do storage drivers, whose mounts may end with them. */
function servesOthers({ pod }: PodWorker): boolean {
  const mounts = containersOf(pod).flatMap(({ volumeMounts = [] }) => volumeMounts);
  const isDriver = mounts.some(({ mountPropagation }) => mountPropagation === "Bidirectional");
  return isDriver || (pod.spec.priority ?? 0) >= criticalPriority;
}

/** No failure and no hang may keep the other pods from stopping. */
function attempt<Result>(
  step: string,
  waitMs: number,
  work: Promise<Result>,
  context: Omit<TaskContext, "signal">,
): Promise<Result | void> {
  const warn = (error: unknown): void => context.logger.warn("a step of the shutdown failed", { step, error });
  return waitAtMost(waitMs, work.catch(warn), context);
}

async function stopPod(worker: PodWorker, options: ShutdownOptions): Promise<void> {
  const graceMs = Math.min(worker.graceMs, options.maxGraceMs, longestGraceMs);
  const { name } = worker.pod.metadata;
  await attempt(`stop pod ${name}`, graceMs + overtimeMs, worker.shutDown(graceMs), options);
  // Cached writes must reach the storage while its driver and the network are still there.
  await attempt(`unmount the volumes of pod ${name}`, unmountMs, worker.unmountAfterShutdown(), options);
}

/** Without its object, a pod's hooks are unknown. */
async function stopUnknownPod({ runtime, pod, runs }: RecoveredPod, options: ShutdownOptions): Promise<void> {
  const graceMs = Math.min(pod.graceMs ?? defaultGraceMs, options.maxGraceMs, longestGraceMs);
  const stops = runs.map(({ program }) => runtime.stop(pod.id, program, { graceMs }));
  await attempt(`stop pod ${pod.name}`, graceMs + overtimeMs, Promise.all(stops), options);
}

/** Resolves once every program has ended or used up its time. The agent must have stopped starting programs. */
export async function shutDownPods(options: ShutdownOptions): Promise<void> {
  const { workers, bound, lease } = options;
  const held = (await attempt("list the programs", answerMs, workers.recover(), options)) ?? [];
  const unknown = (): readonly RecoveredPod[] => held.filter(({ pod }) => workers.get(pod.id) === undefined);
  if (unknown().length > 0) await attempt("read the pods", answerMs, bound.adoptLastKnown(unknown()), options);

  const all = workers.all();
  // The other machines may be shutting down too, and the end of the session would cut the grace periods short.
  const needsSession = lease?.isOpen === true && all.some(({ pod }) => isSingletonPod(pod));
  if (needsSession) void attempt("extend the session", answerMs, lease.setLong(true), options);
  await Promise.all([
    ...all.filter((worker) => !servesOthers(worker)).map((worker) => stopPod(worker, options)),
    ...unknown().map((pod) => stopUnknownPod(pod, options)),
  ]);
  await Promise.all(all.filter(servesOthers).map((worker) => stopPod(worker, options)));
  // In case the daemon cannot end the session: replacements wait for that.
  if (needsSession) await attempt("shorten the session", answerMs, lease.setLong(false), options);
}

/** Call it last. Until the daemon stops, its standby volumes need the session to send their last changes. */
export async function endSession(
  lease: SessionLease,
  runtimes: readonly PodRuntime[],
  context: Omit<TaskContext, "signal">,
): Promise<void> {
  const isIdle = async (): Promise<boolean> => {
    const held = await Promise.all(runtimes.map((runtime) => runtime.pods()));
    return held.flat().every(({ runs }) => runs.every(({ state }) => state === "exited"));
  };
  await attempt("end the session", answerMs, lease.end(isIdle), context);
}
