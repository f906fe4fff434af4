import type { Clock, ProposeOptions, Revision, TransactionResult } from "@revoada/fabric";
import { onAbort } from "@revoada/utils";
import type { ConditionalPut } from "./core/conditional-put.ts";
import type { HintReader, PutHints } from "./core/put-hints.ts";
import type { CommandOutcome } from "./core/result.ts";
import { CatalogOutcomeUnknownError } from "./errors.ts";

type PutsOutcome = Extract<CommandOutcome, { type: "puts" }>;

/** Commits a batch. Must not throw, and must encode the puts before it returns. */
type ProposePuts = (
  puts: readonly ConditionalPut[],
  hints: PutHints | undefined,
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

export interface PutBatcherOptions {
  readonly clock: Clock;
  readonly isEnabled: () => boolean;
  /** Called for each batch. Returns undefined if it must not carry hints. */
  readonly hintReader: () => HintReader | undefined;
  readonly propose: ProposePuts;
}

interface Batch {
  readonly puts: ConditionalPut[];
  readonly callers: Caller[];
  readonly hints: HintReader | undefined;
  readonly timeoutMs: number | undefined;
  bytes: number;
}

/** Proposes the conditional puts of one microtask checkpoint as one command, so that they share the cost of a log entry. */
export class PutBatcher {
  readonly #options: PutBatcherOptions;
  /** Holds the keys and values of the waiting puts. */
  #staging: ArrayBuffer | undefined;
  #batch: Batch | undefined;

  constructor(options: PutBatcherOptions) {
    this.#options = options;
  }

  /** True if puts may be added. */
  accepts(): boolean {
    return this.#batch !== undefined || this.#options.isEnabled();
  }

  /** Resolves like the transaction of this put, without the replaced value. */
  add(put: ConditionalPut, { signal, timeoutMs }: ProposeOptions): Promise<TransactionResult> {
    const bytes = put.key.length + put.value.length;
    return new Promise((resolve, reject) => {
      const batch = this.#batchFor(bytes, timeoutMs);
      // First, because it throws if the store is closed or damaged.
      batch.hints?.add(put);
      batch.callers.push({ resolve, reject, signal, release: undefined });
      // The caller may reuse its buffers, so a put is either encoded now or copied.
      if (bytes > maxBytes) {
        batch.puts.push(put);
        return this.flush();
      }
      const key = this.#stage(batch, put.key);
      const value = this.#stage(batch, put.value);
      batch.puts.push({ key, value, modRevision: put.modRevision });
    });
  }

  #batchFor(bytes: number, timeoutMs: number | undefined): Batch {
    while (this.#batch !== undefined && !fits(this.#batch, bytes, timeoutMs)) this.flush();
    if (this.#batch !== undefined) return this.#batch;
    void Promise.resolve().then(this.flush);
    return (this.#batch = { puts: [], callers: [], hints: this.#options.hintReader(), timeoutMs, bytes: 0 });
  }

  #stage(batch: Batch, bytes: Uint8Array): Uint8Array {
    const copy = new Uint8Array((this.#staging ??= new ArrayBuffer(maxBytes)), batch.bytes, bytes.length);
    batch.bytes += bytes.length;
    copy.set(bytes);
    return copy;
  }

  /** Proposes the waiting puts now. */
  readonly flush = (): void => {
    const batch = this.#batch;
    if (batch === undefined) return;
    this.#batch = undefined;
    const { puts, callers, hints } = withoutAborted(batch);
    if (callers.length === 0) return;
    // The log can withdraw the command of a single caller while it waits for a leader, and knows whether it did.
    const signal = callers.length === 1 ? callers[0]?.signal : undefined;
    const { timeoutMs } = batch;
    const options = {
      brief: true,
      isBatch: true,
      ...(signal && { signal }),
      ...(timeoutMs !== undefined && { timeoutMs }),
    };
    settle(this.#options.clock, callers, this.#options.propose(puts, hints, options));
  };
}

function fits(batch: Batch, bytes: number, timeoutMs: number | undefined): boolean {
  return batch.puts.length < maxPuts && batch.bytes + bytes <= maxBytes && batch.timeoutMs === timeoutMs;
}

/** Rejects the callers that have aborted, and returns the rest of the batch. */
function withoutAborted({
  puts,
  callers,
  hints,
}: Batch): Pick<Batch, "puts" | "callers"> & { readonly hints: PutHints | undefined } {
  if (!callers.some(isAborted)) return { puts, callers, hints: hints?.hints() };
  for (const { reject, signal } of callers.filter(isAborted)) reject(signal?.reason);
  const isWanted = (at: number): boolean => !isAborted(callers[at] as Caller);
  return {
    puts: puts.filter((_, at) => isWanted(at)),
    callers: callers.filter((_, at) => isWanted(at)),
    hints: hints?.hints(isWanted),
  };
}

function isAborted({ signal }: Caller): boolean {
  return signal?.aborted === true;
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
