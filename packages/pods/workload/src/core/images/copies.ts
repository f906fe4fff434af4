/** Asks nodes for the images that they would need in an update, a failover, a restore or a rollback. */
import { pinsOf } from "../../contract/image-pins.ts";
import {
  fitsInNode,
  type ImageRequest,
  imageRequestsAnnotation,
  requestKey,
  takesImageRequests,
} from "../../contract/image-requests.ts";
import { nodeOfClaim } from "../../contract/local-volume.ts";
import { nodesOfStandby } from "../../contract/standby-volume.ts";
import { controllerOf, createdMs } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { ReplicaSet } from "../../types/apps.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import type { PersistentVolumeClaim } from "../../types/volume.ts";
import { whyImmovable } from "../controllers/nodes/mobility.ts";
import { type Moment, Plan } from "../controllers/plan.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { pullingDeployments } from "../engine/lookups.ts";
import { claimRefsOf } from "../engine/pod-claims.ts";
import { externalUsesOf } from "../storage/external-uses.ts";
import { architectureOf, requestsFor } from "./availability.ts";
import { awaitedRequests, historyRequests } from "./holds.ts";
import { awaitedChecks, standingRefusals, surveyRequests } from "./platform-requests.ts";
import { hasMixedArchitectures, withPlatformChecks } from "./platforms.ts";
import { type Program, SpareNodes } from "./spare-nodes.ts";
import { type NodeRequest, updatePulls } from "./update-pulls.ts";

/** With their results, these stay below the 256 KiB that Kubernetes allows the annotations of an object. */
const maxRequests = 200;
/** A short Job would be over before its copy is made. */
const minJobAgeMs = 300_000;
/** A pass over this many pods fits into one turn of the controllers. */
const podsWithoutDelay = 250;

/** What a node needs for the pod's replacement. A container that has yet to start may still get other bytes, so it is left out. */
function requestsOf(pod: Pod, home: Node | undefined, isMixed: boolean): Program["requestsOn"] {
  const pins = pinsOf(pod, architectureOf(home));
  const byArchitecture = new Map<string | undefined, readonly ImageRequest[]>();
  const isSettled = ({ digest }: ImageRequest): boolean => digest !== undefined || pod.status?.phase === "Running";
  const requestsOn = (architecture: string | undefined): readonly ImageRequest[] => {
    const requests = requestsFor(pod, pins, architecture).filter(isSettled);
    return isMixed ? withPlatformChecks(pod, requests) : requests;
  };
  return (node) => {
    const architecture = architectureOf(node);
    const requests = byArchitecture.get(architecture) ?? requestsOn(architecture);
    byArchitecture.set(architecture, requests);
    return requests;
  };
}

function mayFailOver(view: ClusterView, pod: Pod, plan: Plan): boolean {
  const kind = controllerOf(pod)?.kind;
  if (kind === undefined || kind === "DaemonSet") return false;
  if (kind === "Job" && !plan.hasWaited(createdMs(pod) + minJobAgeMs, minJobAgeMs)) return false;
  return !pod.spec.nodeName || whyImmovable(view, pod) === undefined;
}

/** Such a pod moves only on an order, which has to know whether its target can run it. */
function hasLocalVolume({ index }: ClusterView, pod: Pod): boolean {
  return claimRefsOf(pod).some((ref) => {
    const claim = index.usable<PersistentVolumeClaim>(ref);
    return claim !== undefined && nodeOfClaim(claim) !== undefined;
  });
}

