/** The requests by which a cluster of several architectures learns where its images can run. */
import { imageContainers, pinsOf } from "../../contract/image-pins.ts";
import { type ImageRequest, imageRequestsOf, isForeign, requestKey } from "../../contract/image-requests.ts";
import { isPodActive, isPodFinished } from "../../helpers/pods.ts";
import type { DaemonSet } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { isNodeSelected } from "../scheduler/filters.ts";
import { architectureOf, resultOf } from "./availability.ts";
import { isOfFace, mayBeForeign } from "./foreign-pods.ts";
import { followersOf } from "./platform-wait.ts";
import { askerOf, nextPodOf, platformChecks, refusedRequests } from "./platforms.ts";
import { maxAsked, type Program, toleratesTaints } from "./spare-nodes.ts";
import type { NodeRequest } from "./update-pulls.ts";

function podsIn({ index }: ClusterView): readonly Pod[] {
  return Array.from(index.ofKind<Pod>("Pod"), ({ object }) => object);
}

function inOrder(requests: readonly NodeRequest[]): readonly NodeRequest[] {
  return requests.toSorted((one, other) => (requestKey(one.request) < requestKey(other.request) ? -1 : 1));
}

/** For the pods that wait for a node's answer, or fail there. */
export function awaitedChecks(view: ClusterView, nodes: readonly Node[]): readonly NodeRequest[] {
  const { index } = view;
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  const checks = (pods: readonly Pod[], name: string | undefined): readonly NodeRequest[] => {
    const node = byName.get(name ?? "");
    return node ? pods.flatMap((pod) => platformChecks(pod, node, index)).map((request) => ({ node, request })) : [];
  };
  const all = podsIn(view);
  const waiting = all.filter((pod) => !pod.spec.nodeName && isPodActive(pod));
  return [
    ...inOrder(waiting.flatMap((pod) => checks([pod, ...followersOf(index, pod)], pod.status?.nominatedNodeName))),
    ...inOrder(all.filter(mayBeForeign).flatMap((pod) => checks([pod], pod.spec.nodeName))),
  ];
}

/** The keys under which a refusal of the pod's images still matters. A face's next pod has another owner, so any refusal of the tag does. */
function usesOf(pod: Pod): readonly string[] {
  const { namespace } = pod.metadata;
  const pins = isPodFinished(pod) ? undefined : pinsOf(pod);
  return imageContainers(pod.spec).flatMap(({ name, image }) => {
    const digest = pins?.containers[name]?.digest;
    const uses = [
      digest,
      isPodFinished(pod) ? undefined : askerOf(pod),
      // Another architecture takes an image that came from no registry by its name.
      digest?.startsWith("@") === false ? "" : undefined,
      isOfFace(pod) ? "face" : undefined,
    ];
    return uses.flatMap((use) => (use === undefined ? [] : `${namespace} ${image} ${use}`));
  });
}

/** A node forgets an answer with its request. So one that it has refused stays while the image is in use, and the node tries it again now and then. */
export function standingRefusals(view: ClusterView, nodes: readonly Node[]): readonly NodeRequest[] {
  const refused = nodes.flatMap((node) => refusedRequests(node).map((request) => ({ node, request })));
  if (refused.length === 0) return [];
  const sets = Array.from(view.index.ofKind<DaemonSet>("DaemonSet", "apps"), ({ object }) => nextPodOf(object));
  const uses = new Set([...podsIn(view), ...sets].flatMap(usesOf));
  const matters = ({ namespace, image, digest, rollout = "" }: ImageRequest): boolean =>
    (digest === undefined ? [rollout, "face"] : [digest]).some((use) => uses.has(`${namespace} ${image} ${use}`));
  return inOrder(refused.filter(({ request }) => matters(request)));
}

/** Asks a node of each other architecture about a running program, so that standbys and predictions need not guess. While they refuse, further ones are asked. */
export function surveyRequests(view: ClusterView, nodes: readonly Node[], programs: readonly Program[]): NodeRequest[] {
  const alive = nodes.filter(({ metadata }) => view.members.get(metadata.name)?.isAlive === true);
  const groups = Map.groupBy(
    alive.toSorted((one, other) => (one.metadata.name < other.metadata.name ? -1 : 1)),
    architectureOf,
  );
  const stored = new Map(alive.map((node) => [node, new Set(imageRequestsOf(node).map(requestKey))]));
  return programs.flatMap(({ pod, homes, standbys, requestsOn }) =>
    [...groups.values()].flatMap((group) => {
      if (group.some(({ metadata }) => homes.has(metadata.name))) return [];
      const checksOn = (node: Node): readonly ImageRequest[] => requestsOn(node).filter((one) => one.checksPlatform);
      // A node that needs the images anyway comes first.
      const isAsked = (node: Node): boolean =>
        standbys.has(node.metadata.name) || checksOn(node).every((one) => stored.get(node)?.has(requestKey(one)));
      const candidates = group
        .filter((node) => isNodeSelected(pod.spec, node) && toleratesTaints(pod, node))
        .toSorted((one, other) => Number(isAsked(other)) - Number(isAsked(one)))
        .slice(0, maxAsked);
      const able = candidates.find((node) => !checksOn(node).some((one) => isForeign(resultOf(node, one))));
      return able === undefined ? [] : checksOn(able).map((request) => ({ node: able, request }));
    }),
  );
}
