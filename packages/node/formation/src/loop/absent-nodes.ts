import type { Clock, MembershipView, NodeId, ShiftDecision } from "@revoada/fabric";
import type { FormationState } from "../machine/formation-state.ts";
import { displaced, type Names, removedInSeat } from "../machine/names.ts";

export interface AbsentNodesOptions {
  readonly clock: Clock;
  readonly hasVolumes?: ((node: NodeId) => Promise<boolean>) | undefined;
}

/** How long a node that had volumes is kept before they are looked up again. */
const recheckMs = 600_000;

/** What the reactor must know about failed nodes, and cannot see in the formation. */
export class AbsentNodes {
  readonly #options: AbsentNodesOptions;
  readonly #keptUntilMs = new Map<NodeId, number>();

  constructor(options: AbsentNodesOptions) {
    this.#options = options;
  }

  observe({ names }: FormationState): { readonly kept: ReadonlySet<NodeId>; readonly replaced: ReadonlySet<NodeId> } {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [id, untilMs] of this.#keptUntilMs) if (untilMs <= nowMs) this.#keptUntilMs.delete(id);
    return {
      // Forgetting a removed voter would leave no tombstone.
      kept: new Set([...this.#keptUntilMs.keys(), ...removedInSeat(names)]),
      replaced: new Set(names.byNode.keys().filter((id) => names.byNode.get(id) === displaced)),
    };
  }

  /** False if the decision would forget a failed node that has volumes. */
  async allows({ formation }: FormationState, { transitions }: ShiftDecision): Promise<boolean> {
    const { clock, hasVolumes } = this.#options;
    for (const { verb, node } of transitions) {
      if (verb !== "forget" || formation.nodes.get(node)?.state !== "failed") continue;
      if ((await hasVolumes?.(node)) !== true) continue;
      this.#keptUntilMs.set(node, clock.monotonicMs() + recheckMs);
      return false;
    }
    return true;
  }
}

/** A member that has not learnt of the removal still passes on the gossip of a removed voter, which must not be readmitted for it. */
export function withRemovedAsDead(view: MembershipView, names: Names): MembershipView {
  const heard = removedInSeat(names).flatMap((id) => view.members.get(id) ?? []);
  if (heard.length === 0) return view;
  const dead = heard.map((member) => [member.id, { ...member, status: "dead" }] as const);
  return { ...view, members: new Map([...view.members, ...dead]) };
}
