import type { ConsensusRole, NodeId, ReplicaId } from "@revoada/fabric";
import type { LoadOptions } from "../load.ts";

/** A process runs either one `raft` replica or a number of groups on a `raftHost`. */
export type FleetKind = { readonly alone: true } | { readonly groups: number };

/** A command for a member process. */
export type Order =
  | { readonly type: "open"; readonly path: string; readonly seed: Uint8Array }
  | {
      readonly type: "start";
      readonly kind: FleetKind;
      readonly founding: boolean;
      readonly peers: readonly (readonly [NodeId, readonly string[]])[];
      readonly electionTimeoutMs: number;
    }
  /** Adds all replicas as voters and distributes leadership. Repeat it until it succeeds. */
  | {
      readonly type: "arrange";
      readonly replicas: readonly (readonly ReplicaId[])[];
      readonly over: readonly NodeId[];
    }
  | { readonly type: "statuses" }
  | { readonly type: "usage" }
  /** Closed loop: callers take the groups that this process leads, in turn. */
  | { readonly type: "load"; readonly options: LoadOptions };

export interface GroupStatus {
  readonly role: ConsensusRole;
  readonly leader?: NodeId;
  readonly voters: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

/** Resource usage of a process since it started. */
export interface Usage {
  readonly cpuSeconds: number;
  readonly sentBytes: number;
  readonly sentFrames: number;
}
