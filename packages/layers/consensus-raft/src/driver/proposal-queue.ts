import type { Committed } from "@revoada/fabric";

/** A proposed command and its caller. */
export interface Proposal<Result> {
  readonly payload: Uint8Array;
  readonly resolve: (committed: Committed<Result>) => void;
  readonly reject: (error: unknown) => void;
  /** When its caller stops waiting. */
  readonly deadlineMs: number;
  readonly brief: boolean;
  /** Set if it must not be forwarded, and says when a non-leader rejects it. */
  readonly localOnly: "at once" | "once a leader is known" | undefined;
  /** Start of its wait for a leader, excluding time spent at one. */
  sinceMs: number;
  /** When it was last handed to a leader. */
  sentMs: number;
  /** True while it is queued here: no other replica has seen it, so a failure now is definite. */
  waits: boolean;
  settled: boolean;
  term: number;
  /** Removes the abort listener. */
  release: (() => void) | undefined;
}

/**
 * A FIFO queue of proposals that wait for a leader.
 *
 * Removal leaves a gap, and the queue is compacted when gaps are the majority, so cancelling is amortized O(1).
 */
export class ProposalQueue<Result> {
  #line: Proposal<Result>[] = [];
  #head = 0;
  #size = 0;
  #bytes = 0;

  get size(): number {
    return this.#size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  push(proposal: Proposal<Result>): void {
    this.#enter(proposal);
    this.#line.push(proposal);
  }

  /** Requeues definitely rejected proposals at the front. */
  pushFront(proposals: readonly Proposal<Result>[]): void {
    const open = proposals.filter((proposal) => !proposal.settled);
    if (open.length === 0) return;
    for (const proposal of open) this.#enter(proposal);
    this.#line = [...open, ...this.#open()];
    this.#head = 0;
  }

  #enter(proposal: Proposal<Result>): void {
    proposal.waits = true;
    this.#size += 1;
    this.#bytes += proposal.payload.length;
  }

  /** Removes a proposal from any position. */
  leave(proposal: Proposal<Result>): void {
    proposal.waits = false;
    this.#size -= 1;
    this.#bytes -= proposal.payload.length;
    const held = this.#line.length - this.#head;
    if (held <= 2 * this.#size + 64) return;
    this.#line = this.#open();
    this.#head = 0;
  }

  /** Dequeues up to the limits, and at least one. */
  take(maxCount: number, maxBytes: number, overheadBytes: number): Proposal<Result>[] {
    const taken: Proposal<Result>[] = [];
    let bytes = 0;
    while (this.#head < this.#line.length && taken.length < maxCount) {
      const proposal = this.#line[this.#head] as Proposal<Result>;
      if (proposal.waits) {
        bytes += proposal.payload.length + overheadBytes;
        if (bytes > maxBytes && taken.length > 0) break;
        taken.push(proposal);
        this.#size -= 1;
        this.#bytes -= proposal.payload.length;
        proposal.waits = false;
      }
      this.#head += 1;
    }
    // Proposals that stayed in the array would keep their commands and results alive.
    if (2 * this.#head > this.#line.length) {
      this.#line = this.#line.slice(this.#head);
      this.#head = 0;
    }
    return taken;
  }

  /** A copy of the queue. */
  list(): readonly Proposal<Result>[] {
    return this.#open();
  }

  #open(): Proposal<Result>[] {
    return this.#line.slice(this.#head).filter((proposal) => proposal.waits);
  }
}
