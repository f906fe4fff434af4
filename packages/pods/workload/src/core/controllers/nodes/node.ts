import { sessionEndedReason } from "../../../contract/lost-session.ts";
import { networkCondition, networkReasons, networkTaint } from "../../../contract/network-fault.ts";
import {
  diskPressureTaint,
  memoryPressureTaint,
  notReadyTaint,
  unreachableTaint,
} from "../../../contract/node-problems.ts";
import {
  extendedAllocatableOf,
  providerPrefix,
  runtimeProblemOf,
  withExtendedResources,
} from "../../../contract/registered-node.ts";
import type { ClusterMember, NodeStanding } from "../../engine/cluster-view.ts";
import { isSame } from "../../../helpers/canonical.ts";
import { conditionOf, withCondition } from "../../../helpers/conditions.ts";
import { deadlineStart, timeOf, timestamp } from "../../../helpers/time.ts";
import type { Node, NodeSpec, Taint } from "../../../types/core.ts";
import type { Condition } from "../../../types/meta.ts";
import { Plan, type Moment } from "../plan.ts";

const component = "node-controller";
const rolePrefix = "node-role.kubernetes.io/";
/** Shown in place of the role, since what selects `control-plane` could not run there. */
const voteOnlyRole = "vote-only";
const ownRoleLabels = new Set(["master", "worker", "observer", "arbiter", "bootstrap", voteOnlyRole].map(roleLabel));
/** Records that the formation cordoned the node, so that lifting that cordon makes it schedulable again. */
const cordonAnnotation = "revoada.dev/cordoned";
const unschedulableTaint = "node.kubernetes.io/unschedulable";
/** Tells CSI tooling that controllers attach this node's volumes. */
const attachAnnotation = "volumes.kubernetes.io/controller-managed-attach-detach";
const silence = { status: "Unknown", reason: "NodeStatusUnknown", message: "the node does not answer" } as const;
const lostSession = {
  status: "Unknown",
  reason: sessionEndedReason,
  message: "the daemon runs, but does not renew its session; it may be cut from the leader",
} as const;

/** kubectl shows the part after the prefix as the node's role. */
function roleLabel(role: string): string {
  return rolePrefix + (role === "master" ? "control-plane" : role);
}

function labelsOf(node: Node | undefined, member: ClusterMember): Readonly<Record<string, string>> {
  const own = Object.entries(node?.metadata.labels ?? {}).filter(
    ([key, value]) => !(ownRoleLabels.has(key) && value === ""),
  );
  const architecture = node?.status?.nodeInfo?.["architecture"];
  const isVoteOnly = member.isVoteOnly ?? node?.metadata.labels?.[roleLabel(voteOnlyRole)] !== undefined;
  const role = isVoteOnly ? voteOnlyRole : member.record?.role;
  return {
    ...Object.fromEntries(own),
    "kubernetes.io/hostname": member.name,
    "kubernetes.io/os": "linux",
    // Deprecated, but the kubelet still sets them, and old charts select by them.
    "beta.kubernetes.io/os": "linux",
    ...(architecture && { "kubernetes.io/arch": architecture, "beta.kubernetes.io/arch": architecture }),
    "topology.kubernetes.io/zone": member.zone,
    ...(member.rack === undefined ? {} : { "revoada.dev/rack": member.rack }),
    ...(role === undefined ? {} : { [roleLabel(role)]: "" }),
  };
}

/** Adds or removes the `NoSchedule` taint of each key in `own`, and keeps all others. */
function taintsOf(node: Node | undefined, own: ReadonlyMap<string, boolean>, now: string): readonly Taint[] {
  // `tolerationSeconds` count from `timeAdded`.
  const before = (node?.spec?.taints ?? []).map((taint) =>
    taint.effect === "NoExecute" || taint.timeAdded !== undefined
      ? { ...taint, timeAdded: deadlineStart(taint.timeAdded, timeOf(now) ?? 0) }
      : taint,
  );
  const kept = before.filter(({ key }) => own.get(key) ?? true);
  const added = [...own.keys()].filter((key) => own.get(key) === true && !kept.some((taint) => taint.key === key));
  return [...kept, ...added.map((key) => ({ key, effect: "NoSchedule" as const, timeAdded: now }))];
}

