/** The three ways in which pods change their node. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { standbyKey } from "@revoada/pod-host/internal/keys";
import { sleepOrThrow } from "@revoada/utils";
import { displacedPod } from "@revoada/workload/internal/agent";
import {
  afterDeletion,
  controllerOf,
  isLeaving,
  isPodActive,
  type ReplicaSet,
} from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { type Group, isTask, programName } from "./groups.ts";
import { change, markLeaving } from "./marks.ts";
import type { Step } from "./step.ts";
import { refusingBudget } from "./targets.ts";

/** For a start, a pull, or what a budget waits for. */
export const patienceMs: number = 5 * 60_000;
/** After this, a quota or a rule keeps a further pod from running. */
const placementMs = 15_000;
/** An app that takes longer to stop or start does not keep the next from moving. */
const turnMs = 30_000;
const volumeAttempts = 3;
const volumePauseMs = 5_000;

/** Starts a pod's replacement, and deletes the pod once that is ready. False if the replacement got no node. */
export async function replaceFirst(step: Step, pod: Pod, target = ""): Promise<boolean> {
  const { state, clock } = step;
  const siblings = (): readonly Pod[] =>
    state.activePods().filter((one) => controllerOf(one)?.uid === controllerOf(pod)?.uid);
  const readyBefore = siblings().filter(isPodReady).length;
  const hasEnough = (counts: (one: Pod) => boolean): boolean => {
    const wanted = Math.min(readyBefore, state.ownerOf<ReplicaSet>(pod)?.spec.replicas ?? 1);
    return (
      state.current(pod) === undefined || siblings().filter((one) => !isLeaving(one) && counts(one)).length >= wanted
    );
  };
  await markLeaving(step, pod, target);
  const isPlaced = await state.until(() => hasEnough(({ spec }) => Boolean(spec.nodeName)), placementMs);
  if (isPlaced && (await state.until(() => hasEnough(isPodReady), patienceMs))) {
    await change(step, pod, (now) => afterDeletion(now, clock.wallMs()) ?? "delete");
    return true;
  }
  await markLeaving(step, pod, undefined);
  if (!isPlaced) return false;
  const failure = `a new pod of ${programName(state, pod)} was not ready within ${patienceMs / 60_000} minutes`;
  throw new FabricError("REBOOT_MOVE_FAILED", `${failure}, so pod ${pod.metadata.name} stays on ${pod.spec.nodeName}`);
}

/** Rejects if a PodDisruptionBudget keeps refusing that these pods stop. */
export async function awaitBudgets({ state, clock, report }: Step, pods: readonly Pod[]): Promise<void> {
  const refusing = (): string | undefined => {
    const current = pods.flatMap((pod) => state.current(pod) ?? []).filter(isPodActive);
    return refusingBudget(state, current, clock.wallMs());
  };
  if (refusing() === undefined) return;
  report(`waiting for the PodDisruptionBudget ${refusing()}`);
  if (await state.until(() => refusing() === undefined, patienceMs)) return;
  throw new FabricError(
    "REBOOT_MOVE_FAILED",
    `the PodDisruptionBudget ${refusing()} does not let its pods on ${pods[0]?.spec.nodeName} stop. Repair its other pods, or relax it`,
  );
}

/** The volume's controller stops the pods once the target has caught up. */
async function moveVolume(step: Step, claim: Group["volumes"][number]["claim"], target: string): Promise<void> {
  const standby = step.service(standbyKey);
  if (standby === undefined)
    throw new FabricError("REBOOT_MOVE_FAILED", `node ${step.node.name} runs without standby volumes`);
  for (let attempt = 1; ; attempt += 1) {
    try {
      // Reading every volume twice in a run could take hours, and the former primary keeps its copy.
      for await (const progress of standby.move(claim, target, step.signal, { skipsVerification: true }))
        if (progress.step === "moved") step.logger.info("moved a volume for a reboot", { ...claim, to: target });
      return;
    } catch (error) {
      if (!isFabricError(error) || attempt === volumeAttempts) throw error;
      await sleepOrThrow(volumePauseMs, step);
    }
  }
}

/** Stops a group, so that it starts elsewhere: on `target` if it has standby volumes, else where the scheduler chooses. */
export async function stopFirst(step: Step, { pods, volumes }: Group, target: string): Promise<void> {
  const { state, clock } = step;
  const namespace = pods[0]?.metadata.namespace;
  // Not every face gives a replacement the same owner.
  const countReady = (): number =>
    state.activePods().filter((pod) => pod.metadata.namespace === namespace && isPodReady(pod) && !isTask(state, pod))
      .length;
  await awaitBudgets(step, pods);
  const readyBefore = countReady();
  for (const { claim } of volumes) await moveVolume(step, claim, target);
  const evicted = (pod: Pod): Pod | "delete" | "keep" =>
    isPodActive(pod) ? (displacedPod(pod, "it moves for a reboot", clock.wallMs(), "Reboot") ?? "delete") : "keep";
  await Promise.all(pods.map((pod) => change(step, pod, evicted)));
  await state.until(() => pods.every((pod) => !state.current(pod)) && countReady() >= readyBefore, turnMs);
}
