import type { LeaseId, LeaseOptions, Leases } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { sessionRestartTtlMs } from "../contract/session.ts";

/** A node needs two leases at a time. Failed attempts leave more, until they expire. */
const maxLeases = 128;

/** The leases of one restricted node: those that name it as their holder, and are for no duty. */
export class NodeLeases {
  readonly #node: string;
  readonly #leases: Leases;
  /** Ids are never reused, so only the first renewal of a lease has to look it up. */
  readonly #known = new Set<LeaseId>();
  #granting = 0;

  constructor(node: string, leases: Leases) {
    this.#node = node;
    this.#leases = leases;
  }

  async grant(...[request, options]: Parameters<Leases["grant"]>): ReturnType<Leases["grant"]> {
    if (request.duty !== undefined || request.holder !== this.#node)
      throw new NodeRestrictedError("hold a lease other than that of its session");
    // The node's singletons wait for its session to end, even after its removal.
    if (request.ttlMs > sessionRestartTtlMs)
      throw new NodeRestrictedError(`hold a lease for more than ${sessionRestartTtlMs / 1000} s`);
    this.#granting += 1;
    try {
      // Otherwise one node could use up the cluster's leases, which the masters' duties need.
      const held = (await this.#leases.list(options)).filter(({ holder }) => holder === this.#node);
      if (held.length + this.#granting > maxLeases) throw new NodeRestrictedError(`hold more than ${maxLeases} leases`);
      const lease = await this.#leases.grant(request, options);
      this.#remember(lease.id);
      return lease;
    } finally {
      this.#granting -= 1;
    }
  }

  /** Rejects with `CATALOG_LEASE_NOT_FOUND` for a lease that has ended, unless it is known as this node's. */
  async requireOwn(id: LeaseId, options?: LeaseOptions): Promise<void> {
    if (this.#known.has(id)) return;
    // Neither ever changes, so a lagging replica need not catch up.
    const { holder, duty } = await this.#leases.timeToLive(id, { ...options, consistency: "stale" });
    if (holder !== this.#node || duty !== undefined) throw new NodeRestrictedError(`use lease ${id} of another holder`);
    this.#remember(id);
  }

  #remember(id: LeaseId): void {
    if (this.#known.size >= maxLeases) this.#known.clear();
    this.#known.add(id);
  }
}
