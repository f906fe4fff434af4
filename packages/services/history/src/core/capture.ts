/** What a point keeps of a namespace. */
import { imagesOfWorkloads, type WorkloadImages } from "@revoada/workload/internal/images";
import { controllerOf, endingsOf, type Job, type Secret } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { isOwnKind, isProgram, isWorkload, type Objects } from "./kinds.ts";
import { isOfProject, keyOf, servicesAnnotation } from "./names.ts";
import { parseTexts } from "./texts.ts";

/** Controllers write these from what they observe. */
export const observedAnnotations: readonly string[] = ["deployment.kubernetes.io/revision", "revoada.dev/https"];

/** A project at one instant. */
export interface Capture {
  readonly objects: Objects;
  readonly images: readonly WorkloadImages[];
  /** The namespace's other programs, as {@link keyOf} names them. */
  readonly others: readonly string[];
}

/** True for what a rollback brings back or removes. */
export function isPart(object: KubernetesObject): boolean {
  // A deleted token is revoked for good.
  const isToken = (object as Secret).type === "kubernetes.io/service-account-token";
  const isDerived = controllerOf(object) !== undefined && object.kind !== "ReplicaSet";
  return isOwnKind(object) && isOfProject(object) && !isToken && !isDerived;
}

function lastingStatusOf(object: KubernetesObject): object | undefined {
  const { status } = object as Job;
  // That of a load balancer has its address.
  if (object.kind !== "Job" || status === undefined) return object.kind === "Service" ? status : undefined;
  const { active: _active, ready: _ready, terminating: _terminating, ...outcome } = status;
  return outcome;
}

/** Without what changes while the project stays the same, so that points share one copy. */
export function essenceOf(object: KubernetesObject): KubernetesObject {
  const { status: _status, ...rest } = object as Job;
  const { annotations: all = {}, ...metadata } = object.metadata;
  const annotations = Object.entries(all).filter(([key]) => !observedAnnotations.includes(key));
  const status = lastingStatusOf(object);
  return {
    ...rest,
    metadata: { ...metadata, ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }) },
    ...(status && { status }),
  };
}

/** `all` are the objects of the namespace, and the Nodes. */
export function captureOf(all: Objects): Capture {
  // A Deployment makes its ReplicaSet again, but only that knows which replicas have ended.
  const isNeeded = (one: KubernetesObject): boolean => one.kind !== "ReplicaSet" || endingsOf(one).length > 0;
  const objects = all.filter((one) => isPart(one) && isNeeded(one) && one.metadata.deletionTimestamp === undefined);
  const workloads = new Set(objects.filter(isWorkload).map(keyOf));
  return {
    objects: objects.map(essenceOf),
    images: imagesOfWorkloads(all).filter(({ kind, name }) => workloads.has(`${kind} ${name}`)),
    others: all.filter((one) => isProgram(one) && !isPart(one) && !controllerOf(one)).map(keyOf),
  };
}

/** By service: `NAME:TAG@DIGEST`, or the name alone if no digest is known. */
export function imagesByService({ objects, images }: Capture): Readonly<Record<string, string>> {
  const entries = images.flatMap(({ kind, name, containers }) => {
    const workload = objects.find((one) => keyOf(one) === `${kind} ${name}`);
    const services = parseTexts(workload?.metadata.annotations?.[servicesAnnotation]);
    const main = workload && isWorkload(workload) ? workload.spec.template.spec.containers : [];
    return containers
      .filter((container) => main.some((one) => one.name === container.name))
      .map(({ name: container, image, digest }) => {
        const suffix = digest === undefined || image.includes("@") ? "" : `@${digest.replace(/^@/, "")}`;
        return [services.get(container) ?? container, image + suffix];
      });
  });
  return Object.fromEntries(entries);
}

/** See `AppPoint.mounts`. */
export function mountsOf({ objects }: Capture): Readonly<Record<string, string>> {
  const entries = objects.filter(isWorkload).flatMap(({ metadata, spec }) => {
    const services = parseTexts(metadata.annotations?.[servicesAnnotation]);
    const { containers, volumes = [] } = spec.template.spec;
    return containers.flatMap(({ name: container, volumeMounts = [] }) =>
      volumeMounts.flatMap(({ name, mountPath, subPath }) => {
        const claim = volumes.find((one) => one.name === name)?.persistentVolumeClaim?.claimName;
        if (claim === undefined) return [];
        return [[`${services.get(container) ?? container}:${mountPath}`, subPath ? `${claim}/${subPath}` : claim]];
      }),
    );
  });
  return Object.fromEntries(entries);
}
