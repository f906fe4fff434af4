/** Asks the controllers to have nodes pull and keep images that no pod runs. The Kubernetes API does not serve this kind. */
import type { KubernetesObject } from "../types/meta.ts";
import { handoverKind } from "./image-pins.ts";
import type { ImageRequest } from "./image-requests.ts";

export const imageHoldKind: { readonly group: string; readonly kind: string } = {
  group: handoverKind.group,
  kind: "ImageHold",
};

/** It has either a namespace and `images`, or no namespace and `nodes`. */
export interface ImageHold extends KubernetesObject {
  readonly spec?: {
    /** Each node with a copy of this claim's volume keeps `images`. Without it, some of the nodes that have them do. */
    readonly claim?: string;
    /** The most urgent first. */
    readonly images?: readonly ImageRequest[];
    /** By the name of a node: the pulls that somebody waits for. */
    readonly nodes?: Readonly<Record<string, readonly ImageRequest[]>>;
  };
}
