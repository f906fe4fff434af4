import type { ResourceRef } from "@revoada/fabric";
import type { KubernetesObject } from "../types/meta.ts";

export const volumeHoldKind: { readonly group: string; readonly kind: string } = {
  group: "volumes.revoada.dev",
  kind: "VolumeHold",
};

/** On a claim: the uid of its latest hold. Nodes look for a hold only then. */
export const holdAnnotation: string = "revoada.dev/hold";

/** Keeps new pods off the claim of the same name while its data is replaced. It has a lease, and so ends with its holder. */
export interface VolumeHold extends KubernetesObject {
  readonly spec?: {
    /** Completes "the claim is …". */
    readonly reason?: string;
    /** The name of the claim's PersistentVolume, which need not exist yet. */
    readonly volume?: string;
    /** The node that has the data; empty if none has. */
    readonly source?: string;
    /** The node that gets the new copy. It may read the old one. */
    readonly target?: string;
  };
}

/** The hold of a claim. */
export function holdRef({ namespace = "default", name }: Pick<ResourceRef, "namespace" | "name">): ResourceRef {
  return { ...volumeHoldKind, namespace, name };
}

/** Completes "the claim …". Undefined without a hold. */
export function whyHeld(hold: VolumeHold | undefined): string | undefined {
  return hold && `is ${typeof hold.spec?.reason === "string" ? hold.spec.reason : "held"}`;
}
