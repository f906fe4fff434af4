/**
 * Pulls all images before any workload is written. A Deployment can pull first by itself, but would be left with a bad name in its
 * template, and the other services would have been updated.
 */
import { isDeepStrictEqual } from "node:util";
import { FabricError } from "@revoada/fabric";
import {
  type Container,
  currentTagsAnnotation,
  dockerOptionsAnnotation,
  type Secret,
  stateOfPod,
} from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { loginName } from "../../names.ts";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { helperMetadata, helperPod, idleContainer, removeHelper, tryHelper } from "../cluster/helper-pods.ts";
import type { Step } from "../cluster/rollout.ts";
import { cannotPull } from "../cluster/service-state.ts";
import { pinned, recreated, tagOf, withLogin } from "../cluster/template-additions.ts";
import {
  claimsOf,
  containerOf,
  containersIn,
  digestOf,
  type LiveWorkload,
  replicasOf,
  serviceOf,
  type Workload,
} from "../cluster/workloads.ts";
import { ephemeralVolumesOf } from "../data/image-volumes.ts";
import { askingOnce, localLogin, registryOf } from "../local/logins.ts";

const maxConcurrentPulls = 4;
const unavailable = /^\S+ (cannot be reached|is out of service|limits the rate of pulls)(?=:)/;

interface Pull {
  readonly workload: Workload;
  readonly node: string | undefined;
  readonly image: string;
  readonly imagePullPolicy: NonNullable<Container["imagePullPolicy"]>;
  /** The mirror's last answer does not stand in for the registry. */
  readonly needsCurrentTag?: boolean;
}

/** The node on which the service or its data is now, unless the file says where it runs. */
function likelyNode(workload: Workload, running: readonly LiveWorkload[]): string | undefined {
  const { spec } = workload.spec.template;
  if (spec.nodeName ?? spec.nodeSelector ?? spec.affinity?.nodeAffinity) return undefined;
  const pods = running.flatMap((one) => [...one.pods, ...one.oldPods]).filter(isPodReady);
  const withData = pods.find((pod) => claimsOf(pod.spec).some((claim) => claimsOf(spec).includes(claim)));
  return (withData ?? pods.find((pod) => serviceOf(pod) === serviceOf(workload)))?.spec.nodeName;
}

/** What the pulls of one operation share. */
interface Probe {
  /** Starts a pod of the image, and resolves with it as it was before its removal. */
  run(pull: Pull): Promise<Pod>;
  mayStoreLogin(registry: string): Promise<boolean>;
}

interface Probed {
  readonly pod: Pod;
  readonly workload: Workload;
  /** The user has a login that was not tried. */
  readonly isLoginWithheld?: boolean;
}

/** Services often share an image, and then share a pod. */
function probesOf(api: ProjectApi): Probe {
  const results = new Map<string, Promise<Pod>>();
  const run: Probe["run"] = ({ workload, node, needsCurrentTag = false, ...image }) => {
    const pod = helperPod("pull", workload, { ...idleContainer, ...image }, node ? { nodeName: node } : {});
    // With these, the node reports the image's volumes.
    const annotations = {
      [dockerOptionsAnnotation]: JSON.stringify({ [containerOf(pod)]: {} }),
      ...(needsCurrentTag && { [currentTagsAnnotation]: "true" }),
    };
    const key = JSON.stringify([pod.spec, needsCurrentTag]);
    const result = results.get(key) ?? tryHelper(api, { ...pod, metadata: { ...pod.metadata, annotations } });
    results.set(key, result);
    return result;
  };
  return { run, mayStoreLogin: askingOnce(api.caller) };
}

/** The user's login leaves this machine only if a pull fails without it and the user agrees, and stays in the cluster only if it helps. */
async function probeWithLogins(api: ProjectApi, probe: Probe, pull: Pull): Promise<Probed> {
  const registry = registryOf(pull.image);
  const loggedIn = withLogin(pull.workload, loginName(registry));
  const stored = await api.get<Secret>("Secret", loginName(registry));
  const workload = stored === undefined ? pull.workload : loggedIn;
  const first = await probe.run({ ...pull, workload });
  const login = cannotPull(first) ? await localLogin(api.caller, registry) : undefined;
  if (login === undefined || isDeepStrictEqual(login.data, stored?.data)) return { pod: first, workload };
  // The trial is a Secret too, and stays in the cluster's history.
  if (!(await probe.mayStoreLogin(registry))) return { pod: first, workload, isLoginWithheld: true };
  const trial = { ...login, metadata: helperMetadata("login") };
  try {
    await api.apply(trial);
    const pod = await probe.run({ ...pull, workload: withLogin(workload, trial.metadata.name) });
    if (stateOfPod(pod).phase === "blocked") return { pod, workload };
    await api.apply(login);
    note(api.caller, `${serviceOf(workload)}: your login for ${registry} is now in the Secret ${login.metadata.name}`);
    return { pod, workload: loggedIn };
  } finally {
    await removeHelper(api, trial);
  }
}

/** A service without data can leave a node that cannot run its new image. */
async function probeWhereItFits(api: ProjectApi, probe: Probe, pull: Pull): Promise<Probed> {
  const first = await probeWithLogins(api, probe, pull);
  const mayLeave = pull.node !== undefined && claimsOf(pull.workload.spec.template.spec).length === 0;
  if (!mayLeave || !stateOfPod(first.pod).text.startsWith("the image is not built for")) return first;
  return probeWithLogins(api, probe, { ...pull, node: undefined });
}

