import type { Formation, Logger, Membership, NodeId, Transport } from "@revoada/fabric";
import type { ActiveDeclaration } from "./active-declaration.ts";
import type { FormationView } from "./chain/formation-view.ts";
import type { NodeNames } from "./join/node-names.ts";
import type { ClusterMachine } from "./machine/machine.ts";

export interface FormationFollowerOptions {
  readonly self: NodeId;
  readonly transport: Pick<Transport, "setAdmission">;
  readonly membership: () => Pick<Membership, "view" | "forget" | "raiseIncarnation" | "shutdown">;
  readonly formationView: () => Pick<FormationView, "formation">;
  readonly names: () => Pick<NodeNames, "revision" | "isRemoved">;
  readonly machine: Pick<ClusterMachine, "flush">;
  readonly activeDeclaration: ActiveDeclaration;
  readonly logger: Logger;
  /** Called after this node has adapted to a newer formation. */
  readonly onChange: () => void;
}

/**
 * Adapts a node to each newer formation: which peers it admits, which members gossip forgets, which declaration it follows, and whether it contests
 * its own eviction.
 */
export class FormationFollower {
  readonly #options: FormationFollowerOptions;
  #generation = -1;
  #namesRevision = -1;
  /** The formation's generation for which the incarnation was raised last. */
  #raisedFor = -1;
  #stoodDown = false;

  constructor(options: FormationFollowerOptions) {
    this.#options = options;
  }

  /** To be called whenever the formation or the names may have changed. */
  follow(): void {
    const { self, activeDeclaration, onChange } = this.#options;
    const formationView = this.#options.formationView();
    const membership = this.#options.membership();
    const formation = formationView.formation();
    const { revision } = this.#options.names();
    if ((formation.generation === this.#generation && revision === this.#namesRevision) || this.#stoodDown) return;
    this.#namesRevision = revision;
    activeDeclaration.follow(formation.declared);
    this.#generation = formation.generation;
    this.#admitMembers(formation);
    for (const id of membership.view().members.keys())
      if (id !== self && !formation.nodes.has(id)) membership.forget(id);
    this.#answerEviction(formation);
    onChange();
  }

  /** Every protocol between nodes passes this one check. A removed voter fails it while it still has its seat. */
  #admitMembers({ nodes }: Formation): void {
    const { transport, names, machine, logger } = this.#options;
    const removed = new Set(nodes.keys().filter((id) => names().isRemoved(id)));
    transport.setAdmission((peer, channel) => channel === "join" || (this.#isMember(peer) && !removed.has(peer)));
    if (removed.size === 0) return;
    // A replica that lost the removal in a crash could be elected by that voter, and would send it the log.
    machine.flush().catch((error: unknown) => logger.warn("cannot flush the removal of a voter", { error }));
  }

  #isMember(peer: NodeId): boolean {
    return this.#options.formationView().formation().nodes.has(peer);
  }

  #answerEviction(formation: Formation): void {
    const { self, logger } = this.#options;
    const membership = this.#options.membership();
    const record = formation.nodes.get(self);
    const own = membership.view().members.get(self);
    if (record?.state !== "failed" || own === undefined || this.#raisedFor === formation.generation) return;
    if (record.generation !== own.generation || own.incarnation > record.incarnation) return;
    this.#raisedFor = formation.generation;
    logger.info("this node was evicted as dead; raising its incarnation to be readmitted", {
      generation: formation.generation,
    });
    membership.raiseIncarnation();
  }

  /** Leaves the node's name, addresses and connections to another process with the same identity. This one only answers its operator. */
  standDown(): void {
    if (this.#stoodDown) return;
    this.#stoodDown = true;
    const { transport, logger } = this.#options;
    transport.setAdmission(() => false);
    this.#options
      .membership()
      .shutdown()
      .catch((error: unknown) => logger.warn("gossip did not stop", { error }));
  }
}