function withValue(taint: Taint, value: string | undefined, now: string): Taint {
  if (taint.value === value) return taint;
  return { key: taint.key, effect: taint.effect, timeAdded: now, ...(value === undefined ? {} : { value }) };
}

function hasForeignNetworkTaint(node: Node | undefined): boolean {
  return (
    node?.spec?.taints?.some(({ key, value }) => key === networkTaint.key && value !== networkTaint.value) === true
  );
}

function specOf(node: Node | undefined, member: ClusterMember, standing: NodeStanding, now: string): NodeSpec {
  const isCordoned = (member.record?.flags ?? []).length > 0;
  const wasCordoned = node?.metadata.annotations?.[cordonAnnotation] !== undefined;
  const isUnschedulable = isCordoned || (node?.spec?.unschedulable === true && !wasCordoned);
  const own = new Map([
    [unschedulableTaint, isUnschedulable],
    [unreachableTaint, standing === "lost"],
    [notReadyTaint, member.notReady !== undefined],
    [diskPressureTaint, member.diskPressure !== undefined],
    [memoryPressureTaint, member.memoryPressure !== undefined],
  ]);
  const values = new Map([[notReadyTaint, member.notReadyRuntime]]);
  if (!hasForeignNetworkTaint(node)) {
    own.set(networkTaint.key, member.networkFault !== undefined);
    values.set(networkTaint.key, networkTaint.value);
  }
  const taints = taintsOf(node, own, now).map((taint) =>
    values.has(taint.key) ? withValue(taint, values.get(taint.key), now) : taint,
  );
  const { unschedulable: _, taints: __, ...rest } = node?.spec ?? {};
  return {
    providerID: `${providerPrefix}${member.id}`,
    ...rest,
    ...(isUnschedulable ? { unschedulable: true } : {}),
    ...(taints.length === 0 ? {} : { taints }),
  };
}

function readyCondition(
  node: Node | undefined,
  { isAlive, hasLostSession, notReady }: ClusterMember,
  standing: NodeStanding,
): Condition {
  if (hasLostSession === true) return { type: "Ready", ...lostSession };
  const problem = isAlive ? runtimeProblemOf(node) : undefined;
  if (problem !== undefined) return { type: "Ready", status: "False", reason: "RuntimeUnavailable", message: problem };
  if (notReady !== undefined) return { type: "Ready", status: "False", reason: "CannotStartPods", message: notReady };
  if (standing === "alive") return { type: "Ready", status: "True", reason: "NodeAlive", message: "the node answers" };
  if (standing === "restarting")
    return {
      type: "Ready",
      status: "Unknown",
      reason: "NodeRestarting",
      message: "the daemon does not answer; its pods stay while it may return",
    };
  return { type: "Ready", ...silence };
}

/** The kubelet's events for the start and the end of a pressure. */
const pressureEvents: Readonly<Record<string, readonly [start: string, end: string]>> = {
  MemoryPressure: ["NodeHasInsufficientMemory", "NodeHasSufficientMemory"],
  DiskPressure: ["NodeHasDiskPressure", "NodeHasNoDiskPressure"],
  NetworkUnavailable: ["NodeNetworkUnavailable", "NodeNetworkAvailable"],
};

function pressureCondition(resource: string, message: string | undefined, standing: NodeStanding): Condition {
  const type = `${resource}Pressure`;
  if (message !== undefined) return { type, status: "True", reason: `${resource}Low`, message };
  if (standing === "lost") return { type, ...silence };
  return { type, status: "False", reason: `${resource}Sufficient`, message: "the node reports no pressure" };
}

