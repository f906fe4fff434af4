import type { Clock, ClusterNodes, ObjectChange } from "@revoada/fabric";
import { voteOnlyKey } from "@revoada/fabric/internal";
import { addressOfferKey } from "../contract/address-offer.ts";
import { apiPortsOf } from "../contract/address-pool.ts";
import { agentStartedKey } from "../contract/lost-session.ts";
import { nodeProblemKeys, notReadyRuntimeKey } from "../contract/node-problems.ts";
import { PodPaths } from "../contract/pod-paths.ts";
import { isMemberNode, providerPrefix } from "../contract/registered-node.ts";
import { mobilityTasks } from "../core/controllers/nodes/patience.ts";
import { offerTasks } from "../core/controllers/service-addresses.ts";
import type { ClusterState } from "../core/engine/cluster-state.ts";
import type { ClusterMember, ClusterView } from "../core/engine/cluster-view.ts";
import type { Engine } from "../core/engine/engine.ts";
import type { ObjectIndex } from "../core/engine/object-index.ts";
import { scheduling } from "../core/engine/triggers.ts";
import type { Node } from "../types/core.ts";
import { LostSessions } from "./lost-sessions.ts";
import { NetworkFaults } from "./network-faults.ts";

/** True if an agent registered a Node under a name that `members` does not have for it. */
export function isNewRegistration(
  change: ObjectChange,
  { index, members }: Pick<ClusterView, "index" | "members">,
): boolean {
  if (change.type !== "put" || change.object.ref.kind !== "Node") return false;
  const node: Node | undefined = index.get(change.object.ref)?.object;
  return (
    node !== undefined &&
    isMemberNode(node) &&
    node.spec?.providerID !== `${providerPrefix}${members.get(node.metadata.name)?.id}`
  );
}

/** Follows the members of the formation. */
export class Members {
  readonly sessions: LostSessions;
  readonly #nodes: ClusterNodes;
  /** As gossip sees them. */
  #gossiped: ReadonlyMap<string, ClusterMember> = new Map();
  readonly #networkFaults = new NetworkFaults();

  constructor(nodes: ClusterNodes) {
    this.#nodes = nodes;
    this.sessions = new LostSessions(nodes);
  }

  /** Applies the members again if one has lost its session, or has one again. */
  followSessions(state: ClusterState, engine: Engine, clock: Clock): void {
    if (this.sessions.update(this.#gossiped, state, clock.monotonicMs())) this.apply(state, engine, clock);
  }

  /** Puts the present members into the state, and queues the tasks that depend on them. */
  apply(state: ClusterState, engine: Engine, clock: Clock): void {
    const wallMs = clock.wallMs();
    const before = state.members;
    this.#gossiped = this.read(state.index);
    this.sessions.update(this.#gossiped, state, clock.monotonicMs());
    const members = new Map(this.#gossiped);
    for (const [name, member] of members)
      if (this.sessions.lost.has(name)) members.set(name, { ...member, isAlive: false, hasLostSession: true });
    for (const [name, networkWaitMs] of this.#networkFaults.update(members, wallMs))
      members.set(name, { ...(members.get(name) as ClusterMember), networkWaitMs });
    state.members = members;
    const nodes = this.#nodes.list();
    state.silences = new Map(nodes.map(({ id, silence }) => [id, silence]));
    if (before.size !== state.members.size || before.keys().some((name) => !state.members.has(name)))
      for (const task of mobilityTasks(state)) engine.add(task);
    for (const task of offerTasks(before, state)) engine.add(task);
    const names = new Set([...before.keys(), ...state.members.keys(), ...state.sessions.keys()]);
    for (const { object } of state.index.ofKind("Node")) names.add(object.metadata.name);
    // Only its claims may be left of a removed node.
    for (const { value } of state.claims.values()) names.add(value.node);
    for (const name of names) {
      if (state.members.get(name)?.isAlive === true) state.silentSinceMs.delete(name);
      else if (!state.silentSinceMs.has(name)) state.silentSinceMs.set(name, wallMs);
      engine.add({ controller: "node", ref: { kind: "Node", name } });
      engine.add({ controller: "lost-pods", ref: { kind: "Node", name } });
      engine.add({ controller: "attach-detach", ref: { kind: "Node", name } });
    }
    engine.add(scheduling);
  }

  /** All members by name. For a node with neither a committed name nor a unique one in gossip, uses the name that its agent registered. */
  read(index: ObjectIndex): ReadonlyMap<string, ClusterMember> {
    const names = new Map<string, string>();
    for (const { object } of index.ofKind<Node>("Node")) {
      const id = object.spec?.providerID ?? "";
      // A Node without capacity was created by the controller, possibly under a placeholder name.
      if (id.startsWith(providerPrefix) && object.status?.capacity !== undefined)
        names.set(id.slice(providerPrefix.length), object.metadata.name);
    }
    const { nodes } = this.#nodes.formation();
    const listed = this.#nodes.list();
    const paths = new PodPaths(listed, { nodes });
    const members = new Map<string, ClusterMember>();
    for (const { id, name, isAlive, addresses, facts } of listed) {
      // The next key of a rotation has no role until it takes the place of the previous one.
      const record = nodes.get(nodes.get(id)?.succeeds ?? id);
      const rack = facts.get("rack");
      const known = facts.get("name") === name ? name : (names.get(id) ?? name);
      // A new machine may have taken the name of a dead one.
      if (!isAlive && members.get(known)?.isAlive === true) continue;
      members.set(known, {
        id,
        name: known,
        isAlive,
        hasAgent: facts.get(agentStartedKey) === "1",
        addresses,
        zone: record?.zone ?? facts.get("zone") ?? "default",
        version: record?.version ?? facts.get("version") ?? "",
        record,
        isVoteOnly: facts.has("version") ? facts.get(voteOnlyKey) === "1" : undefined,
        apiPorts: apiPortsOf(facts),
        addressOffer: facts.get(addressOfferKey),
        notReady: (isAlive && facts.get(nodeProblemKeys.notReady)) || undefined,
        notReadyRuntime: facts.get(notReadyRuntimeKey) || undefined,
        diskPressure: facts.get(nodeProblemKeys.diskPressure) || undefined,
        memoryPressure: facts.get(nodeProblemKeys.memoryPressure) || undefined,
        networkFault: paths.blameOf(name),
        dropsLocally: paths.dropsLocally(name),
        ...(rack === undefined ? {} : { rack }),
      });
    }
    return members;
  }
}
