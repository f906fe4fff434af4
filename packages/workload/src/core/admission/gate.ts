import type { Pod } from "../../types/pod.ts";

/** The scheduling gate that holds a controller's pod until the Kubernetes API has run admission webhooks and policies on it. */
export const admissionGate = "revoada.dev/admission";

export function hasAdmissionGate({ spec }: Pod): boolean {
  return (spec.schedulingGates ?? []).some(({ name }) => name === admissionGate);
}
