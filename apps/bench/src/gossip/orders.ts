import type { ClusterId, DeathEvidence, MemberStatus, NodeId } from "@revoada/fabric";

/** A command for a member process. */
export type GossipOrder =
  | { readonly type: "open"; readonly seed: Uint8Array; readonly listen: readonly string[] }
  | {
      readonly type: "start";
      readonly clusterId: ClusterId;
      readonly generation: number;
      readonly peers: readonly (readonly [NodeId, readonly string[]])[];
    }
  /** Returns the time at which the member was seen in this state, waiting if necessary. */
  | {
      readonly type: "seen";
      readonly member: NodeId;
      readonly status: MemberStatus;
      readonly generation?: number;
    }
  | { readonly type: "set"; readonly key: string; readonly value: string }
  | { readonly type: "heard"; readonly member: NodeId; readonly key: string; readonly value: string }
  | { readonly type: "sent" };

export interface Opened {
  readonly id: NodeId;
  readonly addresses: readonly string[];
}

/** When something was seen, on the host's monotonic clock. */
export interface Seen {
  readonly atMs: number;
  readonly evidence?: DeathEvidence;
}
