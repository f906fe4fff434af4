import type { ClusterNodes, NodeId } from "@revoada/fabric";
import { lostSessionOf } from "../contract/lost-session.ts";
import { runtimeProblemOf } from "../contract/registered-node.ts";
import type { ClusterMember, ClusterView } from "../core/engine/cluster-view.ts";
import type { Node } from "../types/core.ts";

/** An agent that reaches a quorum takes a new session within this time. */
const retakeMs = 5_000;
/** For a daemon that has not announced its agent. It may still wait for its runtimes, and says so itself after a minute. */
const startMs = 75_000;

type Sessions = Pick<ClusterView, "index" | "sessions" | "areSessionsComplete">;

/** Finds the members that gossip holds alive, but that do not get a session: they are cut from the leader, or their agent hangs. */
export class LostSessions {
  /** By name. */
  lost: ReadonlySet<string> = new Set();
  /** The monotonic time at which another member may be lost. */
  dueMs: number = Number.POSITIVE_INFINITY;
  readonly #nodes: Pick<ClusterNodes, "leader" | "membership">;
  /** An agent may run without sessions, so only a node that has had one, or says that it wants one, can lose it. */
  readonly #holders = new Set<NodeId>();
  /** Since when each member could have taken a session, and has not. */
  #waits = new Map<string, { readonly firstMs: number; readonly sinceMs: number; readonly hasAgent: boolean }>();
  #leader: NodeId | undefined;

  constructor(nodes: Pick<ClusterNodes, "leader" | "membership">) {
    this.#nodes = nodes;
  }

  /** Gives all members their full time again, as after a lost quorum. */
  restart(): void {
    this.#waits.clear();
  }

  /** `members` are as gossip sees them. Returns true if {@link lost} has changed. */
  update(members: ReadonlyMap<string, ClusterMember>, view: Sessions, nowMs: number): boolean {
    const lacking: ClusterMember[] = [];
    for (const member of members.values()) {
      if (view.sessions.has(member.name)) this.#holders.add(member.id);
      else if (member.isAlive) lacking.push(member);
    }
    const isJudged = lacking.length > 0 && this.#mayJudge(members, view);
    const earlier = isJudged ? this.#waits : undefined;
    const lost = new Set<string>();
    this.#waits = new Map();
    this.dueMs = Number.POSITIVE_INFINITY;
    for (const { id, name, hasAgent = false } of lacking) {
      const node: Node | undefined = view.index.usable({ kind: "Node", name });
      if (!node?.status?.runtimeHandlers?.length || runtimeProblemOf(node) !== undefined) continue;
      // What was decided stands until the node has a session, also for another holder of the duty.
      if (this.lost.has(name) || lostSessionOf(node) !== undefined) lost.add(name);
      else if (isJudged && (hasAgent || this.#holders.has(id))) {
        const known = earlier?.get(name);
        const wait =
          known?.hasAgent === hasAgent ? known : { firstMs: known?.firstMs ?? nowMs, sinceMs: nowMs, hasAgent };
        // A daemon that crashes after each start of its agent does not get its time again.
        const dueMs = Math.min(wait.sinceMs + (hasAgent ? retakeMs : startMs), wait.firstMs + startMs + retakeMs);
        this.#waits.set(name, wait);
        if (dueMs <= nowMs) lost.add(name);
        else this.dueMs = Math.min(this.dueMs, dueMs);
      }
    }
    const hasChanged = lost.symmetricDifference(this.lost).size > 0;
    this.lost = lost;
    return hasChanged;
  }

  /** False if the fault may not be the member's: after a restore, while no node has a session, and while this one hears no other. */
  #mayJudge(members: ReadonlyMap<string, ClusterMember>, view: Sessions): boolean {
    const leader = this.#nodes.leader();
    // It may reach the new one.
    if (leader !== this.#leader) this.restart();
    this.#leader = leader;
    const gossip = this.#nodes.membership();
    const hearsAnother = members
      .values()
      .some(({ id, isAlive }) => id !== gossip.self && isAlive && gossip.members.get(id)?.status !== "suspect");
    return view.areSessionsComplete && view.sessions.size > 0 && hearsAnother;
  }
}
