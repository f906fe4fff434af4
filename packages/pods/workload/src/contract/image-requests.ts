/** Controllers ask a node for images before a pod needs them there, and its agent answers. Both write an annotation of the Node. */
import { isRecord } from "@revoada/utils";
import type { Node } from "../types/core.ts";
import { annotatedJson } from "./image-pins.ts";

/** A JSON list of {@link ImageRequest}, the most urgent first. */
export const imageRequestsAnnotation = "revoada.dev/wanted-images";
/** A JSON map of {@link ImageResult} by {@link requestKey}. An agent that takes requests and obeys pins always has it. */
export const imageResultsAnnotation = "revoada.dev/pulled-images";

/** The condition of a Deployment whose update pulls before it stops an old pod. It ends with the last old pod. */
export const imagesPulledCondition = "revoada.dev/ImagesPulled";

/** The reason of a pod that is not scheduled yet, because the node in view has yet to say whether it can run the images. */
export const imageWaitReason = "WaitingForImage";

/** An image that a node is to pull and keep. */
export interface ImageRequest {
  readonly namespace: string;
  readonly image: string;
  /** As in an `ImagePin`. */
  readonly digest?: string;
  /** Default: `IfNotPresent`. */
  readonly pullPolicy?: "Always" | "Never";
  /** The names of pull secrets in the namespace. */
  readonly secrets?: readonly string[];
  /** Identifies the update or the pods that wait for this pull, so that each resolves the tag anew. */
  readonly rollout?: string;
  /** Asks whether the node can run the image's architecture. */
  readonly checksPlatform?: boolean;
}

/** `unknown`: the node lacks the image, but may well get it for a pod of its own. It is short of space, or may not read a pull secret yet. */
export type ImageResult =
  | { readonly state: "present" }
  | {
      readonly state: "failed" | "unknown";
      readonly message: string;
      /** The answer to `checksPlatform`: the node cannot run the image, natively or in an emulator. */
      readonly isForeign?: boolean;
    };

export function isForeign(result: ImageResult | undefined): boolean {
  return result?.state === "failed" && result.isForeign === true;
}

export function requestKey({ namespace, image, digest, rollout }: ImageRequest): string {
  return [namespace, image, digest, rollout].filter(Boolean).join(" ");
}

/** Validation does not limit the length of an image's name, or the number of pull secrets. Neither may inflate a Node. */
export function fitsInNode(request: ImageRequest): boolean {
  return JSON.stringify(request).length <= 1024;
}

export function isRequest(value: unknown): value is ImageRequest {
  if (!isRecord(value)) return false;
  const { namespace, image, digest = "", pullPolicy = "", rollout = "", secrets = [] } = value;
  const isText = (one: unknown): boolean => typeof one === "string";
  return (
    [namespace, image, digest, pullPolicy, rollout].every(isText) && Array.isArray(secrets) && secrets.every(isText)
  );
}

function isResult(entry: [string, unknown]): entry is [string, ImageResult] {
  const [, value] = entry;
  if (!isRecord(value)) return false;
  const { state, message } = value;
  return state === "present" || ((state === "failed" || state === "unknown") && typeof message === "string");
}

export function imageRequestsOf({ metadata }: Node): readonly ImageRequest[] {
  const value = annotatedJson(metadata.annotations?.[imageRequestsAnnotation]);
  return Array.isArray(value) ? value.filter(isRequest) : [];
}

export function imageResultsOf({ metadata }: Node): ReadonlyMap<string, ImageResult> {
  const value = annotatedJson(metadata.annotations?.[imageResultsAnnotation]);
  return new Map(isRecord(value) ? Object.entries(value).filter(isResult) : []);
}

/** False for a node that runs no containers, or has not reported its images yet. */
export function takesImageRequests({ metadata }: Node): boolean {
  return metadata.annotations?.[imageResultsAnnotation] !== undefined;
}
