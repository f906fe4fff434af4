import { FabricError } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import type { Catalog } from "./catalog.ts";

/** A member whose join token limited its role. */
export interface LimitedPeer {
  readonly id: NodeId;
  /** Its committed name; undefined if it has none. */
  readonly name: () => string | undefined;
  /** False while it has full rights. An operator can withdraw them at any time. */
  readonly isRestricted: () => boolean;
  /** To be called with the message of each write or lease that the policy refuses. The replica logs it. */
  readonly onRefusedWrite?: (refusal: string) => void;
}

/** Decides what restricted nodes may read and write. */
export interface NodePolicy {
  /** The view of this replica's catalog that a peer is served. It rejects what the peer may not do with {@link NodeRestrictedError}. */
  catalogFor(peer: LimitedPeer, catalog: Catalog): Catalog;
}

/** A restricted node asked for something that its own pods do not need. */
export class NodeRestrictedError extends FabricError {
  constructor(action: string) {
    super(
      "CLUSTER_NODE_RESTRICTED",
      `a node that joined with a worker or observer token cannot ${action}; use a master`,
    );
  }
}
