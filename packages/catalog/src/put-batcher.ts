import { type Clock, onAbort, type ProposeOptions, type Revision, type TransactionResult } from "@revoada/fabric";
import type { ConditionalPut } from "./core/conditional-put.ts";
import type { CommandOutcome } from "./core/result.ts";
import { CatalogOutcomeUnknownError } from "./errors.ts";

type PutsOutcome = Extract<CommandOutcome, { type: "puts" }>;

/** Commits a batch. Must not throw, and must encode the puts before it returns. */
type ProposePuts = (
  puts: readonly ConditionalPut[],
  options: ProposeOptions & { readonly isBatch: boolean },
) => Promise<PutsOutcome>;

interface Caller {
  readonly resolve: (result: TransactionResult) => void;
  readonly reject: (error: unknown) => void;
  readonly signal: AbortSignal | undefined;
  /** Removes the abort listener. */
  release: (() => void) | undefined;
}

/** A replica applies a command without yielding to the event loop. */
const maxPuts = 256;
const maxBytes = 48 * 1024;

/** Nearly all batches commit sooner than this, so their puts never pay for an abort listener. */
const listenAfterMs = 100;

const onePut = [{ type: "put" }] as const;
const nothing = [] as const;

/** Proposes the conditional puts of one microtask checkpoint as one command, so that they share the cost of a log entry. */
export class PutBatcher {
  readonly #clock: Clock;
  readonly #isEnabled: () => boolean;
  readonly #propose: ProposePuts;
  /** Holds the keys and values of the waiting puts. */
  #staging: ArrayBuffer | undefined;
  #puts: ConditionalPut[] = [];
  #callers: Caller[] = [];
  #bytes = 0;
  #timeoutMs: number | undefined;

  constructor(clock: Clock, isEnabled: () => boolean, propose: ProposePuts) {
    this.#clock = clock;
    this.#isEnabled = isEnabled;
    this.#propose = propose;
  }

  /** True if puts may be added. */
  accepts(): boolean {
    return this.#puts.length > 0 || this.#isEnabled();
  }

  /** Resolves like the transaction of this put, without the replaced value. */
  add(put: ConditionalPut, { signal, timeoutMs }: ProposeOptions): Promise<TransactionResult> {
    const bytes = put.key.length + put.value.length;
    if (this.#puts.length >= maxPuts || this.#bytes + bytes > maxBytes || timeoutMs !== this.#timeoutMs) this.flush();
    this.#timeoutMs = timeoutMs;
    const result = new Promise<TransactionResult>((resolve, reject) => {
      this.#callers.push({ resolve, reject, signal, release: undefined });
    });
    // The caller may reuse its buffers, so a put is either encoded now or copied.
    if (bytes > maxBytes) {
      this.#puts.push(put);
      this.flush();
    } else {
      const copy = { key: this.#stage(put.key), value: this.#stage(put.value), modRevision: put.modRevision };
      if (this.#puts.push(copy) === 1) void Promise.resolve().then(this.flush);
    }
    return result;
  }

  #stage(bytes: Uint8Array): Uint8Array {
    const start = this.#bytes;
    this.#bytes += bytes.length;
    const copy = new Uint8Array((this.#staging ??= new ArrayBuffer(maxBytes)), start, bytes.length);
    copy.set(bytes);
    return copy;
  }

  /** Proposes the waiting puts now. */
  readonly flush = (): void => {
    if (this.#puts.length === 0) return;
    const puts = this.#puts;
    const all = this.#callers;
    this.#puts = [];
    this.#callers = [];
    this.#bytes = 0;
    const isWanted = all.map(({ signal, reject }) => {
      if (signal?.aborted !== true) return true;
      reject(signal.reason);
      return false;
    });
    const callers = all.filter((_, at) => isWanted[at]);
    if (callers.length === 0) return;
    // The log can withdraw the command of a single caller while it waits for a leader, and knows whether it did.
    const signal = callers.length === 1 ? callers[0]?.signal : undefined;
    const timeoutMs = this.#timeoutMs;
    const options = {
      brief: true,
      isBatch: true,
      ...(signal && { signal }),
      ...(timeoutMs !== undefined && { timeoutMs }),
    };
    const wanted = puts.filter((_, at) => isWanted[at]);
    settle(this.#clock, callers, this.#propose(wanted, options));
  };
}

function listen(caller: Caller): void {
  const { signal, reject } = caller;
  if (signal === undefined) return;
  const giveUp = (): void => reject(new CatalogOutcomeUnknownError("transaction", { cause: signal.reason }));
  if (signal.aborted) giveUp();
  else caller.release = onAbort(signal, giveUp);
}

/** A function of its own, so that its closures do not keep the puts alive. */
function settle(clock: Clock, callers: readonly Caller[], proposal: Promise<PutsOutcome>): void {
  const cancel = callers.length > 1 ? clock.schedule(listenAfterMs, () => callers.forEach(listen)) : undefined;
  proposal.then(
    (outcome) => {
      cancel?.();
      let { revision } = outcome;
      callers.forEach(({ resolve, release }, at) => {
        const succeeded = outcome.succeeded[at] === true;
        if (succeeded) revision += 1;
        release?.();
        resolve({ succeeded, revision: revision as Revision, results: succeeded ? onePut : nothing });
      });
    },
    (error: unknown) => {
      cancel?.();
      for (const { reject, release } of callers) {
        release?.();
        reject(error);
      }
    },
  );
}
