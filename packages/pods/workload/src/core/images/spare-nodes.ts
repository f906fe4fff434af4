/** Chooses the nodes that keep spare copies of a program's images. */
import { type ImageRequest, imageRequestsOf, requestKey, takesImageRequests } from "../../contract/image-requests.ts";
import type { Node } from "../../types/core.ts";
import type { Pod } from "../../types/pod.ts";
import { couldRun } from "../controllers/nodes/mobility.ts";
import type { ClusterView } from "../engine/cluster-view.ts";
import { Census } from "../scheduler/census.ts";
import { refusalsOf, tolerates } from "../scheduler/filters.ts";
import { type NodeState, nodeStates } from "../scheduler/node-state.ts";
import { compareCosts } from "../scheduler/scores.ts";
import { architectureOf, hasImage, listsImage, resultOf } from "./availability.ts";

/** While nodes fail to pull, further ones are asked, up to this many. */
export const maxAsked = 3;

/** The pods of one owner that run the same bytes. */
export interface Program {
  readonly pod: Pod;
  /** The names of their nodes. */
  readonly homes: Set<string>;
  /** The nodes that have copies of their volumes. */
  readonly standbys: Set<string>;
  readonly requestsOn: (node: Node) => readonly ImageRequest[];
}

/** False if a taint, such as that of a cordon, keeps the pod off the node. */
export function toleratesTaints({ spec }: Pod, node: Node): boolean {
  return (node.spec?.taints ?? []).every(
    (one) => one.effect === "PreferNoSchedule" || tolerates(spec.tolerations, one),
  );
}

export class SpareNodes {
  readonly #view: ClusterView;
  readonly #states: readonly NodeState[];
  /** The keys of each candidate's stored requests. */
  readonly #asked: ReadonlyMap<NodeState, ReadonlySet<string>>;
  /** How many programs each candidate has got in this pass. */
  readonly #counts = new Map<NodeState, number>();

  constructor(view: ClusterView, wallMs: number) {
    this.#view = view;
    this.#states = nodeStates(view, wallMs);
    const candidates = this.#states.filter(({ isAlive, node }) => isAlive && takesImageRequests(node));
    this.#asked = new Map(candidates.map((state) => [state, new Set(imageRequestsOf(state.node).map(requestKey))]));
  }

  /** Nodes where the program fits, such that one remains whichever of its own is lost. */
  choose(program: Program): readonly Node[] {
    const { pod, homes } = program;
    const census = new Census(this.#states);
    const chosen: Node[] = [];
    let sound = 0;
    for (const state of this.#candidates(program)) {
      const { node, name } = state;
      if (!couldRun(this.#view, pod, name) || refusalsOf(pod, state, census).length > 0) continue;
      chosen.push(node);
      this.#counts.set(state, (this.#counts.get(state) ?? 0) + 1);
      const isSound = program.requestsOn(node).every((one) => (resultOf(node, one)?.state ?? "present") === "present");
      if (isSound) sound += 1;
      if ((isSound && (!homes.has(name) || sound === 2)) || chosen.length === maxAsked) break;
    }
    return chosen;
  }

  /** The nodes that were asked before come first, so that copies do not wander. Mostly they suffice, and the others are not ranked. */
  *#candidates(program: Program): Generator<NodeState> {
    const { homes } = program;
    const asked: NodeState[] = [];
    const others: NodeState[] = [];
    for (const [state, keys] of this.#asked) {
      if (homes.size === 1 && homes.has(state.name)) continue;
      const isAsked = program.requestsOn(state.node).every((request) => keys.has(requestKey(request)));
      (isAsked ? asked : others).push(state);
    }
    yield* this.#ranked(program, asked, () => 0);
    yield* this.#ranked(program, others, (state) =>
      Math.max(this.#asked.get(state)?.size ?? 0, this.#counts.get(state) ?? 0),
    );
  }

  #ranked(program: Program, states: readonly NodeState[], loadOf: (state: NodeState) => number): readonly NodeState[] {
    const { pod, homes } = program;
    const home = this.#states.find(({ name }) => name === pod.spec.nodeName);
    const hasSecrets = (pod.spec.imagePullSecrets ?? []).length > 0;
    const ranked = states.map((state) => {
      const { node, name, zone } = state;
      const requests = program.requestsOn(node);
      const drawbacks = [
        !requests.every((request) => hasImage(node, request)),
        !homes.has(name),
        !requests.every(({ image }) => listsImage(node, image)),
        // A worker cannot read the pull secrets of other nodes' pods.
        hasSecrets && this.#view.members.get(name)?.record?.limitedTo !== undefined,
        architectureOf(node) !== architectureOf(home?.node),
        zone === home?.zone,
      ];
      return { state, costs: [...drawbacks.map(Number), loadOf(state)] };
    });
    return ranked.toSorted((one, other) => compareCosts(one.costs, other.costs)).map(({ state }) => state);
  }
}
