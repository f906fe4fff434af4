import {
  isFabricError,
  type Clock,
  type Consensus,
  type Logger,
  type NodeId,
  type Protocol,
  type Transport,
} from "@revoada/fabric";
import { sleepOrThrow } from "@revoada/utils";
import { refusedForNow } from "./errors.ts";

/** How a node reaches the leader. */
export interface LeaderLink {
  readonly consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status">;
  readonly transport: Pick<Transport, "request">;
  /** The last known leader. */
  readonly leader: () => NodeId | undefined;
}

export interface LeaderRequest<T> {
  readonly protocol: Protocol;
  readonly payload: Uint8Array;
  readonly decode: (answer: Uint8Array) => T;
  /** Does the work locally when this node is the leader. */
  readonly onLeader?: () => Promise<T>;
  readonly signal?: AbortSignal;
  readonly timeoutMs?: number;
}

const retryPauseMs = 100;

/**
 * Sends one request to the leader. Rejects with a retryable `RAFT_NO_QUORUM` if no leader is known, and with the error that the leader answers.
 */
export async function askLeader<T>(link: LeaderLink, request: LeaderRequest<T>): Promise<T> {
  const { protocol, payload, decode, onLeader, signal, timeoutMs } = request;
  if (onLeader !== undefined && link.consensus.status().role === "leader") return onLeader();
  const leader = link.leader();
  if (leader === undefined) throw refusedForNow("RAFT_NO_QUORUM", "no leader is known");
  const answer = await link.transport.request(leader, protocol, payload, {
    ...(signal === undefined ? {} : { signal }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  });
  return decode(answer);
}

/** Repeats `work` every 100 ms while it rejects with a retryable error, as after a change of leader. `what` is for the log. */
export async function retryWhileRetryable<T>(
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
  what: string,
  signal: AbortSignal,
  work: () => Promise<T>,
): Promise<T> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await work();
    } catch (error) {
      if (signal.aborted || !isFabricError(error) || !error.retryable) throw error;
      logger.debug(`retrying: ${what}`, { error });
    }
    await pause(clock, signal);
  }
}

/** 100 ms between two attempts. Rejects with the signal's reason. */
export function pause(clock: Clock, signal: AbortSignal): Promise<void> {
  return sleepOrThrow(retryPauseMs, { clock, signal });
}
