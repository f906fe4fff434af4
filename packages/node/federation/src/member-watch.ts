import {
  isFabricError,
  type ResourceFormat,
  type ResourceList,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import type { ResourceWatchEvent } from "@revoada/fabric/internal";
import { ignore, sleep, sleepOrThrow, unlessAborted, whenAborted } from "@revoada/utils";
import { MemberError, unanswered } from "./errors.ts";
import type { Members } from "./members.ts";

/** What a watch says of one member. */
export type MemberEvent =
  | Exclude<ResourceWatchEvent, { readonly type: "reset" }>
  /** Discard what is known of this member; its state follows as `added`. */
  | { readonly type: "reset" }
  /** The member answers, and its state was delivered up to the cursor. Changes follow. */
  | { readonly type: "ready" }
  /** The member failed or hangs, and is tried again until it is `ready`. */
  | { readonly type: "failed"; readonly error: MemberError };

interface Request {
  readonly selector: ResourceSelector;
  readonly format: { readonly format?: ResourceFormat };
  readonly position: Revision | undefined;
  /** True if the consumer may hold resources from an earlier watch. */
  readonly isResumed: boolean;
}

const retryMs = 1_000;

/** Follows one member through its failures. */
export class MemberWatch {
  /** The revision to resume at, as of the last event. Undefined until the whole state was delivered. */
  position: Revision | undefined;
  readonly #members: Members;
  readonly #name: string;
  readonly #request: Request;
  #needsReset: boolean;

  constructor(members: Members, name: string, request: Request) {
    this.#members = members;
    this.#name = name;
    this.#request = request;
    this.position = request.position;
    this.#needsReset = request.isResumed;
  }

  /** Never throws, and ends when the signal aborts. */
  async *events(signal: AbortSignal): AsyncGenerator<MemberEvent, void, undefined> {
    let reportedCode: string | undefined;
    while (!signal.aborted) {
      try {
        // A position beyond the member's history is from before a loss of data.
        if (this.position !== undefined && this.position > (await this.#page(signal, { limit: 1 })).revision + 1)
          this.position = undefined;
        this.position ??= yield* this.#state(signal);
        reportedCode = undefined;
        yield { type: "ready" };
        yield* this.#changes(this.position, signal);
        this.position = undefined;
      } catch (cause) {
        if (signal.aborted) return;
        const error = cause instanceof MemberError ? cause : new MemberError(this.#name, cause);
        if (isFabricError(cause, "CATALOG_COMPACTED", "CATALOG_FUTURE_REVISION")) this.position = undefined;
        else if (error.code !== reportedCode) {
          reportedCode = error.code;
          yield { type: "failed", error };
        }
      }
      await sleep(retryMs, { clock: this.#members.clock, signal });
    }
  }

  #page(outer: AbortSignal, options: { readonly limit?: number; readonly next?: string }): Promise<ResourceList> {
    const { selector, format } = this.#request;
    return this.#members.call(this.#name, "read", outer, (member, signal) =>
      member.list(selector, { ...format, ...options, signal }),
    );
  }

  /** Lists, since the first events of a member's own watch are not in the order of revisions, and nothing marks their end. */
  async *#state(signal: AbortSignal): AsyncGenerator<MemberEvent, Revision, undefined> {
    let page = await this.#page(signal, {});
    if (this.#needsReset) yield { type: "reset" };
    this.#needsReset = true;
    for (;;) {
      for (const item of page.items) yield { type: "added", ...item };
      if (page.next === undefined) return (page.revision + 1) as Revision;
      page = await this.#page(signal, { next: page.next });
    }
  }

  /** Returns when the member no longer has the history. */
  async *#changes(fromRevision: Revision, outer: AbortSignal): AsyncGenerator<MemberEvent, void, undefined> {
    const { selector, format } = this.#request;
    const attempt = new AbortController();
    const { signal } = attempt;
    const watch = this.#members.get(this.#name).watch(selector, { ...format, fromRevision, signal });
    const events = watch[Symbol.asyncIterator]();
    const stopListening = whenAborted(outer, () => attempt.abort());
    this.#probe(signal).catch((error: unknown) => attempt.abort(error));
    try {
      for (;;) {
        const step = await unlessAborted(events.next(), signal);
        if (step.done === true) throw unanswered("read", "the watch ended");
        if (step.value.type === "reset") return;
        // Not the next revision: more events of this one may follow.
        this.position = step.value.revision;
        yield step.value;
      }
    } finally {
      stopListening();
      attempt.abort();
      // Not awaited, since the member may hang.
      events.return?.().catch(ignore("nothing more is read"));
    }
  }

  /** The watch of a member that hangs or has no quorum is only silent, but its reads fail. */
  async #probe(signal: AbortSignal): Promise<never> {
    const { clock, timeoutMs } = this.#members;
    for (;;) {
      await sleepOrThrow(timeoutMs, { clock, signal });
      await this.#page(signal, { limit: 1 });
    }
  }
}
