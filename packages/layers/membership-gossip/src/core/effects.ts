import type { Address, MemberStatus, NodeId } from "@revoada/fabric";
import type { GossipRecord } from "./items.ts";
import type { RefusalReason } from "./refusal.ts";
import type { Standing } from "./subject.ts";

/** An action for the driver. Effects are performed in order. */
export type Effect =
  | { readonly type: "send"; readonly peer: NodeId; readonly frame: Uint8Array }
  /** A member was added or changed. `status` is present if the status changed. */
  | {
      readonly type: "member";
      readonly id: NodeId;
      readonly status?: { readonly from: MemberStatus | undefined; readonly to: MemberStatus };
    }
  | { readonly type: "forgotten"; readonly id: NodeId }
  | { readonly type: "addresses"; readonly id: NodeId; readonly addresses: readonly Address[] }
  /** Probe the port of a suspected node. */
  | { readonly type: "probe"; readonly id: NodeId }
  | {
      readonly type: "refused";
      readonly reason: RefusalReason;
      readonly peer: NodeId | undefined;
      readonly detail: string;
    }
  /** The local node was accused and answered with a new incarnation. */
  | { readonly type: "refuted"; readonly by: NodeId; readonly incarnation: number }
  /** Received a record signed with the local key by another process. */
  | { readonly type: "own-conflict"; readonly generation: number; readonly resolved: boolean };

/** The data from which a member's view is built. */
export interface MemberFacts {
  readonly record: GossipRecord;
  /** The keys of all its pages. */
  readonly keys: ReadonlyMap<string, string>;
  readonly standing: Standing;
}
