/** Whether a node has the images of a pod. */
import {
  fullImageName,
  imageContainers,
  type ImagePins,
  mayDropPins,
  pinnedDigest,
  pinsOf,
} from "../../contract/image-pins.ts";
import {
  type ImageRequest,
  type ImageResult,
  imageResultsOf,
  requestKey,
  takesImageRequests,
} from "../../contract/image-requests.ts";
import { runtimeOfPod, workerAnnotation } from "../../contract/pod-marks.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";

/** An image that a node lacks. */
export interface MissingImage {
  readonly image: string;
  /** `cluster`: from other nodes. `origin`: from its registry, unless it was imported or is mirrored. `none`: the node cannot get it. */
  readonly source: "cluster" | "origin" | "none";
  /** Why the node cannot get it, or could not get it beforehand. */
  readonly cause?: string;
  /** The pod would run the node's own build of that name instead. */
  readonly hasOtherBuild?: true;
}

interface Holdings {
  /** Full names, and digests with their `@`. */
  readonly names: ReadonlySet<string>;
  readonly results: ReadonlyMap<string, ImageResult>;
}

const holdings = new WeakMap<Node, Holdings>();

function holdingsOf(node: Node): Holdings {
  let found = holdings.get(node);
  if (found === undefined) {
    const names = (node.status?.images ?? []).flatMap((image) => image.names ?? []);
    found = { names: new Set(names.map(withoutRepository)), results: imageResultsOf(node) };
    holdings.set(node, found);
  }
  return found;
}

function withoutRepository(name: string): string {
  return name.slice(Math.max(0, name.indexOf("@")));
}

export function architectureOf(node: Node | undefined): string | undefined {
  return node?.status?.nodeInfo?.["architecture"];
}

/** The images of a pod's containers and volumes, as a node of this architecture needs them. */
export function requestsFor(pod: Pod, pins?: ImagePins, architecture?: string): readonly ImageRequest[] {
  if (runtimeOfPod(pod) === "process") return [];
  const { namespace = "default" } = pod.metadata;
  const secrets = (pod.spec.imagePullSecrets ?? []).flatMap(({ name }) => name || []);
  const request = (image: string, policy: string | undefined, digest?: string): ImageRequest => ({
    namespace,
    image,
    ...(digest !== undefined && { digest }),
    ...((policy === "Never" || (policy === "Always" && digest === undefined)) && { pullPolicy: policy }),
    ...(secrets.length > 0 && { secrets }),
  });
  return [
    ...imageContainers(pod.spec).map((one) =>
      request(one.image, one.imagePullPolicy, pinnedDigest(pins, one, architecture)),
    ),
    ...(pod.spec.volumes ?? []).flatMap(({ image }) =>
      image?.reference ? request(image.reference, image.pullPolicy) : [],
    ),
  ];
}

/** The node's answer to a request, if it has one. */
export function resultOf(node: Node, request: ImageRequest): ImageResult | undefined {
  return holdingsOf(node).results.get(requestKey(request));
}

/** True if the node lists an image of this name, whatever its bytes are. */
export function listsImage(node: Node, image: string): boolean {
  return holdingsOf(node).names.has(withoutRepository(fullImageName(image)));
}

export function hasImage(node: Node, request: ImageRequest): boolean {
  const result = resultOf(node, request);
  if (result !== undefined) return result.state === "present";
  return request.digest === undefined ? listsImage(node, request.image) : holdingsOf(node).names.has(request.digest);
}

/** True if the node would run these bytes without a pull. */
export function hasPinnedImages(node: Node, namespace: string, { containers }: ImagePins): boolean {
  return takesImageRequests(node) && Object.values(containers).every((pin) => hasImage(node, { ...pin, namespace }));
}

function takesOtherBuild(pod: Pod, node: Node, { image, digest, pullPolicy }: ImageRequest): boolean {
  if (digest === undefined || (digest.startsWith("@") && pullPolicy !== "Never")) return false;
  const pulls = imageContainers(pod.spec).some((one) => one.image === image && one.imagePullPolicy === "Always");
  return !pulls && mayDropPins(pod) && listsImage(node, image);
}

/**
 * The images that a node would have to pull to run this pod, or its replacement after a failover. Empty if it needs no registry.
 * `home` is the node on which the pod has run, if it has.
 */
export function missingImages(pod: Pod, node: Node, home?: Node): readonly MissingImage[] {
  const pins = takesImageRequests(node) ? pinsOf(pod, architectureOf(home)) : undefined;
  // The worker of a face can have credentials that are not in the pod.
  const mayHaveLogin = pod.metadata.annotations?.[workerAnnotation] !== undefined;
  return requestsFor(pod, pins, architectureOf(node)).flatMap((request): MissingImage[] => {
    const { image, digest, pullPolicy } = request;
    if (pullPolicy !== "Always" && hasImage(node, request)) return [];
    const result = resultOf(node, request);
    if (result?.state === "failed" && !mayHaveLogin && takesOtherBuild(pod, node, request))
      return [{ image, source: "none", cause: result.message, hasOtherBuild: true }];
    if (result !== undefined && result.state !== "present")
      return [{ image, source: result.state === "failed" && !mayHaveLogin ? "none" : "origin", cause: result.message }];
    if (digest?.startsWith("@") === false)
      // Nodes list no ids, so until one is asked, only the name tells.
      return listsImage(node, image)
        ? []
        : [{ image, source: "none", cause: `image "${image}" came from no registry` }];
    if (pullPolicy === "Never")
      return [{ image, source: "none", cause: `the pull policy of image "${image}" is Never` }];
    return [{ image, source: image.startsWith("revoada.internal/") ? "cluster" : "origin" }];
  });
}
