import type { ClusterNode, ClusterNodes, MemberStatus, NodeRecord } from "@revoada/fabric";
import { nodeProblemKeys } from "@revoada/workload/objects";
import type { Condition, Machine } from "../protocol.ts";
import type { Cache } from "./faces/face-reader.ts";
import { labelsOf } from "./fields.ts";

function conditionOf(node: ClusterNode, record: NodeRecord | undefined, status: MemberStatus | undefined): Condition {
  if (node.silence === "restarting") return { state: "restarting", tone: "warning", why: "its programs keep running" };
  if (!node.isAlive) return { state: status === "left" ? "stopped" : "lost", tone: "bad" };
  if (status === "suspect") return { state: status, tone: "warning", why: "its heartbeats are late" };
  const why = Object.values(nodeProblemKeys)
    .flatMap((key) => node.facts.get(key) || [])
    .join("; ");
  const state = record?.flags.join(", ") || (why === "" ? "healthy" : "degraded");
  return { state, tone: state === "healthy" ? "good" : "warning", why };
}

/** Liveness comes from gossip, so it is current without a quorum. */
export function readMachines(nodes: ClusterNodes, cache: Cache): readonly Machine[] {
  const [formation, { members }, leader] = [nodes.formation(), nodes.membership(), nodes.leader()];
  return nodes.list().map((node) => {
    const { id, name, addresses, isAlive, facts } = node;
    const record = formation.nodes.get(id);
    return {
      ...{ id, name, addresses, isAlive, ...conditionOf(node, record, members.get(id)?.status) },
      zone: facts.get("zone") ?? "",
      role: record?.state === "failed" ? "evicted" : (record?.role ?? record?.state ?? "joining"),
      replica: record?.replica ?? "none",
      isLeader: isAlive && id === leader,
      version: facts.get("version") ?? record?.version ?? "",
      labels: labelsOf(cache.get({ kind: "Node", name })?.value),
      servesPage: facts.has("face.ui"),
    };
  });
}
