/** Empties a node as far as that keeps its apps up, and opens it again. */
import { isFabricError } from "@revoada/fabric";
import { claimKind, readClaim } from "@revoada/pod-host/internal";
import { sleepOrThrow } from "@revoada/utils";
import { addressPoolRef, conditionOf, type Node } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { appsOn, type Group, isPerNode } from "./groups.ts";
import type { Whole } from "./layout.ts";
import { cordon, unmark } from "./marks.ts";
import { awaitBudgets, patienceMs, replaceFirst, stopFirst } from "./move-group.ts";
import { awaitStarts, isOnUntriedNode } from "./starts.ts";
import type { Step } from "./step.ts";
import { lackedImage, overlappingPod, targetsOf, taskOf, whyTied } from "./targets.ts";

/** For a Job that has the volume of an app. */
const taskWaitMs = 2 * 60_000;
/** An address that is still there by then has no node as good. The shutdown begins with its handover. */
const addressWaitMs = 5_000;
const addressPollMs = 200;
const readyReportMs = 5_000;

/** The target with the fewest apps among those that have the images, or why the group stays. */
async function chooseTarget({ state, report }: Step, group: Group): Promise<Node | string> {
  const loadOf = ({ metadata }: Node): number => appsOn(state, metadata.name).length;
  const names = targetsOf(state, group)
    .toSorted((one, other) => loadOf(one) - loadOf(other))
    .map(({ metadata }) => metadata.name);
  const lacks = () =>
    names.flatMap((name) => state.node(name) ?? []).map((node) => ({ node, image: lackedImage(state, group, node) }));
  const isDecided = (): boolean =>
    lacks().some(({ image }) => image === undefined) || lacks().every(({ image }) => image?.source === "none");
  if (!isDecided()) report(`waiting for another node to get the image ${lacks()[0]?.image?.image}`);
  await state.until(isDecided, patienceMs);
  const best = lacks().find(({ image }) => image === undefined) ?? lacks()[0];
  if (best === undefined) return "no other node can run it now";
  return best.image === undefined ? best.node : `no other node has the image ${best.image.image}`;
}

/** Resolves with why the group stays, if it does. */
async function moveAway(step: Step, group: Group, before: Whole): Promise<string | undefined> {
  const task = taskOf(step.state, group);
  const tie = whyTied(step.state, group) ?? (task && `it shares a volume with pod ${task.metadata.name}`);
  if (tie !== undefined) return tie;
  const target = await chooseTarget(step, group);
  if (typeof target === "string") return target;
  const pod = overlappingPod(step.state, group);
  if (pod !== undefined && (await replaceFirst(step, pod))) return undefined;
  try {
    await stopFirst(step, group, target.metadata.name);
    return undefined;
  } catch (error) {
    const wasBroken = group.volumes.some(({ id }) => !before.volumes.includes(id));
    if (wasBroken && isFabricError(error) && error.code.startsWith("VOLUME_")) return error.message;
    throw error;
  }
}

async function moveApp(step: Step, node: string, key: string, before: Whole): Promise<void> {
  const { state, report } = step;
  const find = () => appsOn(state, node).find((app) => app.key === key);
  const tasks = (find()?.groups ?? []).flatMap((group) => (whyTied(state, group) ? [] : (taskOf(state, group) ?? [])));
  for (const task of tasks) {
    report(`waiting for the end of pod ${task.metadata.name}, which has a volume of ${find()?.name}`);
    await state.until(() => !state.activePods().some(({ metadata }) => metadata.uid === task.metadata.uid), taskWaitMs);
  }
  const app = find();
  if (app === undefined) return;
  if (app.groups.some((group) => whyTied(state, group) === undefined)) report(`moving ${app.name}`);
  // At once, so that the app has one outage.
  const reasons = await Promise.all(app.groups.map((group) => moveAway(step, group, before)));
  const reason = reasons.find(Boolean);
  if (reason !== undefined) report(`${app.name} stays, and stops with the machine: ${reason}`);
}

/** The nodes move the addresses when they see the mark. */
async function awaitAddresses(step: Step, node: string): Promise<void> {
  const { objects, clock, signal } = step;
  for (const endMs = clock.monotonicMs() + addressWaitMs; clock.monotonicMs() < endMs;) {
    const { items } = await objects.list({ group: addressPoolRef.group, kind: claimKind }, { signal });
    if (items.every(({ value }) => readClaim(value["spec"])?.holder !== node)) return;
    await sleepOrThrow(addressPollMs, step);
  }
}

export async function vacate(step: Step, node: string, before: Whole): Promise<void> {
  const { state } = step;
  const isElsewhere = ({ spec }: Pod): boolean => spec.nodeName !== node;
  await cordon(step, node, { isRebooting: true });
  // One after the other: pods that start together are each slower, and the outage of one is as long as its start.
  for (const { key } of appsOn(state, node)) {
    await awaitStarts(step, before, (pod) => isElsewhere(pod) && isOnUntriedNode(step, pod));
    await moveApp(step, node, key, before);
  }
  // An app that does not start on its new node stops the run while its former node is still there.
  await awaitStarts(step, before, isElsewhere);
  await awaitBudgets(
    step,
    state.activePods().filter((pod) => pod.spec.nodeName === node && !isPerNode(state, pod)),
  );
  await awaitAddresses(step, node);
}

/** The mark keeps pods with a `hostPath` waiting for the node, so it stays until the controllers know that the node is back. */
export async function admit(step: Step, node: string, before: Whole): Promise<void> {
  const ready = () => conditionOf(step.state.node(node)?.status?.conditions, "Ready");
  const isBack = (): boolean => before.nodes[node]?.isReady !== true || ready()?.status === "True";
  while (!(await step.state.until(isBack, readyReportMs)))
    step.report(`waiting for node ${node} to be ready: ${ready()?.message ?? "it has no Node"}`);
  await unmark(step);
}
