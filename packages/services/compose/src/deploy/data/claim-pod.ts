/** A helper pod that has `sh` and `tar`, runs as root, and mounts claims. It works whether or not the app runs. */
import { posix } from "node:path";
import { unlessCode } from "@revoada/utils";
import { nodeTarAnnotation } from "@revoada/workload/internal/controller";
import { stateOfPod } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { recordName } from "../../names.ts";
import type { Failure } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { helperPod, removeHelper, startHelper, usersOf, volumesOf } from "../cluster/helper-pods.ts";
import { runScript } from "../cluster/pod-script.ts";
import { isRunning } from "../cluster/service-state.ts";
import { containersIn, type Workload } from "../cluster/workloads.ts";
import { isTrusted } from "./extended-attributes.ts";
import { type Pulls, pullsOf } from "./record-annotations.ts";

/** The image of the helper for projects whose own images have no shell or tar. */
const fallbackImage = "docker.io/library/busybox:1.37";
const mountPath = "/revoada-claims";
const lifetimeSeconds = 7 * 86_400;
const findTools = "for tool in tar cat ls mkdir mv rm rmdir sync; do command -v $tool; done";

/** What a claim's pod is for. */
export interface ClaimPodOptions {
  /** A word for the pod's name, such as `import`. */
  readonly purpose: string;
  /** Workloads that mount the claim, as `usersOf` lists them. They need not exist in the cluster. */
  readonly users: readonly Workload[];
  readonly failure: Failure;
  /** Changes each pod that is tried. */
  readonly adapt?: (pod: Pod) => Pod;
}

/** Where such a pod has a path of a claim. */
export function pathInPod(claim: string, subPath: string): string {
  return posix.join(mountPath, claim, subPath);
}

function claimPod(purpose: string, workload: Workload, image: string): Pod {
  const volumes = volumesOf(workload);
  const container = {
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["sleep", String(lifetimeSeconds)],
    securityContext: {
      runAsUser: 0,
      runAsGroup: 0,
      ...(isTrusted(workload.spec.template.spec) && { capabilities: { add: ["SYS_ADMIN"] } }),
    },
    volumeMounts: volumes.map(({ name, persistentVolumeClaim: claim }) => ({
      name,
      mountPath: `${mountPath}/${claim?.claimName}`,
    })),
  } as const;
  return helperPod(purpose, workload, container, { volumes });
}

async function hasTools(api: ProjectApi, pod: Pod, failure: Failure): Promise<boolean> {
  const live = await startHelper(api, pod);
  const { phase, text } = stateOfPod(live);
  if (phase === "blocked") throw failure(text);
  if (!isRunning(live)) return false;
  const unlessLacking = unlessCode(failure("").code, "AGENT_FAILED");
  return (await runScript(api, { pod, script: findTools, failure }).catch(unlessLacking)) !== undefined;
}

/** A pod without a controller would keep the claim on a lost machine, also long after its command was killed. Before the first import there is no record. */
async function ownersOf(api: ProjectApi): Promise<Pick<Pod["metadata"], "ownerReferences">> {
  const uid = (await api.get("ConfigMap", recordName))?.metadata.uid;
  if (uid === undefined) return {};
  return { ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: recordName, uid, controller: true }] };
}

/** Tries the images of the users, which have been pulled. The caller ends the pod with `removeHelper`. */
export async function startClaimPod(
  api: ProjectApi,
  { purpose, users, failure, adapt = (pod) => pod }: ClaimPodOptions,
): Promise<Pod> {
  const own = users.flatMap((user) => containersIn(user).map(({ image = "" }) => claimPod(purpose, user, image)));
  const fallback = users.slice(0, 1).map((user) => claimPod(purpose, user, fallbackImage));
  const owners = await ownersOf(api);
  for (const candidate of [...own, ...fallback].map(adapt)) {
    const annotations = { ...candidate.metadata.annotations, [nodeTarAnnotation]: "true" };
    const pod = { ...candidate, metadata: { ...candidate.metadata, ...owners, annotations } };
    let isFit = false;
    try {
      isFit = await hasTools(api, pod, failure);
      if (isFit) return pod;
    } finally {
      if (!isFit) await removeHelper(api, pod);
    }
  }
  throw failure(`neither its services' images nor ${fallbackImage} can run sh and tar`);
}

/** Stands in for the users of a claim that no workload mounts. Its resources make the helper ask for some, which a quota may demand. */
export function placeholderWorkload(claimName: string, { images, secrets }: Pulls): Workload {
  const containers = images.map((image) => ({ name: "", image, resources: {} }));
  const volumes = [{ name: "claim", persistentVolumeClaim: { claimName } }];
  const template = { spec: { containers, volumes, imagePullSecrets: secrets.map((name) => ({ name })) } };
  return { apiVersion: "batch/v1", kind: "Job", metadata: { name: claimName }, spec: { template } };
}

/** Starts one such pod for each claim that is asked for, and removes them all at the end. */
export class ClaimPods implements AsyncDisposable {
  readonly #api: ProjectApi;
  readonly #purpose: string;
  readonly #workloads: readonly Workload[];
  readonly #pulls: Pulls;
  readonly #pods = new Map<string, Pod>();

  /** `pulls` are for a claim that none of the workloads mounts. */
  constructor(api: ProjectApi, purpose: string, workloads: readonly Workload[], pulls: Pulls = pullsOf(workloads)) {
    this.#api = api;
    this.#purpose = purpose;
    this.#workloads = workloads;
    this.#pulls = pulls;
  }

  async on(claim: string, failure: Failure): Promise<Pod> {
    const found = usersOf(claim, this.#workloads);
    const users = found.length > 0 ? found : [placeholderWorkload(claim, this.#pulls)];
    const pod = this.#pods.get(claim) ?? (await startClaimPod(this.#api, { purpose: this.#purpose, users, failure }));
    this.#pods.set(claim, pod);
    return pod;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pod of this.#pods.values()) await removeHelper(this.#api, pod);
  }
}
