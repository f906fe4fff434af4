import type { ClusterNode, ClusterNodes, MemberStatus, NodeRecord } from "@revoada/fabric";
import { isVoteOnly, shortId } from "@revoada/fabric/internal";
import { publicAddressOf } from "@revoada/utils";
import {
  type Cache,
  ifGone,
  labelsOf,
  lostSessionOf,
  type Node,
  nodeProblemKeys,
} from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { RowState, Machine } from "../protocol.ts";

function conditionOf(node: ClusterNode, record: NodeRecord | undefined, status: MemberStatus | undefined): RowState {
  if (node.silence === "restarting") return { state: "restarting", tone: "warning", why: "its programs keep running" };
  if (!node.isAlive) return { state: status === "left" ? "stopped" : "lost", tone: "bad", why: ifGone(node.name) };
  if (status === "suspect") return { state: status, tone: "warning", why: "its heartbeats are late" };
  const why = Object.values(nodeProblemKeys)
    .flatMap((key) => node.facts.get(key) || [])
    .join("; ");
  const state = record?.flags.join(", ") || (why === "" ? "healthy" : "degraded");
  return { state, tone: state === "healthy" ? "good" : "warning", why };
}

/** For a node that gossip holds alive. */
function lostSession({ name, isAlive }: ClusterNode, cache: Cache): RowState | undefined {
  const stored = isAlive ? cache.get({ kind: "Node", name }) : undefined;
  const ready = lostSessionOf(stored && objectOf<Node>(stored));
  return ready && { state: "lost", tone: "bad", why: ready.message ?? "" };
}

const removed: RowState = { state: "removed", tone: "bad", why: "Join another machine to take its vote." };

/** Removed voters are no members, but count towards the quorum until their seats have moved. */
function removedVoters(nodes: ClusterNodes): readonly ClusterNode[] {
  const listed = nodes.list();
  return [...nodes.formation().nodes].flatMap(([id, { replica, flags, zone }]) => {
    if (replica !== "voter" || !flags.includes("quarantined") || listed.some((one) => one.id === id)) return [];
    const former = nodes.membership().members.get(id)?.keys.get("name");
    const name = former === undefined || listed.some((one) => one.name === former) ? shortId(id) : former;
    return { id, name, addresses: [], isAlive: false, facts: new Map([["zone", zone]]) };
  });
}

/** Liveness comes from gossip, so it is current without a quorum. */
export function readMachines(nodes: ClusterNodes, cache: Cache): readonly Machine[] {
  const formation = nodes.formation();
  const { members } = nodes.membership();
  const leader = nodes.leader();
  const former = removedVoters(nodes);
  return [...nodes.list(), ...former].map((node) => {
    const { id, name, addresses, isAlive, facts } = node;
    const record = formation.nodes.get(id);
    const role = isVoteOnly({ members }, id) ? "vote-only" : record?.role;
    const outer = publicAddressOf(facts)?.address;
    return {
      id,
      name,
      addresses: outer === undefined ? addresses : [...addresses, `${outer} (public)`],
      isAlive,
      ...(former.includes(node)
        ? removed
        : (lostSession(node, cache) ?? conditionOf(node, record, members.get(id)?.status))),
      zone: facts.get("zone") ?? "",
      role: record?.state === "failed" ? "evicted" : (role ?? record?.state ?? "joining"),
      replica: record?.replica ?? "none",
      isLeader: isAlive && id === leader,
      version: facts.get("version") ?? "",
      labels: labelsOf(cache.get({ kind: "Node", name })?.value),
      servesPage: facts.has("face.ui"),
    };
  });
}
