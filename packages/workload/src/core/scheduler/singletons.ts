import type { ResourceRef } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric";
import { isSingletonPod, singletonGroupAnnotation } from "../../contract/pod-marks.ts";
import type { PodClaim } from "../../contract/session.ts";
import { untilSessionEnds } from "../controllers/nodes/lost-pods.ts";
import type { Plan } from "../controllers/plan.ts";
import { standingOf, type ClusterView } from "../engine/cluster-view.ts";
import { controllerOf, refOf, refTo } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { Pod } from "../../types/pod.ts";

/** What made a pod in the end: the Deployment of its ReplicaSet, for example. Names are kept where the object itself has gone. */
function rootOf(view: ClusterView, object: KubernetesObject): ResourceRef {
  const controller = controllerOf(object);
  if (controller === undefined) return refOf(object);
  const owner = view.index.withUid(controller.uid)?.object;
  return owner === undefined ? refTo(controller, controller.name, object.metadata.namespace) : rootOf(view, owner);
}

/**
 * Pods of which only so many may run as are wanted. A pod of a StatefulSet, one that nobody controls and one that belongs to a node stand for themselves, by
 * name; all others count with those of the same Deployment or Job.
 */
export function groupOfPod(view: ClusterView, pod: Pod): string {
  const group = pod.metadata.annotations?.[singletonGroupAnnotation];
  if (group !== undefined) return `group ${pod.metadata.namespace}/${group}`;
  const kind = controllerOf(pod)?.kind;
  const isNamed = kind === undefined || kind === "StatefulSet" || kind === "DaemonSet";
  return formatResourceRef(isNamed ? refOf(pod) : rootOf(view, pod));
}

/** Counts the pods that must not run twice: by group, how many are wanted and which claims there are. */
export class SingletonGroups {
  readonly #view: ClusterView;
  readonly #wanted = new Map<string, number>();
  readonly #claims = new Map<string, Map<string, PodClaim>>();

  constructor(view: ClusterView) {
    this.#view = view;
    for (const { object } of view.index.ofKind<Pod>("Pod")) {
      if (!isSingletonPod(object) || !isPodActive(object)) continue;
      const group = groupOfPod(view, object);
      this.#wanted.set(group, (this.#wanted.get(group) ?? 0) + 1);
    }
    for (const [uid, { value }] of view.claims) this.add(uid, value);
  }

  add(podUid: string, claim: PodClaim): void {
    const claims = this.#claims.get(claim.group);
    if (claims === undefined) this.#claims.set(claim.group, new Map([[podUid, claim]]));
    else claims.set(podUid, claim);
  }

  /** Why a pod has to wait for another to end, and until when; undefined where it may start. */
  obstacle(pod: Pod, plan: Plan): string | undefined {
    if (!this.#view.areSessionsComplete)
      return "waiting for programs to end that the restored backup does not know of: up to two minutes while a node does not answer";
    const group = groupOfPod(this.#view, pod);
    const claims = this.#claims.get(group) ?? new Map<string, PodClaim>();
    if (claims.size < (this.#wanted.get(group) ?? 1)) return undefined;
    for (const [uid, { node, name }] of claims) {
      const former = this.#view.index.withUid(uid)?.object as Pod | undefined;
      if (former !== undefined && isPodActive(former)) continue;
      if (standingOf(this.#view, node, plan.moment.wallMs) === "alive")
        return `waiting for the end of the former pod ${name}, which node ${node} is stopping`;
      const until = untilSessionEnds(this.#view, node, plan);
      return `waiting for the end of the former pod ${name}: node ${node} does not answer and may still run it, until ${until}`;
    }
    return `waiting: as many pods of ${group} as are wanted may be running`;
  }
}
