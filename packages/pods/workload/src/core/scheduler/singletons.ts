import { asSingleton, isSingletonPod } from "../../contract/pod-marks.ts";
import type { PodClaim } from "../../contract/session.ts";
import { describeWait } from "../controllers/nodes/claim-release.ts";
import { forbidsOverlap } from "../controllers/nodes/mobility.ts";
import type { Plan } from "../controllers/plan.ts";
import { standingOf, type ClusterView } from "../engine/cluster-view.ts";
import { schedulablePods } from "../engine/lookups.ts";
import { type Indexed, kindKey } from "../engine/object-index.ts";
import { isSingletonByVolume } from "../storage/external-uses.ts";
import { controllerOf } from "../../helpers/objects.ts";
import { isPodActive } from "../../helpers/pods.ts";
import type { ReplicaSet } from "../../types/apps.ts";
import type { Pod } from "../../types/pod.ts";
import { groupOfPod } from "./singleton-group.ts";

/** Makes a pod a singleton before it is bound, if its manifest or a volume forbids an overlap. Agents without sessions cannot run singletons. */
export function withImpliedSingleton(view: ClusterView, pod: Pod): Pod {
  if (pod.spec.nodeName || view.sessions.size === 0) return pod;
  return forbidsOverlap(view, pod) || (!isSingletonPod(pod) && isSingletonByVolume(view, pod)) ? asSingleton(pod) : pod;
}

/** The number of pods that a ReplicaSet wants. Other owners have no limit. */
export function replicaLimit(owner: Indexed | undefined): number {
  if (owner === undefined || owner.ignored !== undefined || kindKey(owner.ref) !== "apps/ReplicaSet") return Infinity;
  return (owner.object as ReplicaSet).spec.replicas ?? 1;
}

/** Counts the wanted singleton pods and the claims of each group. */
export class SingletonGroups {
  readonly #view: ClusterView;
  readonly #wanted = new Map<string, number>();
  readonly #claims = new Map<string, Map<string, PodClaim>>();

  constructor(view: ClusterView) {
    this.#view = view;
    const countByOwner = new Map<string, number>();
    for (const { object } of view.index.find(schedulablePods)) {
      if (!isPodActive(object) || !isSingletonPod(withImpliedSingleton(view, object))) continue;
      const group = groupOfPod(view, object);
      const owner = controllerOf(object)?.uid ?? "";
      const count = (countByOwner.get(owner) ?? 0) + 1;
      countByOwner.set(owner, count);
      // In a rollout, the new pod may exist before the old ReplicaSet has deleted its surplus.
      const isSurplus = count > replicaLimit(view.index.withUid(owner));
      this.#wanted.set(group, (this.#wanted.get(group) ?? 0) + (isSurplus ? 0 : 1));
    }
    for (const [uid, { value }] of view.claims) this.add(uid, value);
  }

  add(podUid: string, claim: PodClaim): void {
    const claims = this.#claims.get(claim.group);
    if (claims === undefined) this.#claims.set(claim.group, new Map([[podUid, claim]]));
    else claims.set(podUid, claim);
  }

  /** Explains which predecessor a pod waits for and until when. Undefined if it may start. */
  obstacle(pod: Pod, plan: Plan): string | undefined {
    if (!this.#view.areSessionsComplete)
      return "waiting for programs to end that the restored backup does not know of: up to two minutes if a node does not answer or is restarting";
    const group = groupOfPod(this.#view, pod);
    const claims = this.#claims.get(group) ?? new Map<string, PodClaim>();
    if (claims.size < (this.#wanted.get(group) ?? 1)) return undefined;
    for (const [uid, { node, name }] of claims) {
      const former = this.#view.index.withUid(uid)?.object as Pod | undefined;
      if (former !== undefined && isPodActive(former)) continue;
      if (standingOf(this.#view, node, plan.moment.wallMs) === "alive")
        return `waiting for the end of the former pod ${name}, which node ${node} is stopping`;
      return `the former pod ${name} may still run: ${describeWait(this.#view, node, uid, plan)}`;
    }
    return `waiting: all claims of ${group} are held by pods that may still run`;
  }
}
