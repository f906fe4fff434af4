/** A rolling update of singletons stops an old pod first, which its manifest does not ask for. So the new images are pulled before that. */
import { imageContainers } from "../../contract/image-pins.ts";
import {
  fitsInNode,
  type ImageRequest,
  imagesPulledCondition,
  isForeign,
  takesImageRequests,
} from "../../contract/image-requests.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { Deployment, ReplicaSet } from "../../types/apps.ts";
import type { Node, ServiceAccount } from "../../types/core.ts";
import type { Condition } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";
import { currentReplicaSet, revisionOf } from "../controllers/deployment/revisions.ts";
import { couldRun, whyImmovable } from "../controllers/nodes/mobility.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { hasMixedArchitectures, withPlatformChecks } from "./platforms.ts";
import { toleratesTaints } from "./spare-nodes.ts";
import { requestsFor, resultOf } from "./availability.ts";

export interface NodeRequest {
  readonly node: Node;
  readonly request: ImageRequest;
}

/** A pod of the new template. Admission would add pull secrets: those of its account, and what a webhook gave the old pods. */
function futurePod({ index }: ClusterView, { metadata, spec: { template } }: Deployment, old: readonly Pod[]): Pod {
  const { namespace = "default" } = metadata;
  const { spec } = template;
  const name = spec.serviceAccountName || "default";
  const account = index.usable<ServiceAccount>({ kind: "ServiceAccount", namespace, name });
  const own = spec.imagePullSecrets?.length ? spec.imagePullSecrets : account?.imagePullSecrets;
  const imagePullSecrets = own ?? old[0]?.spec.imagePullSecrets ?? [];
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { ...spec, imagePullSecrets } };
}

/** True if admission has changed an image of the template, which then does not say what a node would pull. */
function wasRewritten(pod: Pod, { spec: { template } }: ReplicaSet): boolean {
  const images = new Set(imageContainers(pod.spec).map(({ image }) => image));
  return template !== undefined && imageContainers(template.spec).some(({ image }) => !images.has(image));
}

/** The nodes of the old pods, if a new pod could run there, or else one other. Pods that can move do not depend on a node that `refuses` the architecture. */
function nodesFor(
  view: ClusterView,
  next: Pod,
  old: readonly Pod[],
  refuses: (node: Node) => boolean,
): readonly Node[] {
  const homes = new Set(old.map(({ spec }) => spec.nodeName));
  const isHome = ({ metadata }: Node): boolean => homes.has(metadata.name);
  const possible = Array.from(view.index.ofKind<Node>("Node"), ({ object }) => object)
    .filter(({ metadata: { name } }) => (next.spec.nodeName || name) === name && couldRun(view, next, name))
    .toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1));
  const alive = possible.filter(({ metadata }) => view.members.get(metadata.name)?.isAlive === true);
  const open = alive.filter((node) => toleratesTaints(next, node));
  const choices = [open.filter(isHome), open.filter(takesImageRequests).slice(0, 1), possible.filter(isHome)];
  const chosen = (choices.find((nodes) => nodes.length > 0) ?? []).filter(takesImageRequests);
  if (!chosen.some(refuses) || old.some((pod) => whyImmovable(view, pod) !== undefined)) return chosen;
  const others = open.filter((node) => takesImageRequests(node) && !chosen.includes(node));
  const able = others.filter((node) => !refuses(node));
  // Those that have refused stay in the list, or they would forget it.
  return [...chosen, ...others.filter(refuses), ...(chosen.every(refuses) ? able.slice(0, 1) : [])];
}

/** What must be pulled before the old ReplicaSets shrink. */
export function updatePulls(
  view: ClusterView,
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
): readonly NodeRequest[] {
  const current = currentReplicaSet(deployment, replicaSets);
  const oldSets = replicaSets.filter((set) => set !== current && (set.spec.replicas ?? 1) > 0);
  if (current === undefined || oldSets.length === 0) return [];
  const podsOf = (set: ReplicaSet): readonly Pod[] => view.index.controlledBy<Pod>(set, "/Pod").filter(isPodActive);
  if (oldSets.some((set) => podsOf(set).some((pod) => wasRewritten(pod, set)))) return [];
  const old = oldSets.flatMap(podsOf);
  const next = futurePod(view, deployment, old);
  const rollout = `${current.metadata.name}/${revisionOf(current)}`;
  const plain = requestsFor(next);
  const requests = (hasMixedArchitectures(view.index) ? withPlatformChecks(next, plain) : plain)
    .map((request) => ({ ...request, rollout }))
    .filter(fitsInNode);
  const refuses = (node: Node): boolean => requests.some((request) => isForeign(resultOf(node, request)));
  return nodesFor(view, next, old, refuses).flatMap((node) => requests.map((request) => ({ node, request })));
}

/** The Deployment's condition for these pulls. The update waits while it is false. */
export function pullCondition(asked: readonly NodeRequest[]): Condition | undefined {
  if (asked.length === 0) return undefined;
  const refusing = new Set(
    asked.filter(({ node, request }) => isForeign(resultOf(node, request))).map(({ node }) => node),
  );
  const elsewhere = asked.filter(({ node }) => !refusing.has(node));
  const pulls = elsewhere.length > 0 ? elsewhere : asked;
  const type = imagesPulledCondition;
  for (const { node, request } of pulls) {
    const result = resultOf(node, request);
    if (result?.state !== "failed") continue;
    const message = `${result.message} (on node ${node.metadata.name}; the old pods keep running)`;
    return { type, status: "False", reason: "ErrImagePull", message };
  }
  const open = pulls.find(({ node, request }) => resultOf(node, request) === undefined);
  if (open === undefined) return { type, status: "True", reason: "Pulled", message: "the update waits for no image" };
  const message = `node ${open.node.metadata.name} pulls image "${open.request.image}" before an old pod stops`;
  return { type, status: "False", reason: "Pulling", message };
}
