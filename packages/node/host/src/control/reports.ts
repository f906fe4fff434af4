/** What the node's own control methods answer. */
import type { ArchivedSegment, FabricStrategy, NodeId, ServiceProblem, Transition } from "@revoada/fabric";
import type { BrokenInvariant, ClusterHealth, DroppedShift, WaitingShift } from "@revoada/formation/internal";

/** The result of `health`: each layer's status and the first violated invariant. */
export interface HealthReport extends ClusterHealth {
  readonly ok: boolean;
  readonly broken?: BrokenInvariant;
  /** What the node's services report; absent if nothing. */
  readonly problems?: readonly ServiceProblem[];
  /** The first of them that is about backups and fails health. */
  readonly backup?: string;
  /** Certificates of this node that are not valid, or soon will not be. */
  readonly certificates?: readonly string[];
}

/** A node's identity. */
export interface NodeIdentity {
  readonly node: string;
  readonly cluster: string;
  readonly declaration: string;
  readonly storeId: string;
  readonly generation: number;
  readonly dataDir: string;
}

/** The result of `chain.archive`, which archives one segment. */
export interface ArchiveReport {
  readonly place: string;
  readonly keepBlocks: number;
  readonly sealedHeight: number;
  /** The blocks up to here are archived and dropped. */
  readonly archivedHeight: number;
  /** Absent if there was too little to archive. */
  readonly segment?: ArchivedSegment;
}

/** One join token as `token list` shows it. */
export interface TokenLine {
  readonly id: string;
  readonly state: "good" | "expired" | "used up";
  readonly usesLeft: number;
  readonly expiresMs: number;
  readonly label?: string;
  /** The role limit. `master` means no limit. */
  readonly role: "master" | "worker" | "observer";
  /** Present if nodes with that limit are not restricted. */
  readonly fullRights?: boolean;
}

/** The result of an operator's order, or of its dry run. */
export interface ShiftReport {
  readonly node: NodeId;
  readonly dryRun: boolean;
  readonly transitions: readonly Transition[];
  readonly generation: number;
}

/** The result of a declaration switch, or of its dry run. */
export interface SwitchReport {
  readonly from: string;
  readonly to: string;
  readonly dryRun: boolean;
  readonly withinMs: number;
  /** False if the declaration is already active. */
  readonly changes: boolean;
  /** The formation's generation after it. */
  readonly generation: number;
}

/** A committed role change in a progress report. */
export interface ShiftLine {
  readonly generation: number;
  readonly timeMs: number;
  readonly verb: Transition["verb"];
  readonly node: string;
  readonly role?: string;
  readonly replica?: string;
  readonly reason: string;
}

/** The formation's changes since a generation. */
export interface ProgressReport {
  readonly generation: number;
  readonly declaration: string;
  /** Present while a switch is under way. */
  readonly switching?: ClusterHealth["switching"];
  readonly shifts: readonly ShiftLine[];
}

/** The declaration that this node applies. */
export interface DeclarationReport {
  readonly id: string;
  readonly strategy: FabricStrategy;
  readonly face: string;
  readonly topology: { readonly name: string; readonly minNodes: number };
  readonly switching?: ClusterHealth["switching"];
  readonly unadopted: readonly string[];
  /** Why this node cannot apply the committed declaration. */
  readonly refusal?: string;
}

/** The result of `chain.pending`. Statements are canonical bytes. */
export interface PendingReport {
  readonly cluster: string;
  readonly waiting: readonly Encoded<WaitingShift>[];
  /** The last orders that waited and were dropped, and why. */
  readonly dropped: readonly Encoded<DroppedShift>[];
}

type Encoded<Shift> = Omit<Shift, "statement"> & { readonly statement: Uint8Array };

/** The result of `operator.list`. */
export interface OperatorReport {
  /** The active keys and the height at which each was enrolled. */
  readonly keys: readonly { readonly key: NodeId; readonly since: number }[];
  readonly height: number;
  readonly sealedHeight: number;
  /** The highest block signed by an operator. */
  readonly signedHeight: number;
}
