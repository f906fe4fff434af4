import { parseNodeId } from "@revoada/fabric";
import type { RunAnswer, RunClaim } from "../core/runs.ts";
import type { TermStart } from "../core/types.ts";
import { RaftBadFrameError } from "../errors.ts";
import { encodeFrameValue, frameVersion, openFrame } from "./cbor.ts";
import { identityField, readIdentityField } from "./identity.ts";
import { storeOf } from "./messages.ts";

const stages = ["asking", "refilling", "admitted"] as const satisfies readonly RunClaim["stage"][];
const verdicts = ["granted", "outdated", "duplicate", "wait", "ask"] as const satisfies readonly RunAnswer["verdict"][];
/** Hexadecimal digits of a run's id. */
const runIdLength = 32;

export function encodeClaim(groupId: Uint8Array, claim: RunClaim, identity?: string): Uint8Array {
  const { storeId, run, previousId, lastIndex, heldIndex, stage } = claim;
  const fields = [storeId, run.number, run.id, previousId, lastIndex, heldIndex, stages.indexOf(stage)];
  return encodeFrameValue([frameVersion, groupId, ...fields, ...identityField(identity)]);
}

/** Throws `RAFT_BAD_FRAME`. */
export function decodeClaim(bytes: Uint8Array, groupId: Uint8Array): RunClaim & { readonly identity?: string } {
  const frame = openFrame(bytes, groupId, "a claim");
  const claim = {
    storeId: storeOf(frame.text(32)),
    run: { number: frame.counter(), id: frame.text(runIdLength) },
    previousId: frame.text(runIdLength),
    lastIndex: frame.counter(),
    heldIndex: frame.counter(),
    stage: frame.oneOf(stages),
    ...readIdentityField(frame),
  };
  frame.finish();
  return claim;
}

export function encodeRunAnswer(groupId: Uint8Array, answer: RunAnswer): Uint8Array {
  const byLeader = answer.verdict === "granted" && answer.byLeader;
  const newestRun = answer.verdict === "outdated" ? answer.newestRun : 0;
  const leader = answer.verdict === "ask" ? answer.leader : "";
  const fields = [verdicts.indexOf(answer.verdict), byLeader, newestRun, leader];
  return encodeFrameValue([frameVersion, groupId, ...fields]);
}

/** Throws `RAFT_BAD_FRAME`. */
export function decodeRunAnswer(bytes: Uint8Array, groupId: Uint8Array): RunAnswer {
  const frame = openFrame(bytes, groupId, "the answer to a claim");
  const verdict = frame.oneOf(verdicts);
  const byLeader = frame.boolean();
  const newestRun = frame.counter();
  const leader = frame.text(64);
  frame.finish();
  switch (verdict) {
    case "granted":
      return { verdict, byLeader };
    case "outdated":
      return { verdict, newestRun };
    case "ask":
      return { verdict, leader: nodeOf(leader) };
    default:
      return { verdict };
  }
}

/** The most terms that a replica remembers and sends. */
export const maxTermStarts = 128;

export function encodeTermStarts(groupId: Uint8Array, starts: readonly TermStart[]): Uint8Array {
  return encodeFrameValue([
    frameVersion,
    groupId,
    starts.length,
    ...starts.flatMap(({ index, term }) => [index, term]),
  ]);
}

/** Throws `RAFT_BAD_FRAME`. */
export function decodeTermStarts(bytes: Uint8Array, groupId: Uint8Array): readonly TermStart[] {
  const frame = openFrame(bytes, groupId, "a history of terms");
  const length = frame.counter();
  if (length > maxTermStarts) throw new RaftBadFrameError(`a history of ${length} terms`);
  const starts = Array.from({ length }, () => ({ index: frame.counter(), term: frame.counter() }));
  frame.finish();
  return starts;
}

function nodeOf(text: string): ReturnType<typeof parseNodeId> {
  try {
    return parseNodeId(text);
  } catch {
    throw new RaftBadFrameError("the answer to a claim names no node");
  }
}
