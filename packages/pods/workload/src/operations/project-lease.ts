/** The stored form of a project's lease. It is a Kubernetes `Lease`, which the role `edit` may write, and exists only while it is held. */
import { FabricError, type ResourceRef } from "@revoada/fabric";
import { formatPointTime } from "../contract/history-time.ts";
import type { KubernetesObject } from "../types/meta.ts";

const group = "coordination.k8s.io";
const name = "revoada-compose";
const commandAnnotation = "compose.revoada.dev/command";
const originAnnotation = "compose.revoada.dev/started-by";

/** A holder renews its lease every `renewMs`, and counts as gone after `ttlMs` of silence. */
export const leaseTimings: { readonly renewMs: number; readonly ttlMs: number } = { renewMs: 1_000, ttlMs: 10_000 };

/** The query parameter `NAMESPACE/ID` of a request to the Kubernetes API. It then takes effect only while that operation has the lease. */
export const fenceParameter: string = "composeOperation";

/** On a `HistoryRequest`: the id of the operation that waits for it. The request ends with that operation. */
export const operationAnnotation: string = "compose.revoada.dev/operation";

/** One run of a command that changes a project. */
export interface Operation {
  /** Random, so that no later operation has it. */
  readonly id: string;
  /** Such as `compose up`. */
  readonly what: string;
  /** Such as `anna@laptop`. It is for people, and proves nothing. */
  readonly who: string;
  /** In the cluster's time, like `renewedMs`. */
  readonly sinceMs: number;
  readonly renewedMs: number;
}

/** The `Lease` of a project. */
export interface ProjectLease extends KubernetesObject {
  readonly metadata: KubernetesObject["metadata"] & { readonly resourceVersion?: string };
  readonly spec?: {
    readonly holderIdentity?: string;
    readonly leaseDurationSeconds?: number;
    readonly acquireTime?: string;
    readonly renewTime?: string;
  };
}

/** Names the lease of the project in this namespace. */
export function projectLeaseRef(namespace: string): ResourceRef {
  return { group, kind: "Lease", namespace, name };
}

/** Tells a project's lease from other objects. */
export function isProjectLease({ apiVersion, kind, metadata }: KubernetesObject): boolean {
  return apiVersion === `${group}/v1` && kind === "Lease" && metadata.name === name;
}

/** Formats a time with the six decimals that a `Lease` must have. */
export function microTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace("Z", "000Z");
}

/** Builds the lease that an operation holds. */
export function leaseOf(namespace: string, { id, what, who, sinceMs, renewedMs }: Operation): ProjectLease {
  return {
    apiVersion: `${group}/v1`,
    kind: "Lease",
    metadata: { name, namespace, annotations: { [commandAnnotation]: what, [originAnnotation]: who } },
    spec: {
      holderIdentity: id,
      leaseDurationSeconds: leaseTimings.ttlMs / 1000,
      acquireTime: microTime(sinceMs),
      renewTime: microTime(renewedMs),
    },
  };
}

/** Reads the holder of a lease. Anybody in the namespace can write one, so a lease without valid times counts as expired. */
export function operationOf({ metadata: { annotations }, spec }: ProjectLease): Operation {
  const textOf = (value: unknown, fallback: string): string =>
    typeof value === "string" ? value.replaceAll(/\p{Cc}/gu, " ").slice(0, 200) : fallback;
  return {
    id: textOf(spec?.holderIdentity, ""),
    what: textOf(annotations?.[commandAnnotation], "a command"),
    who: textOf(annotations?.[originAnnotation], "somebody"),
    sinceMs: Date.parse(textOf(spec?.acquireTime, "")) || 0,
    renewedMs: Date.parse(textOf(spec?.renewTime, "")) || 0,
  };
}

/** Returns a text such as `compose up (started by anna@laptop at 2027-01-04 14:00:03 UTC)`. */
export function describeOperation({ what, who, sinceMs }: Operation): string {
  return `${what} (started by ${who} at ${formatPointTime(sinceMs)})`;
}

/** Makes the error of an operation that has lost its lease. `present` is absent if its successor has ended already. */
export function takenOver(namespace: string, present: ProjectLease | undefined): FabricError {
  const successor = present === undefined ? "another command" : describeOperation(operationOf(present));
  const message = `${successor} has taken over the project ${namespace}, so this command changes no more`;
  return new FabricError("COMPOSE_TAKEN_OVER", message);
}