/** Exists from the first fault on. Until then the condition belongs to a network plugin, if to anyone. */
function networkConditions(node: Node | undefined, member: ClusterMember, plan: Plan): readonly Condition[] {
  const type = networkCondition;
  const { networkFault, networkWaitMs = Infinity } = member;
  const before = conditionOf(node?.status?.conditions, type);
  const hasFailed = Object.values(networkReasons).includes(before?.reason ?? "");
  if (networkFault === undefined)
    return hasFailed ? [{ type, status: "False", reason: "NoFaultFound", message: "no probe blames the node" }] : [];
  const sinceMs = (hasFailed ? timeOf(before?.lastTransitionTime) : undefined) ?? plan.moment.wallMs;
  const hasLasted = plan.hasWaited(sinceMs + networkWaitMs, networkWaitMs);
  const reason = hasLasted ? networkReasons.lasting : networkReasons.recent;
  return [{ type, status: "True", reason, message: `${networkFault}: see revoada network check` }];
}

function conditionsOf(
  node: Node | undefined,
  member: ClusterMember,
  standing: NodeStanding,
  plan: Plan,
): readonly Condition[] {
  const now = timestamp(plan.moment.wallMs);
  const own = [
    pressureCondition("Memory", member.memoryPressure, standing),
    pressureCondition("Disk", member.diskPressure, standing),
    // A kubelet, too, has no threshold for process ids unless it is given one.
    pressureCondition("PID", undefined, standing),
    ...networkConditions(node, member, plan),
    readyCondition(node, member, standing),
  ];
  let conditions = node?.status?.conditions ?? [];
  // Gossip is the heartbeat. Recording each one would make an idle cluster write.
  for (const one of own) conditions = withCondition(conditions, { ...one, lastHeartbeatTime: now }, now);
  // Scripts read `conditions[-1]` for `Ready`.
  return conditions.toSorted((one, other) => Number(one.type === "Ready") - Number(other.type === "Ready"));
}

function recordTransitions(before: Node | undefined, next: Node, plan: Plan): void {
  const tell = (type: "Normal" | "Warning", reason: string): void => {
    const message = `Node ${next.metadata.name} status is now: ${reason}`;
    plan.event({ about: next, type, reason, message, component });
  };
  const statusOf = (node: Node | undefined, type: string): string | undefined =>
    conditionOf(node?.status?.conditions, type)?.status;
  for (const [type, [start, end]] of Object.entries(pressureEvents)) {
    const isPressed = statusOf(next, type) === "True";
    if (isPressed !== (statusOf(before, type) === "True")) tell("Normal", isPressed ? start : end);
  }
  const ready = statusOf(next, "Ready");
  if (ready === statusOf(before, "Ready")) return;
  if (ready === "True") tell("Normal", "NodeReady");
  else tell("Warning", "NodeNotReady");
}

/** Creates or updates a member's Node object from the formation and the failure detector. */
export function reconcileNode(
  node: Node | undefined,
  member: ClusterMember,
  standing: NodeStanding,
  moment: Moment,
): Plan {
  const plan = new Plan(moment);
  const now = timestamp(moment.wallMs);
  const { [cordonAnnotation]: _, ...annotations } = node?.metadata.annotations ?? {};
  const isCordoned = (member.record?.flags ?? []).length > 0;
  const { allocatable } = node?.status ?? {};
  const next: Node = {
    apiVersion: "v1",
    kind: "Node",
    ...node,
    metadata: {
      uid: moment.uid(),
      creationTimestamp: now,
      ...node?.metadata,
      name: member.name,
      labels: labelsOf(node, member),
      annotations: {
        ...annotations,
        [attachAnnotation]: "true",
        ...(isCordoned ? { [cordonAnnotation]: "true" } : {}),
      },
    },
    spec: specOf(node, member, standing, now),
    status: {
      addresses: [{ type: "Hostname", address: member.name }],
      ...node?.status,
      ...(allocatable && { allocatable: withExtendedResources(allocatable, extendedAllocatableOf(node)) }),
      conditions: conditionsOf(node, member, standing, plan),
    },
  };
  if (node !== undefined && isSame(node, next)) return plan;
  plan.put(next);
  recordTransitions(node, next, plan);
  return plan;
}
