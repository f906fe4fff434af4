/** Pods of a Deployment that may end for good, as containers do under Docker's restart policies. */
import { isRecord } from "@revoada/utils";
import type { Deployment } from "../types/apps.ts";
import type { KubernetesObject } from "../types/meta.ts";
import { annotatedJson } from "./image-pins.ts";

/**
 * On a Deployment: `no`, `on-failure` or `on-failure:ATTEMPTS`; anything else means always. The controllers hand it down to the pods.
 * It is not in the template, so that running pods get it too, and none gets it from a controller that would replace an ended pod.
 */
export const restartAnnotation: string = "revoada.dev/restart";
/** Written by the controllers, on a ReplicaSet and its Deployment: a JSON list of {@link Ending}. Each takes the place of a replica. */
export const endedAnnotation: string = "revoada.dev/ended";
/** Among the `runtimeHandlers` of a Node that applies {@link restartAnnotation}, and starts pods whose dependencies are at rest. */
export const endingsHandler: string = "docker-restart";

/** A replica that has ended by itself. */
export interface Ending {
  readonly pod: string;
  readonly exitCode: number;
  /** Such as `OOMKilled`. */
  readonly reason?: string;
}

/** How often a container that fails is started again. Undefined if it is started again after every exit. */
export function maxRetriesOf({ metadata }: KubernetesObject): number | undefined {
  const policy = metadata.annotations?.[restartAnnotation] ?? "";
  if (policy === "no") return 0;
  const match = /^on-failure(?::(\d+))?$/.exec(policy);
  return match === null ? undefined : Number(match[1]) || Infinity;
}

function isEnding(value: unknown): value is Ending {
  return isRecord(value) && typeof value["pod"] === "string" && typeof value["exitCode"] === "number";
}

/** Reads the value of {@link endedAnnotation}. */
export function parseEndings(json: string | undefined): readonly Ending[] {
  const value = annotatedJson(json);
  return Array.isArray(value) ? value.filter(isEnding) : [];
}

/** The replicas of a ReplicaSet, or of a Deployment's present template, that have ended. */
export function endingsOf({ metadata }: KubernetesObject): readonly Ending[] {
  return parseEndings(metadata.annotations?.[endedAnnotation]);
}

/** True if no pod will run until somebody acts: it is scaled to 0, or all its replicas have ended. */
export function isAtRest(deployment: Deployment): boolean {
  return endingsOf(deployment).length >= (deployment.spec.replicas ?? 1);
}
