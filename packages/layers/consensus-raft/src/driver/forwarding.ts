import { isFabricError, type NodeId, type Protocol } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { messageOf } from "@revoada/utils";
import { RaftBadCommandError, RaftOutcomeUnknownError } from "../errors.ts";
import {
  answerAheadMs,
  decodeForward,
  decodeOutcomes,
  decodeReadIndex,
  encodeForward,
  encodeOutcomes,
  encodeReadIndex,
  type ForwardedOutcome,
} from "../wire/forward.ts";
import type { IdentityGuard, Requester } from "./identity-guard.ts";
import type { ResolvedOptions } from "./options.ts";
import type { Proposals } from "./proposals.ts";
import type { Reads } from "./reads.ts";

/** Requests to the leader, delivered at most once. */
export const forwardProtocol: Protocol = { name: "/revoada/raft-forward/1", channel: "consensus" };

/** Forwards commands to `to` and returns the outcome of each. */
export async function forwardCommands(
  { request, groupId }: Requester,
  to: NodeId,
  commands: readonly Uint8Array[],
  timeoutMs: number,
): Promise<readonly ForwardedOutcome[]> {
  const encode = (identity?: string): Uint8Array =>
    encodeForward(groupId, { type: "propose", timeoutMs, commands }, identity);
  const answer = await request(to, forwardProtocol, encode, { timeoutMs: timeoutMs + answerAheadMs });
  try {
    return decodeOutcomes(answer, groupId, commands.length);
  } catch (error) {
    // The leader may have appended them, although its response is malformed.
    throw new RaftOutcomeUnknownError("the leader's answer could not be read", error);
  }
}

/** Asks `to` for an index that a linearizable read must have seen. */
export async function requestReadIndex(
  { request, groupId }: Requester,
  to: NodeId,
  timeoutMs: number,
): Promise<number> {
  const encode = (identity?: string): Uint8Array => encodeForward(groupId, { type: "read", timeoutMs }, identity);
  const answer = await request(to, forwardProtocol, encode, { timeoutMs });
  return decodeReadIndex(answer, groupId);
}

/** Answers another node's request, where this one leads. */
export async function answerForward<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  replica: {
    readonly proposals: Proposals<Result>;
    readonly reads: Reads;
    readonly identity: IdentityGuard | undefined;
  },
  payload: Uint8Array,
  peer: NodeId,
): Promise<Uint8Array> {
  const { groupId, limits } = options;
  const request = decodeForward(payload, groupId);
  const inquiry = replica.identity?.checkForwarded(peer, request.identity);
  if (inquiry !== undefined) await inquiry;
  const timeoutMs = Math.max(1, Math.min(request.timeoutMs, limits.proposalTimeoutMs * 10));
  if (request.type === "read")
    return encodeReadIndex(groupId, await replica.reads.wait({ timeoutMs, indexOnly: true }));
  return encodeOutcomes(groupId, await proposeAll(options, replica.proposals, { ...request, timeoutMs, peer }));
}

function proposeAll<Command, Result>(
  options: ResolvedOptions<Command, Result>,
  proposals: Proposals<Result>,
  asked: { readonly commands: readonly Uint8Array[]; readonly timeoutMs: number; readonly peer: NodeId },
): Promise<readonly ForwardedOutcome[]> {
  const { commands, timeoutMs, peer } = asked;
  return new Promise((resolve) => {
    const outcomes: ForwardedOutcome[] = Array.from({ length: commands.length });
    let open = commands.length;
    if (open === 0) resolve([]);
    const settle = (at: number, outcome: ForwardedOutcome): void => {
      outcomes[at] = outcome;
      open -= 1;
      if (open === 0) resolve(outcomes);
    };
    commands.forEach((command, at) => {
      const refuse = (error: unknown): void => settle(at, refusalOf(error));
      const bad = whyBad(options, command, peer);
      if (bad !== undefined) return refuse(bad);
      proposals.submit(
        command,
        { timeoutMs, localOnly: "at once" },
        ({ index, term, result }) => settle(at, successOf(options, index, term, result)),
        refuse,
      );
    });
  });
}

function whyBad<Command, Result>(
  { codec, mayPropose }: ResolvedOptions<Command, Result>,
  bytes: Uint8Array,
  peer: NodeId,
): Error | undefined {
  try {
    // An undecodable command in the log would stop every replica.
    const command = codec.decodeCommand(bytes);
    if (mayPropose?.(peer, command) !== false) return undefined;
  } catch (error) {
    return new RaftBadCommandError(messageOf(error), error);
  }
  return new RaftBadCommandError(`${shortId(peer)} may not propose it`);
}

/** The command was applied, even if its result cannot be encoded. */
function successOf<Result>(
  options: { readonly codec: { encodeResult(result: Result): Uint8Array } },
  index: number,
  term: number,
  result: Result,
): ForwardedOutcome {
  try {
    return { ok: true, index, term, result: options.codec.encodeResult(result) };
  } catch (error) {
    return refusalOf(new RaftOutcomeUnknownError(`its result could not be encoded: ${messageOf(error)}`));
  }
}

function refusalOf(error: unknown): ForwardedOutcome {
  if (isFabricError(error)) return { ok: false, code: error.code, message: error.message, retryable: error.retryable };
  return { ok: false, code: "RAFT_OUTCOME_UNKNOWN", message: String(error), retryable: false };
}