/** Asks the registry what a tag names. If only the file's `pull_policy` wants that, the app also starts while the registry does not answer. */
async function probeTag(api: ProjectApi, probe: Probe, pull: Pull, isAsked: boolean): Promise<Probed> {
  const first = await probeWhereItFits(api, probe, { ...pull, needsCurrentTag: true });
  const [cause] = unavailable.exec(stateOfPod(first.pod).text) ?? [];
  if (isAsked || cause === undefined) return first;
  const second = await probeWhereItFits(api, probe, pull);
  if (cannotPull(second.pod)) return first;
  warn(api.caller, `${serviceOf(pull.workload)}: ${cause}, so it runs the cluster's last copy of ${pull.image}`);
  return second;
}

function pullFailure(service: string, image: string, message: string, isLoginWithheld = false): FabricError {
  const registry = registryOf(image);
  const advice = isLoginWithheld
    ? `your login for ${registry} was not tried: add --store-login to store it in the cluster, or pass --pull-secret`
    : `if it is private, run docker login ${registry}, or pass --pull-secret`;
  // The node's advice is for those who write pods.
  const replaced = message.replace(/give the pod imagePullSecrets[^;]*/, advice);
  const why = isLoginWithheld && replaced === message ? `${message}; ${advice}` : replaced;
  return new FabricError("COMPOSE_PULL_FAILED", `${service}: ${why}; no service was changed`);
}

async function pullFor(
  api: ProjectApi,
  probe: Probe,
  step: Step,
  container: Container,
  node: string | undefined,
  isAsked: boolean,
): Promise<Step> {
  const { name, image = "", imagePullPolicy = "IfNotPresent" } = container;
  const service = serviceOf(step.workload);
  const tag = tagOf(step.workload, container);
  const isHeld = imagePullPolicy === "Always" && !isAsked && step.restored?.includes(name) === true;
  if (isHeld) note(api.caller, `${service}: stays on its restored image. To pull ${tag}, run up --pull always`);
  const isAlways =
    !isHeld && (imagePullPolicy === "Always" || (isAsked && imagePullPolicy !== "Never")) && !tag.includes("@");
  // Nothing can be pulled for it, but the node may have been given another image under the tag.
  if (isAsked && imagePullPolicy === "Never" && image !== tag)
    return { ...step, workload: recreated(pinned(step.workload, container, tag)), isChanged: true, isStart: false };
  const pods = step.live?.pods ?? [];
  const { isChanged } = step;
  if (replicasOf(step.workload) === 0 || !((isChanged && !step.isStart) || isAlways)) return step;
  const isKnown = pods.some(({ spec }) => spec.containers.some((one) => one.image === image));
  if (isAlways || !isKnown) note(api.caller, `${service}: pulling ${tag}`);
  const wanted = isAlways
    ? ({ image: tag, imagePullPolicy: "Always" } as const)
    : { image, imagePullPolicy: isHeld ? "IfNotPresent" : imagePullPolicy };
  const pull = { workload: step.workload, node, ...wanted };
  const { pod, workload, isLoginWithheld } = await (isAlways
    ? probeTag(api, probe, pull, isAsked)
    : probeWhereItFits(api, probe, pull));
  const { phase, text } = stateOfPod(pod);
  if (phase === "blocked") throw pullFailure(service, tag, text, isLoginWithheld);
  const paths = ephemeralVolumesOf(pod);
  const imageVolumes = { ...step.imageVolumes, ...(paths && { [name]: paths }) };
  if (!isAlways) return { ...step, workload, imageVolumes };
  const digest = digestOf(pod, containerOf(pod));
  if (!isChanged && digest !== undefined && pods.every((one) => digestOf(one, name) === digest)) return step;
  // The new pod may start on a node that has older bytes under the tag.
  const exact = digest?.startsWith("@") ? tag + digest : tag;
  return {
    ...step,
    imageVolumes,
    workload: recreated(pinned(workload, container, exact)),
    isChanged: true,
    isStart: false,
  };
}

/** The steps with the logins and digests that the pulls have found. Rejects with `COMPOSE_PULL_FAILED`. */
export async function pullImages(
  api: ProjectApi,
  steps: readonly Step[],
  running: readonly LiveWorkload[],
  isAlways: boolean,
): Promise<readonly Step[]> {
  const failure = new AbortController();
  const untilFailure = api.withSignal(AbortSignal.any([api.caller.signal, failure.signal]));
  const probe = probesOf(untilFailure);
  const queue = steps.entries();
  const pulled = [...steps];
  const work = async (): Promise<void> => {
    for (const [index, step] of queue) {
      const node = likelyNode(step.workload, running);
      for (const container of containersIn(step.workload))
        pulled[index] = await pullFor(untilFailure, probe, pulled[index] ?? step, container, node, isAlways);
    }
  };
  await Promise.all(
    Array.from({ length: maxConcurrentPulls }, () => work().catch((error: unknown) => failure.abort(error))),
  );
  failure.signal.throwIfAborted();
  return pulled;
}
