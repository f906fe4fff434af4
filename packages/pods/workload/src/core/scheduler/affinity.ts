import { matchesLabels } from "../../helpers/selectors.ts";
import type { Node } from "../../types/core.ts";
import type { NodeSelectorRequirement, NodeSelectorTerm, Pod, PodAffinityTerm } from "../../types/pod.ts";
import type { Census } from "./census.ts";
import type { NodeState } from "./node-state.ts";
import { type PodQuery, requiredLabels } from "./pod-search.ts";

function exactNumber(text: string): number | bigint {
  return /^-?\d{16,19}$/.test(text) ? BigInt(text) : Number(text);
}

function meets(value: string | undefined, { operator, values = [] }: NodeSelectorRequirement): boolean {
  const [first = ""] = values;
  switch (operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
      return value !== undefined && exactNumber(value) > exactNumber(first);
    case "Lt":
      return value !== undefined && exactNumber(value) < exactNumber(first);
    default:
      return false;
  }
}

/** True if a node meets every requirement of a term. A term without any matches no node. */
export function matchesNode(node: Node, { matchExpressions = [], matchFields = [] }: NodeSelectorTerm): boolean {
  const { labels = {}, name } = node.metadata;
  if (matchExpressions.length + matchFields.length === 0) return false;
  return (
    matchExpressions.every((one) => meets(labels[one.key], one)) &&
    matchFields.every((one) => meets(one.key === "metadata.name" ? name : undefined, one))
  );
}

/** True if a term covers a namespace: one that it lists or selects, or else that of the pod `of`. */
function coversNamespace(term: PodAffinityTerm, of: Pod, name: string, { index }: NodeState): boolean {
  const { namespaces = [], namespaceSelector } = term;
  if (namespaces.includes(name)) return true;
  if (namespaceSelector === undefined) return namespaces.length === 0 && name === (of.metadata.namespace ?? "");
  const labels = index.get({ kind: "Namespace", name })?.object.metadata.labels;
  return matchesLabels(namespaceSelector, { ...labels, "kubernetes.io/metadata.name": name });
}

function hasLabelsOf(term: PodAffinityTerm, of: Pod, pod: Pod): boolean {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const own = of.metadata.labels;
  const labels = pod.metadata.labels;
  return (
    matchesLabels(labelSelector, labels) &&
    matchLabelKeys.every((key) => own?.[key] === undefined || own[key] === labels?.[key]) &&
    mismatchLabelKeys.every((key) => own?.[key] === undefined || own[key] !== labels?.[key])
  );
}

/** True if `pod` matches an affinity term of the pod `of`. */
export function matchesPod(term: PodAffinityTerm, of: Pod, pod: Pod, state: NodeState): boolean {
  return hasLabelsOf(term, of, pod) && coversNamespace(term, of, pod.metadata.namespace ?? "", state);
}

/** Asks for the pods with the labels that a term of the pod `of` selects. */
export function queryOf(term: PodAffinityTerm, of: Pod): PodQuery {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term;
  const ownValues = [...matchLabelKeys, ...mismatchLabelKeys].map((key) => of.metadata.labels?.[key]);
  return {
    key: JSON.stringify([labelSelector, matchLabelKeys, mismatchLabelKeys, ownValues]),
    labels: requiredLabels(labelSelector),
    matches: (pod) => hasLabelsOf(term, of, pod),
  };
}

/** Counts the pods of a node that match a term. */
export function podsOnNode(term: PodAffinityTerm, of: Pod, state: NodeState, census: Census): number {
  let total = 0;
  for (const [namespace, count] of state.search.count(census.once(term, () => queryOf(term, of))))
    if (coversNamespace(term, of, namespace, state)) total += count;
  return total;
}

/** The value that nodes of one domain share, such as a zone. */
export function domainOf({ labels, name }: NodeState, topologyKey: string): string | undefined {
  return topologyKey === "kubernetes.io/hostname" ? (labels[topologyKey] ?? name) : labels[topologyKey];
}

/** Counts the pods that match a term in this node's topology domain. */
export function podsInDomain(term: PodAffinityTerm, of: Pod, state: NodeState, census: Census): number {
  return census.sum(
    term,
    state,
    (other) => domainOf(other, term.topologyKey),
    (other) => podsOnNode(term, of, other, census),
  );
}
