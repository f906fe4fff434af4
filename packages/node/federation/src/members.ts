import { type Clock, type Face, InvalidValueError, type ResourceRef, type Revision } from "@revoada/fabric";
import { isRecord, onAbort, unlessAborted } from "@revoada/utils";
import { MemberError, unanswered } from "./errors.ts";

/** A cluster with the five verbs of a `Face`: a `Cluster`, a node's `cluster`, a `controlClient` or a {@link remoteCluster}. */
export interface Member extends Pick<Face, "apply" | "get" | "list" | "watch"> {
  delete(
    ref: ResourceRef,
    options?: { readonly ifRevision?: Revision; readonly signal?: AbortSignal },
  ): Promise<unknown>;
}

const verbs = ["apply", "get", "list", "delete", "watch"] as const;
const namePattern = /^[a-z0-9][\w.-]{0,62}$/i;

/** The members of a federation, and calls to them under a deadline. */
export class Members {
  /** Sorted, so that nothing depends on the order in which they were given. */
  readonly names: readonly string[];
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly #byName: ReadonlyMap<string, Member>;

  constructor(members: Readonly<Record<string, Member>>, clock: Clock, timeoutMs: number) {
    if (!isRecord(members) || Object.keys(members).length === 0)
      throw new InvalidValueError("members", members, "an object with at least one cluster by name");
    if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > 3_600_000)
      throw new InvalidValueError("timeoutMs", timeoutMs, "a whole number from 1 to 3600000");
    this.#byName = new Map(Object.entries(members));
    for (const [name, member] of this.#byName) {
      if (!namePattern.test(name))
        throw new InvalidValueError("members", name, "a name of 1 to 63 letters, digits and inner . _ -");
      if (!isRecord(member) || verbs.some((verb) => typeof member[verb] !== "function"))
        throw new InvalidValueError(`members.${name}`, member, `a cluster with ${verbs.join(", ")}`);
    }
    this.names = [...this.#byName.keys()].toSorted();
    this.clock = clock;
    this.timeoutMs = timeoutMs;
  }

  /** Throws `FABRIC_INVALID_VALUE` for an unknown name, which came from `path`. */
  get(name: string, path = "member"): Member {
    const member = this.#byName.get(name);
    if (member === undefined) throw new InvalidValueError(path, name, `one of the members ${this.names.join(", ")}`);
    return member;
  }

  /** Rejects with a {@link MemberError} or the reason of `signal`, in time even if the member ignores its own signal. */
  async call<Answer>(
    name: string,
    effect: "read" | "write",
    signal: AbortSignal | undefined,
    work: (member: Member, signal: AbortSignal) => Promise<Answer>,
  ): Promise<Answer> {
    signal?.throwIfAborted();
    const call = new AbortController();
    const stopListening = signal && onAbort(signal, () => call.abort(signal.reason));
    const cancelTimer = this.clock.schedule(this.timeoutMs, () =>
      call.abort(unanswered(effect, `no answer within ${this.timeoutMs} ms`)),
    );
    try {
      return await unlessAborted(work(this.get(name), call.signal), call.signal);
    } catch (error) {
      signal?.throwIfAborted();
      throw new MemberError(name, error);
    } finally {
      cancelTimer();
      stopListening?.();
    }
  }
}
