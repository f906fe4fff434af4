import type { Formation, Logger, Membership, NodeId, Transport } from "@revoada/fabric";
import type { ActiveDeclaration } from "./active-declaration.ts";
import type { FormationView } from "./chain/formation-view.ts";

export interface FormationFollowerOptions {
  readonly self: NodeId;
  readonly transport: Pick<Transport, "setAdmission">;
  readonly membership: () => Pick<Membership, "view" | "forget" | "raiseIncarnation" | "shutdown">;
  readonly formationView: () => Pick<FormationView, "formation" | "isKnown">;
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
  /** The formation's generation for which the incarnation was raised last. */
  #raisedFor = -1;
  #stoodDown = false;

  constructor(options: FormationFollowerOptions) {
    this.#options = options;
  }

  /** To be called whenever the formation may have changed. */
  follow(): void {
    const { self, transport, activeDeclaration, onChange } = this.#options;
    const [formationView, membership] = [this.#options.formationView(), this.#options.membership()];
    const formation = formationView.formation();
    if (formation.generation === this.#generation || this.#stoodDown) return;
    activeDeclaration.follow(formation.declared);
    this.#generation = formation.generation;
    transport.setAdmission((peer, channel) => channel === "join" || formationView.isKnown(peer));
    for (const id of membership.view().members.keys())
      if (id !== self && !formation.nodes.has(id)) membership.forget(id);
    this.#answerEviction(formation);
    onChange();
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
      .catch((error: unknown) => logger.warn("gossip did not stop", { error: String(error) }));
  }
}
