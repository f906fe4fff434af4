import type { NodeId } from "@revoada/fabric";
import type { PeerStatus } from "./wire.ts";

const maxFailures = 3;
const retryMs = 100;
/** A dropped source gets another try if it is recommended after this time. */
const reviveMs = 2_000;
/** The most concurrent transfers from one source. */
const maxWindow = 3;

/** A holder's answer that other nodes have received a piece. */
interface Referral {
  readonly atMs: number;
  readonly to: readonly Source[];
  /** How often the holder has given this answer for the piece. */
  readonly count: number;
}

/** A peer that may have the blob of a download. */
export class Source {
  readonly peer: NodeId;
  readonly isNear: boolean;
  /** The last answer; undefined before the first one and after a failure. */
  status: PeerStatus | undefined;
  isAsking = false;
  askedMs: number = -Infinity;
  /** The source is not used before this time. */
  pausedUntilMs: number = -Infinity;
  /** True since a transfer was taken away from it, until it completes one. */
  isSlow = false;
  isBanned = false;
  transfers = 0;
  /** Pieces for which it referred this node to others. */
  readonly referrals: Map<number, Referral> = new Map();
  #window = 1;
  #failures = 0;

  constructor(peer: NodeId, isNear: boolean) {
    this.peer = peer;
    this.isNear = isNear;
  }

  /** True once the download has given up on it. */
  get isDropped(): boolean {
    return this.isBanned || this.#failures >= maxFailures;
  }

  /** True if it has some or all of the blob. */
  get isHolder(): boolean {
    return !this.isDropped && this.status !== undefined && this.status.state !== "missing";
  }

  /** True while its answer is outstanding and it has not failed before. */
  get isUntried(): boolean {
    return this.status === undefined && this.#failures === 0 && !this.isBanned;
  }

  hasCapacity(nowMs: number): boolean {
    return this.isHolder && nowMs >= this.pausedUntilMs && this.transfers < (this.isSlow ? 1 : this.#window);
  }

  /** Another holder has sent it this piece, so an answer or a failure that says otherwise may be outdated. */
  recommended(piece: number, nowMs: number): void {
    if (this.status?.fetching === false && !this.status.has(piece)) this.status = undefined;
    if (nowMs >= this.pausedUntilMs + reviveMs) this.#failures = Math.min(this.#failures, maxFailures - 1);
  }

  succeeded(): void {
    this.#failures = 0;
    this.#window = Math.min(maxWindow, this.#window + 1);
    this.isSlow = false;
  }

  /** Backs off and forgets the status. Transfers that fail together count once; a stalled one is not retried. */
  failed(nowMs: number, isStalled: boolean): void {
    if (isStalled) this.#failures = maxFailures;
    else if (nowMs >= this.pausedUntilMs) this.#failures++;
    this.#window = 1;
    this.status = undefined;
    this.pausedUntilMs = nowMs + retryMs * this.#failures;
  }
}
