import { memoryPressureTaint } from "../../contract/node-problems.ts";
import { runtimeOfPod } from "../../contract/pod-marks.ts";
import { qosClassOf } from "../../helpers/qos-class.ts";
import { matchesLabels } from "../../helpers/selectors.ts";
import type { Node, Taint } from "../../types/core.ts";
import type { Pod, PodSpec, Toleration, TopologySpreadConstraint } from "../../types/pod.ts";
import { architectureRefusal, foreignImage } from "../images/platforms.ts";
import { domainOf, matchesNode, matchesPod, podsInDomain, podsOnNode, queryOf } from "./affinity.ts";
import { demandOf, doPortsClash, exceeds } from "./demand.ts";
import type { Census } from "./census.ts";
import type { NodeState } from "./node-state.ts";
import { antiAffinityOf, labelKeys } from "./pod-search.ts";
import { concernsOtherRuntime, hasRuntimeFor, lacksDockerOptions } from "./runtimes.ts";

/** Returns kube-scheduler's reasons why a pod does not fit on a node, or undefined if it fits. */
type Filter = (pod: Pod, state: NodeState, census: Census) => string | readonly string[] | undefined;

/** True if a toleration lets a pod onto a node with this taint. */
export function tolerates(tolerations: readonly Toleration[] | undefined, taint: Taint): boolean {
  return (tolerations ?? []).some(({ key = "", operator = "Equal", value = "", effect = "" }) => {
    if (effect !== "" && effect !== taint.effect) return false;
    if (key !== "" && key !== taint.key) return false;
    return operator === "Exists" || (key !== "" && value === (taint.value ?? ""));
  });
}

function isDead(_pod: Pod, { isAlive }: NodeState): string | undefined {
  return isAlive ? undefined : "node(s) were not ready";
}

