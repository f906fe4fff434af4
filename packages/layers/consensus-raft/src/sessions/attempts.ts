import { isFabricError, type Clock, type Committed } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { RaftNoQuorumError, RaftOutcomeUnknownError, RaftSessionSequenceError } from "../errors.ts";
import type { Answer } from "./answer.ts";
import type { Envelope } from "./core/envelope.ts";

/** Dependencies of a session. */
export interface SessionDependencies<Command, Result> {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** Default timeout of a call. */
  readonly timeoutMs: number;
  decodeResult(bytes: Uint8Array): Result;
  propose(
    envelope: Envelope<Command>,
    options: { readonly signal?: AbortSignal; readonly timeoutMs: number },
  ): Promise<Committed<Answer<Result>>>;
}

/** The deadline and signal of one call. */
export interface CallBounds {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

/** The final answer of a call, and whether an earlier attempt may have been applied. */
export interface Settled<Result> {
  readonly committed: Committed<Answer<Result>>;
  readonly wasUnknown: boolean;
}

/** Transient refusals that append nothing. */
const passing = ["RAFT_NO_QUORUM", "RAFT_BACKPRESSURE", "RAFT_NOT_LEADER", "RAFT_SESSION_SEQUENCE"];

/** Election timeouts after which an attempt is retried. The session deduplicates it. */
const attemptElections = 10;

/** After an attempt with an unknown outcome, every error is an unknown outcome. */
export function definiteUnless(wasUnknown: boolean, error: unknown): unknown {
  if (!wasUnknown || isFabricError(error, "RAFT_OUTCOME_UNKNOWN")) return error;
  return new RaftOutcomeUnknownError("an earlier attempt was not answered, and the last one was refused", error);
}

/** Retries a proposal within `bounds`, with a fresh envelope each time. */
export async function untilAnswered<Command, Result>(
  ground: SessionDependencies<Command, Result>,
  envelopeNow: () => Envelope<Command>,
  bounds: CallBounds,
): Promise<Settled<Result>> {
  const { clock, electionTimeoutMs } = ground;
  const { signal, deadlineMs } = bounds;
  const sinceMs = clock.monotonicMs();
  let wasUnknown = false;
  let last: unknown;
  for (let pauseMs = electionTimeoutMs / 5; ; pauseMs = Math.min(2 * pauseMs, electionTimeoutMs)) {
    const leftMs = deadlineMs - clock.monotonicMs();
    if (signal?.aborted === true) throw definiteUnless(wasUnknown, signal.reason);
    if (leftMs <= 0) throw definiteUnless(wasUnknown, last ?? new RaftNoQuorumError("proposal", deadlineMs - sinceMs));
    const timeoutMs = Math.min(leftMs, attemptElections * electionTimeoutMs);
    try {
      const committed = await ground.propose(
        envelopeNow(),
        signal === undefined ? { timeoutMs } : { timeoutMs, signal },
      );
      if (committed.result.kind !== "refused" || committed.result.reason !== "window") return { committed, wasUnknown };
      last = new RaftSessionSequenceError(0, 0, "is too far beyond what was acknowledged");
    } catch (error) {
      last = error;
      if (isFabricError(error, "RAFT_OUTCOME_UNKNOWN")) wasUnknown = true;
      else if (!isFabricError(error, ...passing)) throw definiteUnless(wasUnknown, error);
    }
    await sleep(Math.min(pauseMs, Math.max(0, deadlineMs - clock.monotonicMs())), { clock, signal });
  }
}