/** Those that have standbys or `mayMove`, in an order that does not depend on that of the index. */
function programsOf(view: ClusterView, mayMove: (pod: Pod) => boolean): readonly Program[] {
  const programs = new Map<string, Program>();
  for (const { object: pod } of view.index.ofKind<Pod>("Pod")) {
    const pins = isPodActive(pod) ? pinsOf(pod) : undefined;
    if (pins === undefined) continue;
    const standbys = externalUsesOf(view, pod).flatMap(({ volume }) => nodesOfStandby(volume));
    if (standbys.length === 0 && !mayMove(pod)) continue;
    const { nodeName: name = "" } = pod.spec;
    const key = JSON.stringify([controllerOf(pod)?.uid ?? pod.metadata.uid, standbys.length > 0, pins.containers]);
    const requestsOn = requestsOf(pod, view.index.usable({ kind: "Node", name }), hasMixedArchitectures(view.index));
    const program = programs.getOrInsertComputed(key, () => ({
      pod,
      homes: new Set(),
      standbys: new Set(),
      requestsOn,
    }));
    program.homes.add(name);
    for (const node of standbys) program.standbys.add(node);
  }
  return [...programs].toSorted(([one], [other]) => (one < other ? -1 : 1)).map(([, program]) => program);
}

/** The most urgent first. */
function allRequests(view: ClusterView, nodes: readonly Node[], plan: Plan): readonly NodeRequest[] {
  const { index } = view;
  const programs = programsOf(view, (pod) => mayFailOver(view, pod, plan));
  const spares = new SpareNodes(view, plan.moment.wallMs);
  const ask = (program: Program, chosen: readonly Node[]): readonly NodeRequest[] =>
    chosen.flatMap((node) => program.requestsOn(node).map((request) => ({ node, request })));
  const isMixed = hasMixedArchitectures(index);
  const mayMove = (pod: Pod): boolean => mayFailOver(view, pod, plan) || hasLocalVolume(view, pod);
  return [
    ...(isMixed ? awaitedChecks(view, nodes) : []),
    ...index
      .find(pullingDeployments)
      .flatMap(({ object }) => updatePulls(view, object, index.controlledBy<ReplicaSet>(object, "apps/ReplicaSet"))),
    ...awaitedRequests(view, nodes, plan),
    ...(isMixed ? standingRefusals(view, nodes) : []),
    ...programs.flatMap((one) =>
      ask(
        one,
        nodes.filter(({ metadata }) => one.standbys.has(metadata.name)),
      ),
    ),
    ...programs.flatMap((one) => (one.standbys.size > 0 ? [] : ask(one, spares.choose(one)))),
    ...historyRequests(view, nodes, plan),
    ...(isMixed ? surveyRequests(view, nodes, programsOf(view, mayMove)) : []),
  ];
}

/** Pods of one namespace can share an image and differ in their pull secrets. */
function merged(requests: readonly ImageRequest[]): readonly ImageRequest[] {
  return Array.from(Map.groupBy(requests.filter(fitsInNode), requestKey).values(), (same) => {
    const secrets = [...new Set(same.flatMap((request) => request.secrets ?? []))];
    const chosen = same.reduce((first, other) => (first.pullPolicy === "Never" ? other : first));
    const request = same.some((one) => one.checksPlatform) ? { ...chosen, checksPlatform: true } : chosen;
    return secrets.length > 0 && fitsInNode({ ...request, secrets }) ? { ...request, secrets } : request;
  });
}

/** A pass reads all pods, and each pod that starts asks for one. A wait of 1 ms for each further pod keeps passes at a few percent of the time. */
export function imageCopiesDelayMs({ index }: ClusterView): number {
  return Math.max(0, index.countOfKind("Pod") - podsWithoutDelay);
}

/** Writes the requests of all nodes. */
export function reconcileImageCopies(view: ClusterView, moment: Moment): Plan {
  const plan = new Plan(moment);
  const nodes = Array.from(view.index.ofKind<Node>("Node"), ({ object }) => object).filter(takesImageRequests);
  if (nodes.length === 0) return plan;
  const byNode = Map.groupBy(allRequests(view, nodes, plan), ({ node }) => node.metadata.name);
  for (const node of nodes) {
    const { name, annotations: { [imageRequestsAnnotation]: stored = "[]", ...others } = {} } = node.metadata;
    const requests = merged((byNode.get(name) ?? []).map(({ request }) => request)).slice(0, maxRequests);
    const text = JSON.stringify(requests);
    if (text === stored || plan.isFull) continue;
    const annotations = requests.length === 0 ? others : { ...others, [imageRequestsAnnotation]: text };
    plan.put({ ...node, metadata: { ...node.metadata, annotations } });
  }
  return plan;
}
