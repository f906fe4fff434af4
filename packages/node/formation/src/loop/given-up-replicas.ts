import type { MachineStore, NodeId } from "@revoada/fabric";
import { givenUpBy } from "@revoada/topology/internal";
import { recentDecisions } from "../machine/decision.ts";

/** How many generations of the formation back a node is remembered as given up. */
const rememberedGenerations = 1024;

/** Replicas that were given up because they did not catch up, from the committed decisions: a new leader knows them too. */
export class GivenUpReplicas {
  readonly #store: MachineStore;
  #readAt = -1;
  #givenUp: ReadonlyMap<NodeId, number> = new Map();

  constructor(store: MachineStore) {
    this.#store = store;
  }

  /** Each with the committed time at which it was given up; read again only when the formation has changed. */
  at(generation: number): ReadonlyMap<NodeId, number> {
    if (generation !== this.#readAt) {
      this.#givenUp = givenUpBy(recentDecisions(this.#store, generation - rememberedGenerations));
      this.#readAt = generation;
    }
    return this.#givenUp;
  }
}
