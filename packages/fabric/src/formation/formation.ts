import type { ClusterId, Generation, Hash, LogIndex, NodeId, StoreId, Term } from "../ids.ts";

/**
 * A node's role. `master` runs control duties, `worker` runs workloads, `observer` replicates and serves reads,
 * `arbiter` votes but runs no duties, `bootstrap` is the founder until the cluster has formed.
 */
export type Role = "master" | "worker" | "observer" | "arbiter" | "bootstrap";

/** How a node takes part in replication. */
export type ReplicaKind = "voter" | "learner" | "none";

/** The state of a node's membership. `joining` appears in views only and is never committed. */
export type NodeState = "joining" | "standby" | "active" | "demoting" | "departing" | "failed";

/** Flags that an operator has set on a node. */
export type NodeFlag = "cordoned" | "quarantined";

/** A limit that the join token sets: such a node never votes and never does control duties. */
export type LimitedRole = "worker" | "observer";

/** One node's committed record. */
export interface NodeRecord {
  readonly state: Exclude<NodeState, "joining">;
  /** Present exactly while `state` is `active` or `demoting`. */
  readonly role?: Role;
  readonly replica: ReplicaKind;
  readonly storeId: StoreId;
  /** Counts the node's starts; see the gossip layer. */
  readonly generation: number;
  /** Raised by a live node that learns of its own eviction. */
  readonly incarnation: number;
  readonly zone: string;
  readonly version: string;
  readonly flags: readonly NodeFlag[];
  /** The leader's committed time of this node's last transition, in milliseconds since the epoch. */
  readonly lastShiftMs: number;
  /** The only role that it may get; absent: any. */
  readonly limitedTo?: LimitedRole;
  /** The node's previous key, during a rotation. This record has no role or vote until it inherits them. */
  readonly succeeds?: NodeId;
}

/** The committed declaration, and the previous one while a switch is pending. */
export interface Declared {
  /** The active declaration in canonical bytes. Opaque here: the package `cluster` encodes and decodes them. */
  readonly declaration: Uint8Array;
  /** Present from a `declare` until its `confirm` or `revert`. */
  readonly pending?: {
    /** The previous declaration, which a `revert` restores. */
    readonly previous: Uint8Array;
    /** How long the switch may take, in milliseconds on the leader's monotonic clock. */
    readonly withinMs: number;
  };
}

/** The committed membership and roles. Each transition increments the generation. */
export interface Formation {
  readonly generation: Generation;
  readonly nodes: ReadonlyMap<NodeId, NodeRecord>;
  /** Node ids that an operator removed; they can never be admitted again. */
  readonly tombstones: ReadonlySet<NodeId>;
  /** Absent only in formations that were not made from a genesis with a declaration. */
  readonly declared?: Declared;
  /** The present operator keys, each with the generation in which it was added. Absent if the cluster was founded without any. */
  readonly operators?: ReadonlyMap<NodeId, Generation>;
}

/** The verbs of the transition table, and `seat`, which moves a node's replica without touching its role. */
export type TransitionVerb =
  | "admit"
  | "promote"
  | "reassign"
  | "demote"
  | "settle"
  | "depart"
  | "evict"
  | "forget"
  | "remove"
  | "seat"
  | "cordon"
  | "quarantine"
  | "restore"
  | "succeed"
  | "inherit"
  | "recover"
  | "declare"
  | "confirm"
  | "revert"
  | "enrol"
  | "revoke";

/** The payload of an `admit` transition. */
export interface Admission {
  readonly storeId: StoreId;
  readonly generation: number;
  readonly incarnation: number;
  readonly zone: string;
  readonly version: string;
  /** The join token that let the node in, 32 hex characters; absent for a return after a failure and for genesis. */
  readonly tokenId?: string;
  /** The only role that the node may have, from its join token; absent: any. Never changes. */
  readonly limitedTo?: LimitedRole;
}

