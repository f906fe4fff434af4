/**
 * Whether a node can run the architecture of a pod's images.
 *
 * Each node answers for itself, once it is asked to pull an image with `checksPlatform`. Only it knows its emulators, and no node's word
 * closes another. Without an answer nothing is known, and the node counts as able.
 */
import { imageContainers, pinsOf } from "../../contract/image-pins.ts";
import {
  fitsInNode,
  type ImageRequest,
  imageRequestsOf,
  type ImageResult,
  isForeign,
  takesImageRequests,
} from "../../contract/image-requests.ts";
import { controllerOf } from "../../helpers/objects.ts";
import type { DaemonSet } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { Pod, PodSpec } from "../../types/pod.ts";
import { containerNodes } from "../engine/lookups.ts";
import type { ObjectIndex } from "../engine/object-index.ts";
import { architectureOf, requestsFor, resultOf } from "./availability.ts";

type Objects = Pick<ObjectIndex, "get">;

const choosingLabels = ["hostname", "arch"].flatMap((name) => [`kubernetes.io/${name}`, `beta.kubernetes.io/${name}`]);
const mixed = new WeakMap<object, boolean>();
const refused = new WeakMap<Node, readonly ImageRequest[]>();

/** True if the nodes that run containers differ in their architecture. Otherwise no node is asked. */
export function hasMixedArchitectures(index: ObjectIndex): boolean {
  const nodes = index.find(containerNodes);
  const isMixed = mixed.get(nodes) ?? new Set(nodes.flatMap(({ object }) => architectureOf(object) ?? [])).size > 1;
  mixed.set(nodes, isMixed);
  return isMixed;
}

/** True if the owner has named the machine or its architecture. That stands, because an image can state a wrong one. */
function choosesArchitecture({ nodeSelector = {} }: PodSpec): boolean {
  return choosingLabels.some((label) => label in nodeSelector);
}

/** The requests whose image the node cannot run. */
export function refusedRequests(node: Node): readonly ImageRequest[] {
  const requests =
    refused.get(node) ??
    imageRequestsOf(node).filter((request) => request.checksPlatform && isForeign(resultOf(node, request)));
  refused.set(node, requests);
  return requests;
}

/** Makes the requests for a pod's containers ask about their platform. An image volume holds only files. */
export function withPlatformChecks({ spec }: Pod, requests: readonly ImageRequest[]): readonly ImageRequest[] {
  if (choosesArchitecture(spec)) return requests;
  const images = new Set(imageContainers(spec).map(({ image }) => image));
  return requests.map((request) => (images.has(request.image) ? { ...request, checksPlatform: true } : request));
}

/** The pods that share their answers. A tag may have moved, so each owner asks anew, and so does `kubectl rollout restart`. */
export function askerOf(pod: Pod): string {
  const { uid = "", annotations } = pod.metadata;
  const restartedAt = annotations?.["kubectl.kubernetes.io/restartedAt"];
  return [controllerOf(pod)?.uid ?? uid, restartedAt].filter(Boolean).join("/");
}

/** What a node must answer before it gets the pod or its replacement. */
export function platformChecks(pod: Pod, node: Node, index: Objects): readonly ImageRequest[] {
  if (!takesImageRequests(node)) return [];
  const home: Node | undefined = index.get({ kind: "Node", name: pod.spec.nodeName ?? "" })?.object;
  const rollout = askerOf(pod);
  return withPlatformChecks(pod, requestsFor(pod, pinsOf(pod, architectureOf(home)), architectureOf(node)))
    .map((request) => ({ ...request, rollout }))
    .filter((request) => request.checksPlatform && fitsInNode(request));
}

/** The answer to the request for a spare copy will do too. */
export function answerTo(node: Node, check: ImageRequest): ImageResult | undefined {
  const { rollout: _, ...spare } = check;
  return resultOf(node, check) ?? resultOf(node, spare);
}

/** An image of the pod that the node is known to be unable to run. */
export function foreignImage(pod: Pod, node: Node, index: Objects): string | undefined {
  if (refusedRequests(node).length === 0) return undefined;
  return platformChecks(pod, node, index).find((check) => isForeign(answerTo(node, check)))?.image;
}

/** An image of the pod that may not exist for the node's architecture, which is not that of `home`. */
export function uncheckedImage(pod: Pod, node: Node, home: Node | undefined, index: Objects): string | undefined {
  const known = architectureOf(home);
  if (known === undefined || known === (architectureOf(node) ?? known)) return undefined;
  if (!takesImageRequests(node)) return requestsFor(pod)[0]?.image;
  return platformChecks(pod, node, index).find((check) => answerTo(node, check)?.state !== "present")?.image;
}

/** Stands for the next pod of a DaemonSet in {@link platformChecks}. */
export function nextPodOf({ metadata, spec: { template } }: DaemonSet): Pod {
  const own = { ...metadata, ownerReferences: [], annotations: template.metadata?.annotations ?? {} };
  return { apiVersion: "v1", kind: "Pod", metadata: own, spec: template.spec };
}

/** True for a message of the scheduler that names a node's architecture as a cause. */
export function isArchitectureRefusal(message: string): boolean {
  return message.includes("couldn't run the architecture of image");
}

/** In the words of the scheduler's filters. */
export function architectureRefusal(image: string): string {
  return `node(s) couldn't run the architecture of image "${image}"`;
}
