/** What keeps an agent from starting a pod that was given to its node. */
import { type ControllerDryRun, excuses, excusingRefs, externalUsesOf } from "@revoada/workload/internal";
import { startDependenciesOf } from "@revoada/workload/internal/controller";
import {
  type Deployment,
  hasLabels,
  isConditionTrue,
  isPodActive,
  isSingletonPod,
  isVolumeGranted,
  type Job,
  missingImages,
  type Node,
  primaryOf,
  publishStartedAnnotation,
  refText,
  type Service,
  standbyIdOf,
  type StartDependency,
  volumeWaitAnnotation,
} from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { binaryKey, requiredSources } from "../sources.ts";
import { lostFileServer } from "./file-servers.ts";
import { lostRegistry } from "./inner-servers.ts";
import { missingNetwork } from "./network.ts";
import type { Obstacle } from "./outages.ts";
import { programOf } from "./program.ts";
import type { World } from "./world.ts";

/** A pod runs on after its Secret or a key of it was deleted, so nothing shows this before the failover. */
function missingSource({ baseline, index, unknowns }: World, pod: Pod): Obstacle | undefined {
  for (const { ref, keys, isForVariable } of requiredSources(pod)) {
    const subject = `the ${ref.kind} ${ref.namespace}/${ref.name}`;
    if (!baseline.sources.has(refText(ref)))
      return {
        reason: "configuration",
        cause: `a new pod needs ${subject}, which does not exist`,
        remedy: `create ${subject}`,
      };
    const present = baseline.snapshot.dataKeys.get(refText(ref));
    if (present === undefined && keys.length > 0)
      unknowns.doubt(`whether ${subject} has the keys that its pods read`, [programOf(pod, index).id]);
    const binary = keys.filter((key) => present?.includes(binaryKey(key)));
    if (isForVariable && binary.length > 0)
      return {
        reason: "configuration",
        cause: `a variable cannot read the key ${binary[0]}, which is in the binaryData of ${subject}`,
        remedy: `move the key ${binary[0]} to the data of ${subject}`,
      };
    const missing = present && keys.find((key) => !present.includes(key) && !binary.includes(key));
    if (missing !== undefined)
      return {
        reason: "configuration",
        cause: `a new pod needs the key ${missing}, which ${subject} does not have`,
        remedy: `add the key ${missing} to ${subject}`,
      };
  }
  return undefined;
}

function missingVolume(world: World, pod: Pod, node: Node): Obstacle | undefined {
  const { name } = node.metadata;
  const missing = externalUsesOf(world, pod).find((use) => {
    if (!isVolumeGranted(node, use.name)) return true;
    if (standbyIdOf(use.volume) === undefined) return false;
    return primaryOf(use.volume) !== name || use.volume.metadata.annotations?.[volumeWaitAnnotation] !== undefined;
  });
  return (
    missing && {
      reason: "shared-volume",
      cause: `node ${name} would not get the volume of the claim ${missing.claim.metadata.name}`,
      remedy: "make sure that the volume's driver and its attacher survive the loss",
    }
  );
}

function missingImage(world: World, pod: Pod, node: Node): Obstacle | undefined {
  const lacking = missingImages(pod, node).filter(({ hasOtherBuild }) => !hasOtherBuild);
  const [unserved] = lacking.flatMap(({ image, source }) => (source === "origin" && lostRegistry(world, image)) || []);
  if (unserved !== undefined) return unserved;
  const missing = lacking.find(({ source }) => source === "none");
  return (
    missing && {
      reason: "image",
      cause: `node ${node.metadata.name} cannot get the image ${missing.image}: ${missing.cause}`,
      remedy:
        "correct its pull secret or imagePullPolicy, or store the image in the cluster under a new tag, and use that: revoada image import FILE",
    }
  );
}

/** A probe that fails today stops no running dependant, but would hold back a new one. */
function failsProbeToday({ baseline }: World, { metadata, spec }: Service): boolean {
  const alive = new Set(baseline.snapshot.nodes.filter(({ isAlive }) => isAlive).map(({ name }) => name));
  const running = [...baseline.pods.values()].filter(
    ({ pod, node }) =>
      pod.metadata.namespace === metadata.namespace &&
      pod.status?.phase === "Running" &&
      alive.has(node) &&
      hasLabels(pod.metadata.labels, spec?.selector ?? {}),
  );
  return running.length > 0 && !running.some(({ pod }) => isPodReady(pod));
}

function isMet(world: World, namespace: string, { name, condition }: StartDependency): boolean {
  const { index, unknowns } = world;
  if (condition === "completed") {
    const job = index.usable<Job>({ group: "batch", kind: "Job", namespace, name });
    if (job === undefined || isConditionTrue(job.status?.conditions, "Failed")) return false;
    if (!isConditionTrue(job.status?.conditions, "Complete"))
      unknowns.assume(`when the Job ${namespace}/${name} completes`);
    return true;
  }
  const service = index.usable<Service>({ kind: "Service", namespace, name });
  if (service === undefined) return false;
  const backends = world.backendsOf(service);
  if (backends === undefined) return true;
  const publishesUnready =
    service.metadata.annotations?.[publishStartedAnnotation] === "true" ||
    service.spec?.publishNotReadyAddresses === true;
  if (condition === "healthy" || !publishesUnready) return backends.length > 0 && !failsProbeToday(world, service);
  const runs = (pod: Pod): boolean =>
    world.isAlive(pod.spec.nodeName) && isPodActive(pod) && pod.status?.phase === "Running";
  return backends.length > 0 || index.podsMatching(namespace, { matchLabels: service.spec?.selector ?? {} }).some(runs);
}

function isExcused({ index }: World, pod: Pod, dependency: StartDependency): boolean {
  const refs = excusingRefs(pod, dependency);
  return refs !== undefined && excuses(index.usable(refs[0]), index.usable<Deployment>(refs[1]));
}

function missingDependency(world: World, pod: Pod): Obstacle | undefined {
  const { namespace = "default" } = pod.metadata;
  const missing = startDependenciesOf(pod).dependencies.find(
    (one) => one.optional !== true && !isExcused(world, pod, one) && !isMet(world, namespace, one),
  );
  return (
    missing && {
      reason: "configuration",
      cause: `a new pod starts after ${namespace}/${missing.name}, which would not be ${missing.condition}`,
      remedy: `make sure that ${missing.name} works and survives the loss, or remove the dependency`,
    }
  );
}

export function startObstacle(world: World, { sessions }: ControllerDryRun["view"], pod: Pod): Obstacle | undefined {
  const name = pod.spec.nodeName ?? "";
  const node = world.index.usable<Node>({ kind: "Node", name });
  if (node === undefined || (isSingletonPod(pod) && !sessions.has(name)))
    return {
      reason: "unschedulable",
      cause: `it would go to node ${name}, which has no session`,
      remedy: `run revoada health on ${name}`,
    };
  return (
    missingNetwork(world, pod, name) ??
    missingSource(world, pod) ??
    lostFileServer(world, pod) ??
    missingVolume(world, pod, node) ??
    missingImage(world, pod, node) ??
    missingDependency(world, pod)
  );
}
