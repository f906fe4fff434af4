/** Gives apps back to the nodes that a run has emptied. Most moves are short outages, so it makes as few as it can. */
import { isFabricError } from "@revoada/fabric";
import type { Node } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import type { ClusterObjects } from "./cluster-objects.ts";
import { appsOn, type Group, type LocalApp } from "./groups.ts";
import { faultOf, ownerKey, type Whole } from "./layout.ts";
import { cordon, unmark } from "./marks.ts";
import { replaceFirst, stopFirst } from "./move-group.ts";
import { awaitStarts, isOnUntriedNode } from "./starts.ts";
import type { Step } from "./step.ts";
import { lackedImage, overlappingPod, refusingBudget, targetsOf, taskOf, whyTied } from "./targets.ts";

interface Move {
  readonly app: LocalApp;
  readonly target: Node;
  /** The first difference decides, and lower is better. */
  readonly costs: readonly number[];
}

function podsOf({ groups }: LocalApp): readonly Pod[] {
  return groups.flatMap(({ pods }) => pods);
}

/** Nothing is waited for: the app runs where it is. */
function canMoveNow({ state, clock }: Step, group: Group, target: Node): boolean {
  if (whyTied(state, group) ?? taskOf(state, group)) return false;
  if (!group.pods.every(isPodReady) || group.volumes.some(faultOf) || !targetsOf(state, group).includes(target))
    return false;
  const image = lackedImage(state, group, target);
  if (overlappingPod(state, group) !== undefined) return image?.source !== "none";
  return image === undefined && refusingBudget(state, group.pods, clock.wallMs()) === undefined;
}

/** How many more replicas of the app its node has than the target. */
function replicaSurplus(state: ClusterObjects, app: LocalApp, target: string): number {
  const owners = new Set(podsOf(app).map(ownerKey));
  const replicas = state.activePods().filter((pod) => owners.has(ownerKey(pod)));
  const countOn = (node: string): number => replicas.filter(({ spec }) => spec.nodeName === node).length;
  return (countOn(app.node) - countOn(target)) / owners.size;
}

/** The moves that make the nodes more even. A node gets no more apps than it had, unless `fillsAny`. */
function usefulMoves({ state }: Step, before: Whole, fillsAny: boolean): readonly Move[] {
  const nodes = state.liveNodes().filter(({ spec }) => spec?.unschedulable !== true);
  const apps = new Map(state.liveNodes().map(({ metadata: { name } }) => [name, appsOn(state, name)]));
  const countOn = (node: string): number => apps.get(node)?.length ?? 0;
  return [...apps.values()].flat().flatMap((app) =>
    nodes.flatMap((target): readonly Move[] => {
      const { name } = target.metadata;
      const pods = podsOf(app);
      const gap = countOn(app.node) - countOn(name);
      const surplus = replicaSurplus(state, app, name);
      const isHome = pods.every((pod) => before.homes[ownerKey(pod)]?.includes(name));
      const hasWish = pods.some(
        ({ spec }) => spec.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.length,
      );
      const isShort = fillsAny || countOn(name) < (before.nodes[name]?.apps ?? 0);
      const partsReplicas = surplus >= 2 && (isHome || fillsAny);
      if (!(partsReplicas || (gap >= 2 && isShort && surplus > 0)) || (hasWish && !isHome && !fillsAny)) return [];
      const hasOutage = app.groups.some((group) => overlappingPod(state, group) === undefined);
      return [{ app, target, costs: [...[!partsReplicas, hasOutage, !isHome].map(Number), -gap] }];
    }),
  );
}

function compareMoves({ costs }: Move, other: Move): number {
  return costs.map((cost, place) => cost - (other.costs[place] ?? 0)).find((difference) => difference !== 0) ?? 0;
}

async function carryOut(step: Step, { app, target: { metadata } }: Move): Promise<void> {
  const { state } = step;
  step.report(`moving ${app.name} to ${metadata.name}`);
  // Only a cordon keeps the scheduler from choosing the same node again.
  if (app.groups.some((group) => group.volumes.length === 0 && overlappingPod(state, group) === undefined))
    await cordon(step, app.node, { isRebooting: false });
  const results = await Promise.allSettled(
    app.groups.map((group) => {
      const pod = overlappingPod(state, group);
      return pod === undefined ? stopFirst(step, group, metadata.name) : replaceFirst(step, pod, metadata.name);
    }),
  );
  step.signal.throwIfAborted();
  await unmark(step);
  for (const result of results.filter((one) => one.status === "rejected")) {
    const error: unknown = result.reason;
    // The next app might not start there either, and its old pod may not stay.
    if (!isFabricError(error) || error.code === "REBOOT_MOVE_FAILED") throw error;
    step.report(`${app.name} stays on ${app.node}: ${error.message}`);
  }
}

export async function spread(step: Step, before: Whole): Promise<void> {
  const { state } = step;
  const names = state.liveNodes().map(({ metadata }) => metadata.name);
  await unmark(step);
  const unmoved = new Set(state.activePods().map(({ metadata }) => metadata.uid));
  const isMoved = ({ metadata }: Pod): boolean => !unmoved.has(metadata.uid);
  const fillsAny = names.filter((name) => appsOn(state, name).length > 0).length === 1;
  // The scheduler may not choose the target, so the number of moves is bounded, and no pod is tried twice.
  for (let left = names.flatMap((name) => appsOn(state, name)).length; left > 0; left -= 1) {
    await awaitStarts(step, before, (pod) => isMoved(pod) && isOnUntriedNode(step, pod));
    const move = usefulMoves(step, before, fillsAny)
      .filter(({ app }) => !podsOf(app).some(isMoved))
      .toSorted(compareMoves)
      .find(({ app, target }) => app.groups.every((group) => canMoveNow(step, group, target)));
    if (move === undefined) break;
    await carryOut(step, move);
    for (const { metadata } of podsOf(move.app)) unmoved.delete(metadata.uid);
  }
  await awaitStarts(step, before, isMoved);
}
