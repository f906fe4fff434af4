/** Finds in the controllers' own words why a pod got no replacement, and adds what prevents that. */
import {
  conditionOf,
  controllerOf,
  foreignImage,
  isArchitectureRefusal,
  isPodActive,
  type Node,
  runtimeOfPod,
  splitRemedy,
} from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import type { PlacedPod } from "./baseline.ts";
import type { DryRun } from "./dry-run.ts";
import { activePod, instanceKey } from "./moves.ts";
import { networkRemedy } from "./network.ts";
import { placementFailure } from "./nomad.ts";
import type { Obstacle } from "./outages.ts";
import { programOf } from "./program.ts";
import { startObstacle } from "./start-obstacles.ts";
import type { World } from "./world.ts";

const architectureRemedy = "use an image that is built for both architectures, or add a machine of its architecture";

/** The first that matches a message is the remedy. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [/failed calling webhook|no ready pod/, "run the webhook on two machines, or give it failurePolicy: Ignore"],
  [/quota/, "raise the ResourceQuota of its namespace"],
  [/denied|forbidden|violates/, "change the program or the policy, so that a new pod is admitted"],
  [/template names it/, "remove nodeName from its template"],
  [/tolerates that/, "remove its toleration of node.kubernetes.io/unreachable, or shorten tolerationSeconds"],
  [/must not run twice/, 'give its template the annotation revoada.dev/singleton: "true"'],
  [/Insufficient \S+\//, "add such a device to another machine, or free one"],
  [/Insufficient|Too many pods/, "lower the requests of programs, or add a machine"],
  [/free ports/, "free its host port on another machine, or add a machine"],
  [/anti-affinity|topology spread/, "make its rule for spreading a preference, or add a machine"],
  [/untolerated taint \{(?!node\.kubernetes\.io)/, "give it a toleration, or remove the taint from another node"],
  [/network-unavailable/, networkRemedy],
  [/pressure/, "free memory or disk space on the other machines: see revoada health"],
  [/attacher|volume/, "make the volume available on another machine, and run its driver there"],
];

function constraintRemedy(pod: Pod): string {
  // No other node can be given this label.
  if (pod.spec.nodeSelector?.["kubernetes.io/hostname"] !== undefined)
    return "remove kubernetes.io/hostname from its nodeSelector, or select labels that two machines have";
  return `give another machine the runtime ${runtimeOfPod(pod)} and the labels that the program asks for, or relax its constraints`;
}

function remedyFor({ world, controllers }: DryRun, { pod }: PlacedPod, message: string): string {
  if (/unschedulable|none is eligible/.test(message)) {
    for (const { name, isAlive, record } of controllers.view.members.values()) {
      const node = world.index.usable<Node>({ kind: "Node", name });
      if (!isAlive || node?.spec?.unschedulable !== true) continue;
      return record?.flags.includes("cordoned") === true
        ? `revoada formation propose restore ${name}`
        : `kubectl uncordon ${name}`;
    }
  }
  return (
    remedies.find(([pattern]) => pattern.test(message))?.[1] ??
    (isArchitectureRefusal(message) ? architectureRemedy : constraintRemedy(pod))
  );
}

/** The pod that was made in its place and does not run. */
function waitingReplacement({ world }: DryRun, { pod, program }: PlacedPod): Pod | undefined {
  const key = instanceKey(pod, program.id);
  return world.index
    .ofKind<Pod>("Pod", undefined, pod.metadata.namespace)
    .map(({ object }) => object)
    .filter(({ metadata: { uid = "" } }) => !world.baseline.pods.has(uid) && !world.startedMs.has(uid))
    .find((other) => isPodActive(other) && instanceKey(other, programOf(other, world.index).id) === key);
}

function whyNoneIsMade({ pod, program }: PlacedPod): Omit<Obstacle, "reason"> {
  switch (controllerOf(pod)?.kind) {
    case undefined:
      return { cause: "it has no controller that would replace it", remedy: "run it as a Deployment or a StatefulSet" };
    case "ConfigMap":
      return { cause: "it belongs to one command, which nothing repeats", remedy: "wait for its end, or delete it" };
    case "Job":
      return {
        cause: "the Job would count the loss as a failure, and not try again",
        remedy: "raise its backoffLimit, or let its podFailurePolicy ignore DisruptionTarget",
      };
    case "StatefulSet":
      return {
        cause: "it would wait for an earlier pod of its set that is not ready",
        remedy: "repair that pod, or set podManagementPolicy: Parallel",
      };
    default:
      return {
        cause: "its controller would make no other pod within 15 minutes",
        remedy:
          program.face === "nomad"
            ? "allow a replacement in the disconnect and reschedule blocks of its group"
            : "run a second instance on another machine",
      };
  }
}

/** Present if every machine that remains for containers is known to be unable to run an image of the pod. */
function wrongArchitecture(world: World, { pod }: PlacedPod): Obstacle | undefined {
  const remaining = Array.from(world.index.ofKind<Node>("Node"), ({ object }) => object).filter(
    ({ metadata, status }) =>
      world.isAlive(metadata.name) && status?.runtimeHandlers?.some((one) => one?.name === "cri"),
  );
  const images = remaining.map((node) => foreignImage(pod, node, world.index));
  if (images.length === 0 || images.includes(undefined)) return undefined;
  const names = remaining.map(({ metadata }) => metadata.name).toSorted();
  return {
    reason: "image",
    cause: `no remaining machine (${names.join(", ")}) can run the architecture of image ${images[0]}`,
    remedy: architectureRemedy,
  };
}

export function whyDown(run: DryRun, placed: PlacedPod): Obstacle {
  const { world, controllers, standIns } = run;
  const foreign = wrongArchitecture(world, placed);
  if (foreign !== undefined) return foreign;
  const because = (reason: Obstacle["reason"], message: string): Obstacle => ({
    reason: /admission webhook|failed calling webhook|AdmissionPolicy/.test(message) ? "admission" : reason,
    cause: splitRemedy(message)
      .cause.replace(/^node \S+ does not answer; /, "")
      .replace(/\.$/, ""),
    remedy: remedyFor(run, placed, message),
  });
  const owner = controllerOf(placed.pod);
  const refusal = standIns.refusals.get(placed.program.id);
  if (refusal !== undefined) return because("admission", refusal);
  const unplaced = placementFailure(placed, world.objects);
  if (unplaced !== undefined) return because("unschedulable", unplaced);
  const stays = conditionOf(activePod(run, placed.uid)?.status?.conditions, "Ready")?.message;
  if (stays !== undefined && owner !== undefined && placed.program.face !== "nomad")
    return because("not-replaced", stays);
  const waiting = waitingReplacement(run, placed);
  if (waiting !== undefined) {
    const obstacle = world.isAlive(waiting.spec.nodeName) ? startObstacle(world, controllers.view, waiting) : undefined;
    const message = conditionOf(waiting.status?.conditions, "PodScheduled")?.message;
    return (
      obstacle ?? because("unschedulable", message ?? `it would wait for the scheduler ${waiting.spec.schedulerName}`)
    );
  }
  const failure = controllers.warnings.findLast(
    ({ about, reason }) => reason === "FailedCreate" && about.metadata.uid === owner?.uid,
  );
  return failure === undefined
    ? { reason: "not-replaced", ...whyNoneIsMade(placed) }
    : because("admission", failure.message);
}