/** One guarded step of one node. Each committed transition raises the formation's generation by one and makes one block. */
export type Transition =
  | { readonly verb: "admit"; readonly node: NodeId; readonly admission: Admission }
  | { readonly verb: "promote"; readonly node: NodeId; readonly role: Role; readonly replica?: ReplicaKind }
  | { readonly verb: "reassign"; readonly node: NodeId; readonly role: Role; readonly replica?: ReplicaKind }
  | { readonly verb: "seat"; readonly node: NodeId; readonly replica: ReplicaKind }
  | {
      readonly verb: "demote" | "settle" | "depart" | "evict" | "forget" | "cordon" | "quarantine" | "restore";
      readonly node: NodeId;
    }
  /** An operator removes a node permanently: it leaves a tombstone. */
  | { readonly verb: "remove"; readonly node: NodeId }
  /** Adds a node's next key on the same disk, without a vote. `signature`: 64 bytes, made with the previous key. */
  | { readonly verb: "succeed"; readonly node: NodeId; readonly predecessor: NodeId; readonly signature: Uint8Array }
  /** The next key inherits the place, role and vote of the previous key, which leaves a tombstone. */
  | { readonly verb: "inherit"; readonly node: NodeId }
  /** A majority is lost permanently: the proposer continues alone, and all other nodes leave a tombstone. */
  | { readonly verb: "recover"; readonly node: NodeId }
  /**
   * An operator's order, given at `node`, to switch to another declaration, 1 to {@link maxDeclarationBytes} canonical bytes. It takes effect at once
   * and has to be complete within `withinMs`, 1 to {@link maxSwitchMs}; until then no other switch is possible.
   */
  | {
      readonly verb: "declare";
      readonly node: NodeId;
      readonly declaration: Uint8Array;
      readonly withinMs: number;
    }
  /**
   * The leader `node` ends a switch: the formation fits the declaration (`confirm`), or did not in time and the previous declaration applies again
   * (`revert`).
   */
  | { readonly verb: "confirm" | "revert"; readonly node: NodeId }
  /** `node` is an operator's key, not a node's: it is added (`enrol`) or removed permanently (`revoke`). */
  | { readonly verb: "enrol" | "revoke"; readonly node: NodeId };

/** An operator key and its signature, 64 bytes of ed25519. */
export interface OperatorSignature {
  readonly operator: NodeId;
  readonly signature: Uint8Array;
}

/** Largest declaration, in bytes. */
export const maxDeclarationBytes: number = 64 * 1024;
/** The longest time for a switch: a day. */
export const maxSwitchMs: number = 24 * 60 * 60 * 1000;

/** The only way the formation changes: a batch of transitions that the leader signed, refused whole if the base moved on. */
export interface FormationCommand {
  readonly version: 1;
  readonly clusterId: ClusterId;
  readonly baseGeneration: Generation;
  readonly transitions: readonly Transition[];
  /** One human-readable line, at most 512 UTF-8 bytes. */
  readonly reason: string;
  /** Hash of the canonical encoding of the decisions that led here. */
  readonly decisionHash: Hash;
  /** The leader's clock, milliseconds since the epoch; apply uses the larger of this and the previous one. */
  readonly timeMs: number;
  readonly proposer: NodeId;
  readonly term: Term;
  /** An operator's approval of these transitions with this reason, valid after one head only. */
  readonly approval?: OperatorSignature;
}

/** A node that the topology may assign a role to. */
export interface Candidate {
  readonly id: NodeId;
  readonly zone: string;
  /** The rack within the zone, if the node has one. */
  readonly rack?: string;
  /** The role that it holds now, if any. */
  readonly role?: Role;
  readonly replica: ReplicaKind;
  /** True for a replica within the trailing-log bound that has been alive for long enough to vote. */
  readonly caughtUp: boolean;
  /**
   * Its rank among the candidates for a new role, 0 for the first: by zone, steadiness and last contact. Absent if the candidates were not ranked.
   */
  readonly preference?: number;
  /** The only role that it may get. Topologies are asked about candidates without a limit only. */
  readonly limitedTo?: LimitedRole;
}

/** Node → role, for the nodes with a role; the others stand by. */
export type Assignment = ReadonlyMap<NodeId, Role>;

/** One decision of the reactor: what to commit next, and why. */
export interface ShiftDecision {
  /** `form`, `admit`, `close-loss`, `replace`, `evict`, `reseat`, `settle`, `forget`, … */
  readonly kind: string;
  readonly transitions: readonly Transition[];
  readonly reason: string;
  /** The facts that the decision rests on, as plain data, so that it can be explained afterwards. */
  readonly inputs: Readonly<Record<string, string | number | boolean>>;
}

/** The leader's view of each replica's progress. */
export interface ReplicationView {
  readonly commitIndex: LogIndex;
  /** Absent for nodes that the leader does not replicate to. */
  readonly matchIndex: ReadonlyMap<NodeId, LogIndex>;
  /** The voters and learners of the present configuration, and its formation generation. */
  readonly voters: ReadonlySet<NodeId>;
  readonly learners: ReadonlySet<NodeId>;
  readonly configurationGeneration: Generation;
  /** True during a joint change. */
  readonly joint: boolean;
  /** Milliseconds since the leader last heard from each replica; absent if unknown. */
  readonly silentMs?: ReadonlyMap<NodeId, number>;
  /** For how many milliseconds each replica has been behind the trailing bound; others are left out. */
  readonly behindMs?: ReadonlyMap<NodeId, number>;
  /** For how many milliseconds the leader has had a quorum; absent if unknown. */
  readonly quorumMs?: number;
}
