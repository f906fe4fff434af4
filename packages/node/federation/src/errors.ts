import { type AppliedResource, FabricError, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";

/** A member's answer, with the member's name. */
export type FromMember<Answer> = Answer & { readonly member: string };

/** The error of one member. It keeps the `code` and `retryable` of its cause. */
export class MemberError extends FabricError {
  readonly member: string;

  constructor(member: string, cause: unknown) {
    const { code, retryable } = isFabricError(cause) ? cause : { code: "FEDERATION_MEMBER_FAILED", retryable: false };
    super(code, `member ${member}: ${messageOf(cause)}`, { cause, retryable });
    this.member = member;
  }
}

/** An apply wrote only a part of its body, or failed on several members. Nothing is rolled back. */
export class ApplyIncompleteError extends FabricError {
  /** What is known to be written. A member that failed with `RAFT_OUTCOME_UNKNOWN` may have written more. */
  readonly applied: readonly FromMember<AppliedResource>[];
  readonly failures: readonly MemberError[];

  constructor(applied: readonly FromMember<AppliedResource>[], failures: readonly MemberError[]) {
    const reasons = failures.map(({ message }) => message).join("; ");
    super("FEDERATION_APPLY_INCOMPLETE", `applied ${applied.length} of the resources: ${reasons}`, {
      retryable: failures.every(({ retryable }) => retryable),
    });
    this.applied = applied;
    this.failures = failures;
  }
}

/** A member without transactions wrote the first documents of a body, and failed at the next. */
export class StoppedApplyError extends FabricError {
  readonly applied: readonly AppliedResource[];

  constructor(applied: readonly AppliedResource[], cause: FabricError) {
    super(cause.code, cause.message, { cause, retryable: cause.retryable });
    this.applied = applied;
  }
}

/** The error for a call without an answer. A write may have taken effect all the same. */
export function unanswered(effect: "read" | "write", reason: string): FabricError {
  return effect === "read"
    ? new FabricError("FEDERATION_UNREACHABLE", reason, { retryable: true })
    : new FabricError("RAFT_OUTCOME_UNKNOWN", `${reason}; the write may have taken effect`);
}

/** Resolves with undefined if the resource does not exist. */
export async function unlessMissing<Answer>(call: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) return undefined;
    throw error;
  }
}
