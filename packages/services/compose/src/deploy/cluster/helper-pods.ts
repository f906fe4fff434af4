/** Short-lived pods that pull images and receive data. They lack the project's label, so no Service selects them. */
import { randomBytes } from "node:crypto";
import { FabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { type Container, isArchitectureRefusal, stateOfPod, type Volume } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod, PodSpec } from "@revoada/workload/objects";
import { Progress } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { cannotPull } from "./service-state.ts";
import { claimsOf, type Workload } from "./workloads.ts";

const helperLabel = "compose.revoada.dev/helper";
/** A node's limit for one pull. */
const startTimeoutMs = 3_600_000;
/** How long a pod may be unable to start before `up` gives up. */
export const blockedMs = 45_000;
const quietMs = 10_000;
const smallResources = { requests: { cpu: "1m", memory: "16Mi" }, limits: { cpu: "500m", memory: "128Mi" } };

/** Ends at once, also in an image without `true`, and passes every level of Pod Security. */
export const idleContainer: Partial<Container> = {
  command: ["true"],
  imagePullPolicy: "IfNotPresent",
  securityContext: {
    runAsUser: 65_534,
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  },
};

/** A helper takes all claims of its workload, because the first pod of a claim decides on which node that is. */
export function volumesOf({ spec }: Workload): readonly Volume[] {
  const claims = [...new Set(claimsOf(spec.template.spec))];
  return claims.map((claimName, index) => ({ name: `claim-${index}`, persistentVolumeClaim: { claimName } }));
}

/** The workloads that mount a claim, those with the most claims first. */
export function usersOf(claim: string, workloads: readonly Workload[]): readonly Workload[] {
  return workloads
    .filter(({ spec }) => claimsOf(spec.template.spec).includes(claim))
    .toSorted((one, other) => volumesOf(other).length - volumesOf(one).length);
}

export function helperMetadata(purpose: string): KubernetesObject["metadata"] {
  return { name: `revoada-${purpose}-${randomBytes(5).toString("hex")}`, labels: { [helperLabel]: purpose } };
}

/** A pod that can run where the workload can, and pull what it can. */
export function helperPod(
  purpose: string,
  workload: Workload,
  container: Partial<Container>,
  fields: Partial<PodSpec>,
): Pod {
  const { nodeName, nodeSelector, affinity, tolerations, imagePullSecrets, containers } = workload.spec.template.spec;
  const resources = containers[0]?.resources && smallResources;
  const spec = {
    nodeName,
    nodeSelector,
    affinity: affinity?.nodeAffinity && { nodeAffinity: affinity.nodeAffinity },
    tolerations,
    imagePullSecrets,
    restartPolicy: "Never",
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    // A quota can demand resources of every pod.
    containers: [{ name: purpose, resources, ...container }],
    ...fields,
  };
  return { apiVersion: "v1", kind: "Pod", metadata: helperMetadata(purpose), spec: spec as PodSpec };
}

/** Creates the pod, and resolves with it once its container has started or ended, or evidently cannot start. `isOver` may end the wait sooner. */
export async function startHelper(
  api: ProjectApi,
  pod: Pod,
  isOver?: (state: string) => Promise<boolean>,
): Promise<Pod> {
  const { name } = pod.metadata;
  await api.apply(pod);
  const progress = new Progress(api.caller);
  const startedMs = performance.now();
  let unblockedMs = startedMs;
  return api.waitFor(`the pod ${name} to start`, startTimeoutMs, async () => {
    const live = await api.get<Pod>("Pod", name);
    if (live === undefined || live.metadata.deletionTimestamp !== undefined)
      throw new FabricError("FACE_CONFLICT", `the pod ${name} was deleted, by another up or with its node; try again`);
    const { phase, text } = stateOfPod(live);
    const isSlow = performance.now() - startedMs > quietMs;
    if (isSlow && text !== "starting" && ["starting", "blocked"].includes(phase)) progress.show(name, text);
    if (await isOver?.(text)) return live;
    if (phase === "blocked") return (cannotPull(live) || performance.now() - unblockedMs > blockedMs) && live;
    unblockedMs = performance.now();
    return phase !== "starting" && live;
  });
}

export async function removeHelper(api: ProjectApi, helper: KubernetesObject): Promise<void> {
  await api.uninterrupted().delete(helper).catch(ignore("the next up or down removes it"));
}

/** As {@link startHelper}, and removes the pod again. */
export async function tryHelper(api: ProjectApi, pod: Pod, isOver?: (state: string) => Promise<boolean>): Promise<Pod> {
  try {
    return await startHelper(
      api,
      pod,
      async (state) => isArchitectureRefusal(state) || (await isOver?.(state)) === true,
    );
  } finally {
    await removeHelper(api, pod);
  }
}

/** Removes what a killed command has left. */
export async function removeOldHelpers(api: ProjectApi): Promise<void> {
  for (const kind of ["Pod", "Secret"])
    for (const helper of await api.list(kind, { labelSelector: helperLabel })) await api.delete(helper);
}

export function isHelper({ metadata }: KubernetesObject): boolean {
  return metadata.labels?.[helperLabel] !== undefined;
}
