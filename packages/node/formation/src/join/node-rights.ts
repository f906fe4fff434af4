import type { Catalog, LimitedPeer, NodeId, NodePolicy } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { CommandRefusedError } from "../errors.ts";
import { sealEnvelope } from "../machine/envelope.ts";
import { encodeRightsCommand, fullRightsIn, type FullRights } from "../machine/full-rights.ts";
import { openResult } from "../machine/result.ts";
import type { LeaderTools } from "../operator/tools.ts";
import type { NodeNames } from "./node-names.ts";
import { RefusalLog } from "./refusal-log.ts";

export interface NodeRightsOptions extends LeaderTools {
  readonly names: NodeNames;
  /** Without one, this node never starts to restrict nodes. */
  readonly policy: NodePolicy | undefined;
}

const commitTimeoutMs = 10_000;

/**
 * Which members are restricted: those with a role limit, unless the state machine lists them as having full rights. Only a node with a current
 * replica knows that list.
 */
export class NodeRights {
  readonly #options: NodeRightsOptions;
  readonly #catalogs = new Map<NodeId, Catalog>();

  constructor(options: NodeRightsOptions) {
    this.#options = options;
  }

  /** True if the peer may do only what the policy allows. That includes a limited node that this replica has not heard of yet. */
  isRestricted(peer: NodeId): boolean {
    if (this.#isUnlimited(peer)) return false;
    const { state } = this.#options.machine.formation;
    if (state?.fullRights !== undefined) return !state.fullRights.some(([id]) => id === peer);
    return this.#options.policy !== undefined && state?.formation.nodes.has(peer) !== true;
  }

  /** The members that have a role limit and are not restricted, by this node's replica. */
  withFullRights(): FullRights {
    const { state } = this.#options.machine.formation;
    return state === undefined ? [] : fullRightsIn(state.formation, state.fullRights);
  }

  /** The part of `catalog` that a peer is served. It follows later changes of the peer's rights. */
  catalogFor(id: NodeId, catalog: Catalog): Catalog {
    const { policy, names, formationView } = this.#options;
    if (policy === undefined || this.#isUnlimited(id)) return catalog;
    const known = this.#catalogs.get(id);
    if (known !== undefined) return known;
    for (const other of this.#catalogs.keys()) if (!formationView.isKnown(other)) this.#catalogs.delete(other);
    const refusals = new RefusalLog(this.#options);
    const peer: LimitedPeer = {
      id,
      name: () => names.of(id),
      isRestricted: () => this.isRestricted(id),
      onRefusedWrite: (refusal) => refusals.record(names.of(id) ?? shortId(id), refusal),
    };
    const limited = policy.catalogFor(peer, catalog);
    this.#catalogs.set(id, limited);
    return limited;
  }

  /** Has the cluster restrict the nodes that join from now on. */
  async enforce(signal: AbortSignal = new AbortController().signal): Promise<void> {
    if (this.#options.policy !== undefined && !this.#isEnforced()) await this.#commit([], signal);
  }

  /** Like {@link enforce}, and restricts `nodes` too, for good. Rejects with `CLUSTER_RESTRICT_REFUSED`. */
  async restrict(nodes: readonly NodeId[], signal: AbortSignal = new AbortController().signal): Promise<void> {
    if (this.#options.policy === undefined)
      throw new CommandRefusedError("CLUSTER_RESTRICT_REFUSED", "the layers of this node have no nodePolicy");
    await this.#commit(nodes, signal);
  }

  #isUnlimited(peer: NodeId): boolean {
    const record = this.#options.formationView.formation().nodes.get(peer);
    return record !== undefined && record.limitedTo === undefined;
  }

  #isEnforced(): boolean {
    return this.#options.machine.formation.state?.fullRights !== undefined;
  }

  async #commit(nodes: readonly NodeId[], signal: AbortSignal): Promise<void> {
    const command = sealEnvelope("rights", encodeRightsCommand(nodes));
    openResult((await this.#options.consensus.propose(command, { signal, timeoutMs: commitTimeoutMs })).result);
  }
}
