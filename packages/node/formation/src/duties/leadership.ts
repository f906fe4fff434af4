import type { Consensus, FabricError, Leadership, LeaseOptions, Term } from "@revoada/fabric";
import { onAbort } from "@revoada/utils";
import { askLeader, type LeaderLink } from "../ask-leader.ts";
import { refusedForNow } from "../errors.ts";
import { protocols } from "../protocols.ts";

export interface LogLeadershipOptions extends LeaderLink {
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly readBarrier: (options: LeaseOptions) => Promise<unknown>;
}

const defaultTimeoutMs = 5_000;

/** This node is not the leader, or ceased to be during the confirmation. Retryable. */
function notLeader(): FabricError {
  return refusedForNow("RAFT_NOT_LEADER", "this node does not lead");
}

/** Leadership information for leases, taken from consensus. */
export class LogLeadership implements Leadership {
  readonly #options: LogLeadershipOptions;

  constructor(options: LogLeadershipOptions) {
    this.#options = options;
  }

  term(): Term | undefined {
    const { role, term } = this.#options.consensus.status();
    return role === "leader" ? term : undefined;
  }

  onChange(listener: () => void): () => void {
    return this.#options.consensus.onChange(() => listener());
  }

  /** A read barrier proves leadership only if the term is the same before and after it. */
  async confirm(options: LeaseOptions = {}): Promise<Term> {
    const before = this.term();
    if (before === undefined) throw notLeader();
    await this.#options.readBarrier(options);
    if (this.term() !== before) throw notLeader();
    return before;
  }

  /** Gives up as soon as another leader is known, because one that was cut off never answers. */
  async ask(payload: Uint8Array, options: LeaseOptions = {}): Promise<Uint8Array> {
    const { lease } = protocols;
    const request = { protocol: lease, payload, decode: (answer: Uint8Array): Uint8Array => answer };
    options.signal?.throwIfAborted();
    const asked = this.#options.leader();
    const replaced = new AbortController();
    const unsubscribe = this.#options.consensus.onChange(({ leader }) => {
      if (leader !== undefined && leader !== asked) replaced.abort(notLeader());
    });
    const abort = (): void => replaced.abort(options.signal?.reason);
    const release = options.signal && onAbort(options.signal, abort);
    try {
      return await askLeader(this.#options, {
        timeoutMs: defaultTimeoutMs,
        ...request,
        ...options,
        signal: replaced.signal,
      });
    } finally {
      release?.();
      unsubscribe();
    }
  }
}
