import type { Address, NodeId } from "@revoada/fabric";
import type { LoadOptions } from "../load.ts";

/** Which of the two programs a process runs. */
export type ProgramName = "transport" | "bare";

/** The address and identity of an endpoint. */
export interface Place {
  readonly id: NodeId;
  readonly addresses: readonly Address[];
}

/** How fast bytes went from one process to the other. */
export interface BulkResult {
  readonly bytes: number;
  readonly tookMs: number;
}

/** Latencies of requests that were made at a steady pace. */
export interface PaceResult {
  readonly requests: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly worstMs: number;
}

/** A command for a member process. */
export type Order =
  | { readonly type: "open"; readonly program: ProgramName; readonly seed: Uint8Array }
  /** The admitted peers and their addresses. */
  | { readonly type: "meet"; readonly peers: readonly Place[] }
  | { readonly type: "load"; readonly options: LoadOptions }
  | { readonly type: "bulk"; readonly messageBytes: number; readonly forMs: number }
  | { readonly type: "pace"; readonly everyMs: number; readonly forMs: number; readonly payloadBytes: number }
  | { readonly type: "attack"; readonly seed: Uint8Array; readonly victim: Place; readonly attack: Attack }
  | { readonly type: "end-attack" };

/**
 * `strangers`: hellos from unadmitted keys, and non-TLS bytes. `member`: an admitted key sends random frames over
 * repeated connections.
 */
export type Attack = "strangers" | "member";

/** How much an attacker sent. */
export interface AttackResult {
  readonly connections: number;
  readonly frames: number;
}
