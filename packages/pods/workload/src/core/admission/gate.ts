import type { Pod } from "../../types/pod.ts";

/** The scheduling gate that holds a controller's pod until the Kubernetes API has run admission webhooks and policies on it. */
export const admissionGate = "revoada.dev/admission";

/** On a face's gated pod: why a webhook or a policy has not admitted it. */
export const refusalAnnotation = "revoada.dev/admission-refusal";

/** Why a face's pod is still gated; undefined if it is not, or has not been reviewed yet. */
export function admissionRefusalOf(pod: Pod | undefined): string | undefined {
  return pod !== undefined && hasAdmissionGate(pod) ? pod.metadata.annotations?.[refusalAnnotation] : undefined;
}

/** True while a pod waits for webhooks and policies. */
export function hasAdmissionGate({ spec }: Pod): boolean {
  return (spec.schedulingGates ?? []).some(({ name }) => name === admissionGate);
}
