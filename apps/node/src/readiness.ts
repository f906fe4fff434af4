/** What "ready" means for `revoada wait`, `init` and `join`. Each check returns what is missing, or undefined. */
import type { NodeStatus } from "@revoada/builtin-services/internal/client";
import { shortId } from "@revoada/fabric/internal";
import { areVotersChanging, type MemberStatusLine } from "@revoada/host/internal/client";
import {
  conditionOf,
  diskPressureTaint,
  memoryPressureTaint,
  networkTaint,
  type Node,
  notReadyTaint,
  providerPrefix,
  unreachableTaint,
} from "@revoada/workload/internal/objects";

/** The taints that the cluster sets and lifts by itself. An operator's cordons and taints are meant to stay. */
const passingTaints = new Set([unreachableTaint, notReadyTaint, diskPressureTaint, memoryPressureTaint]);

function nameOf({ name, id }: MemberStatusLine): string {
  return name ?? shortId(id);
}

/** A broken topology keeps the cluster from forming, and is known only as a task that fails. */
function whatFails({ problems = [] }: NodeStatus): string {
  const problem = problems.find(({ failsHealth }) => failsHealth);
  return problem === undefined ? "" : `, and ${problem.message}`;
}

function silentVoters({ members }: NodeStatus): string {
  const silent = members.filter(({ replica, status }) => replica === "voter" && status !== "alive");
  return silent.length === 0 ? "" : ` (no answer from ${silent.map(nameOf).join(", ")})`;
}

/** The node is a member of a cluster that takes writes, and its faces and runtimes have started. */
export function whyNodeNotReady(status: NodeStatus): string | undefined {
  const { condition, awaits, faces, runtimes } = status;
  // Until it sees itself as a member, its count of the others is not current either.
  if (["joining", "failed", "removed"].includes(status.state)) return `its state in the cluster is ${status.state}`;
  if (condition === "forming") return awaits ?? `the cluster is forming${whatFails(status)}`;
  if (condition === "no-quorum") return `the cluster has no quorum${silentVoters(status)}`;
  if (areVotersChanging(status)) return "the voters are changing";
  if (status.role === "master" && status.duties.some(({ duty, nodes }) => duty === "workloads" && nodes.length === 0))
    return "no master runs the controllers";
  const part = [...faces, ...runtimes].find(({ state }) => state === "starting" || state === "failed");
  return part && `${part.name}: ${part.error ?? "still starting"}`;
}

/** The voters are as declared and alive, and no member is coming or going. */
export function whyFormationNotReady(status: NodeStatus): string | undefined {
  const { condition, reason, switching, consensus, members, chain } = status;
  if (condition !== "healthy") return `${reason ?? `the cluster's condition is ${condition}`}${silentVoters(status)}`;
  if (switching !== undefined) return `the cluster is switching to ${switching.to}`;
  if (consensus.withheld !== undefined) return `this node does not vote: ${consensus.withheld}`;
  const silent = members.find((member) => member.replica === "voter" && member.status !== "alive");
  if (silent !== undefined) return `the voter ${nameOf(silent)} does not answer`;
  const moving = expectedMembers(status).find(({ state }) => state !== "active" && state !== "standby");
  if (moving !== undefined)
    return `node ${nameOf(moving)} is ${moving.state === "failed" ? "returning" : moving.state}`;
  return chain.sealedHeight < chain.height ? "the last change of the formation is not sealed yet" : undefined;
}

/** The members that have to be ready. A dead one may never return, so only a count can ask for it. */
export function expectedMembers({ members }: NodeStatus): readonly MemberStatusLine[] {
  return members.filter(({ status, state }) => (status === "alive" || status === "suspect") && state !== "removed");
}

function whyNotSchedulable(member: MemberStatusLine, node: Node | undefined): string | undefined {
  if (member.status !== "alive") return "does not answer";
  // The controllers create the Node, and the node's agent then adds its capacity.
  if (node?.status?.capacity === undefined) return "has not registered yet";
  const ready = conditionOf(node.status.conditions, "Ready");
  if (ready?.status !== "True") return `is not ready: ${ready?.message ?? "the controllers have not seen it yet"}`;
  const taint = node.spec?.taints?.find(({ key, value }) => passingTaints.has(key) || value === networkTaint.value);
  return taint && `has the taint ${taint.key}`;
}

/** At least `count` members are alive, and the scheduler can use all that are. */
export function whyNodesNotReady(status: NodeStatus, nodes: readonly Node[], count: number): string | undefined {
  const members = expectedMembers(status);
  if (members.length < count) return `${members.length} of ${count} nodes are alive`;
  const byProvider = new Map(nodes.map((node) => [node.spec?.providerID, node]));
  for (const member of members) {
    const reason = whyNotSchedulable(member, byProvider.get(providerPrefix + member.id));
    if (reason !== undefined) return `node ${nameOf(member)} ${reason}`;
  }
  return undefined;
}