function hasTaint(pod: Pod, { node }: NodeState): string | undefined {
  const { taints = [], unschedulable = false } = node.spec ?? {};
  const own: readonly Taint[] = unschedulable
    ? [{ key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" }]
    : [];
  const taint = [...own, ...taints].find(
    (one) =>
      one.effect !== "PreferNoSchedule" &&
      !tolerates(pod.spec.tolerations, one) &&
      !concernsOtherRuntime(one, pod, node) &&
      (one.key !== memoryPressureTaint || qosClassOf(pod) === "BestEffort"),
  );
  if (taint === undefined) return undefined;
  if (taint.key === "node.kubernetes.io/unschedulable") return "node(s) were unschedulable";
  return `node(s) had untolerated taint {${taint.key}: ${taint.value ?? ""}}`;
}

/** True if a pod's selector and required affinity allow a node. */
export function isNodeSelected({ nodeSelector = {}, affinity }: PodSpec, node: Node): boolean {
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return (
    matchesLabels({ matchLabels: nodeSelector }, node.metadata.labels) &&
    (terms === undefined || terms.some((term) => matchesNode(node, term)))
  );
}

function isNotSelected(pod: Pod, { node }: NodeState): string | undefined {
  return isNodeSelected(pod.spec, node) ? undefined : "node(s) didn't match Pod's node affinity/selector";
}

function isPortTaken(pod: Pod, { hostPorts }: NodeState): string | undefined {
  const isTaken = demandOf(pod).hostPorts.some((port) => [...hostPorts].some((other) => doPortsClash(port, other)));
  return isTaken ? "node(s) didn't have free ports for the requested pod ports" : undefined;
}

function isTooSmall(pod: Pod, { allocatable, used }: NodeState): readonly string[] | undefined {
  const short = [...demandOf(pod).resources].filter(
    // A node without a pod capacity has no limit.
    ([name, amount]) =>
      amount > 0 &&
      !(name === "pods" && !allocatable.has(name)) &&
      exceeds((used.get(name) ?? 0) + amount, allocatable.get(name) ?? 0),
  );
  return short.length === 0
    ? undefined
    : short.map(([name]) => (name === "pods" ? "Too many pods" : `Insufficient ${name}`));
}

function lacksRuntime(pod: Pod, { node, index }: NodeState): string | undefined {
  if (hasRuntimeFor(pod, node, index)) return undefined;
  const hasNone = (node.status?.runtimeHandlers ?? []).length === 0;
  if (!hasNone && lacksDockerOptions(pod, node)) return "node(s) didn't have containerd and Revoada 0.5 or newer";
  return hasNone ? "node(s) had no runtime switched on" : `node(s) didn't have the runtime "${runtimeOfPod(pod)}"`;
}

function lacksArchitecture(pod: Pod, { node, index }: NodeState): string | undefined {
  const image = foreignImage(pod, node, index);
  return image === undefined ? undefined : architectureRefusal(image);
}

/** By topology key, the domains from which the anti-affinity of other pods bars this one. */
function barredDomains(pod: Pod, all: readonly NodeState[]): ReadonlyMap<string, ReadonlySet<string | undefined>> {
  const barred = new Map<string, Set<string>>();
  const labels = labelKeys(pod.metadata.labels);
  for (const state of all) {
    for (const { pod: neighbour, term } of state.search.exclusions(labels)) {
      const domain = domainOf(state, term.topologyKey);
      if (domain === undefined || !matchesPod(term, neighbour, pod, state)) continue;
      barred.getOrInsert(term.topologyKey, new Set()).add(domain);
    }
  }
  return barred;
}

function breaksAntiAffinity(pod: Pod, state: NodeState, census: Census): string | undefined {
  if (antiAffinityOf(pod).some((term) => podsInDomain(term, pod, state, census) > 0))
    return "node(s) didn't match pod anti-affinity rules";
  const barred = census.once("barred domains", () => barredDomains(pod, census.states));
  const isUnwanted = barred.entries().some(([topologyKey, domains]) => domains.has(domainOf(state, topologyKey)));
  return isUnwanted ? "node(s) didn't satisfy existing pods anti-affinity rules" : undefined;
}

function lacksAffinity(pod: Pod, state: NodeState, census: Census): string | undefined {
  const terms = pod.spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const isMet = terms.every((term, at) => {
    if (domainOf(state, term.topologyKey) === undefined) return false;
    if (podsInDomain(term, pod, state, census) > 0) return true;
    // The first pod of a self-affine group may go anywhere.
    const hasMatch = (other: NodeState): boolean => podsOnNode(term, pod, other, census) > 0;
    return census.once(`first of term ${at}`, () => matchesPod(term, pod, pod, state) && !census.states.some(hasMatch));
  });
  return isMet ? undefined : "node(s) didn't match pod affinity rules";
}

/** The skew in each domain if the pod were placed there. Dead nodes form no domain: otherwise a lost zone would block its own replacements. */
function skews(constraint: TopologySpreadConstraint, pod: Pod, all: readonly NodeState[]): (domain: string) => number {
  const { topologyKey, minDomains = 1 } = constraint;
  const { namespace = "" } = pod.metadata;
  const selected = queryOf(constraint, pod);
  const isCounted = (other: Pod): boolean => other.metadata.deletionTimestamp === undefined && selected.matches(other);
  const query = { ...selected, key: `not terminating ${selected.key}`, matches: isCounted };
  const isEligible = (node: NodeState): boolean =>
    node.isAlive &&
    (constraint.nodeAffinityPolicy === "Ignore" || isNodeSelected(pod.spec, node.node)) &&
    lacksArchitecture(pod, node) === undefined &&
    (constraint.nodeTaintsPolicy !== "Honor" || hasTaint(pod, node) === undefined);
  const counts = new Map<string, number>();
  for (const node of all.filter(isEligible)) {
    const domain = domainOf(node, topologyKey);
    if (domain !== undefined)
      counts.set(domain, (counts.get(domain) ?? 0) + (node.search.count(query).get(namespace) ?? 0));
  }
  const least = counts.size < minDomains ? 0 : Math.min(...counts.values());
  const own = isCounted(pod) ? 1 : 0;
  return (domain) => (counts.get(domain) ?? 0) + own - least;
}

/** The skew if the pod were placed on this node. */
export function skewOf(constraint: TopologySpreadConstraint, pod: Pod, state: NodeState, census: Census): number {
  const skewIn = census.once(constraint, () => skews(constraint, pod, census.states));
  return skewIn(domainOf(state, constraint.topologyKey) ?? "");
}

function breaksSpread(pod: Pod, state: NodeState, census: Census): string | undefined {
  const hard = (pod.spec.topologySpreadConstraints ?? []).filter((one) => one.whenUnsatisfiable !== "ScheduleAnyway");
  if (hard.some(({ topologyKey }) => domainOf(state, topologyKey) === undefined))
    return "node(s) didn't match pod topology spread constraints (missing required label)";
  return hard.some((one) => skewOf(one, pod, state, census) > one.maxSkew)
    ? "node(s) didn't match pod topology spread constraints"
    : undefined;
}

const filters: readonly Filter[] = [
  isDead,
  hasTaint,
  isNotSelected,
  lacksRuntime,
  lacksArchitecture,
  isPortTaken,
  isTooSmall,
  breaksSpread,
  breaksAntiAffinity,
  lacksAffinity,
];

/** The reasons of the first filter that rejects the node. Empty if the pod fits. */
export function refusalsOf(pod: Pod, state: NodeState, census: Census): readonly string[] {
  for (const filter of filters) {
    const refusal = filter(pod, state, census);
    if (refusal !== undefined) return typeof refusal === "string" ? [refusal] : refusal;
  }
  return [];
}
