import type { Pod, PodTemplateSpec } from "../types/pod.ts";
import { controllerOf } from "../helpers/objects.ts";

/** `"true"`: the pod must not run twice. `"false"`: a pod of a StatefulSet may, and runs on without a quorum. */
export const singletonAnnotation: string = "revoada.dev/singleton";
/** Singleton pods of a namespace with the same value count as one program. Default: the pod's top-level owner. */
export const singletonGroupAnnotation: string = "revoada.dev/singleton-group";
/** Options for the process runtime: the JSON of a `RunProcess`, such as `{"user": "deploy"}`. */
export const processAnnotation: string = "revoada.dev/process";
/** Names the face whose `FaceWorker` runs the pod. Without it, the pod runs with the semantics of Kubernetes. */
export const workerAnnotation: string = "revoada.dev/worker";
/** Marks the catalog's copy of a static pod. `kubectl drain` skips such pods. */
export const mirrorAnnotation: string = "kubernetes.io/config.mirror";
/** Which port of the node each container port got, as JSON: `{"8080/TCP": 41234}`. Written by the agent. */
export const portsAnnotation: string = "revoada.dev/ports";

/** The fencing token of a pod that must not run twice, as decimal digits. Written by the agent before the pod starts. */
export const fencingTokenAnnotation: string = "revoada.dev/fencing-token";
/** The environment variable that holds the fencing token. */
export const fencingTokenVariable: string = "REVOADA_FENCING_TOKEN";

/** True for pods that must not run twice: those of a StatefulSet, and any with the annotation. */
export function isSingletonPod(pod: Pod): boolean {
  const asked = pod.metadata.annotations?.[singletonAnnotation];
  if (asked !== undefined) return asked === "true";
  return controllerOf(pod)?.kind === "StatefulSet";
}

/** The pod or template with the annotation of a singleton, unless it has one. */
export function asSingleton<Type extends PodTemplateSpec>(pod: Type): Type {
  const annotations = { [singletonAnnotation]: "true", ...pod.metadata?.annotations };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

/**
 * The runtime that a pod is for: what `runtimeClassName` names, else `process` where no container names an image, else `cri`.
 *
 * Nodes list what they have in `status.runtimeHandlers`. Any other name is that of a RuntimeClass, whose pods run on `cri`.
 */
export function runtimeOfPod(pod: Pick<Pod, "spec">): string {
  const { runtimeClassName, containers, initContainers = [] } = pod.spec;
  if (runtimeClassName !== undefined && runtimeClassName !== "") return runtimeClassName;
  return [...initContainers, ...containers].some(({ image }) => image !== undefined && image !== "")
    ? "cri"
    : "process";
}

/** True for `process` and `cri`, which a `runtimeClassName` can name without a RuntimeClass. */
export function isBuiltInRuntime(name: string): boolean {
  return name === "process" || name === "cri";
}

/** The port at the pod's address that serves a container port. */
export function reachedPort(pod: Pod, containerPort: number, protocol = "TCP"): number {
  const text = pod.metadata.annotations?.[portsAnnotation];
  if (text === undefined) return containerPort;
  try {
    const port = (JSON.parse(text) as Readonly<Record<string, unknown>>)[`${containerPort}/${protocol}`];
    return typeof port === "number" ? port : containerPort;
  } catch {
    return containerPort;
  }
}

/** The value of {@link portsAnnotation}. */
export function formatPorts(
  ports: readonly { readonly containerPort: number; readonly protocol?: string; readonly port: number }[],
): string {
  return JSON.stringify(
    Object.fromEntries(
      ports.map(({ containerPort, protocol = "TCP", port }) => [`${containerPort}/${protocol}`, port]),
    ),
  );
}

/** Begins the uid of a pod that comes from a file on its node. */
export const staticUidPrefix = "static-";

export function isStaticUid(uid: string): boolean {
  return uid.startsWith(staticUidPrefix);
}
