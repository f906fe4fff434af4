import type { WalLogStore, WalOptions } from "@revoada/consensus-raft";
import type { LogStore, RecoveredLog } from "@revoada/fabric";

/** A log opened before consensus starts, with its recovered state. */
export interface OpenedLog {
  readonly store: WalLogStore;
  readonly recovered: RecoveredLog;
}

/** Wraps an open log so that opening it again returns the recovered state without a second replay. */
export function openedLogStore({ store, recovered }: OpenedLog): WalLogStore {
  const opened: LogStore & Pick<WalLogStore, "markRefilled"> = {
    open: () => Promise.resolve(recovered),
    append: (batch) => store.append(batch),
    read: (from, to, maxBytes) => store.read(from, to, maxBytes),
    term: (index) => store.term(index),
    compact: (base) => store.compact(base),
    reset: (base, hardState) => store.reset(base, hardState),
    close: () => store.close(),
    markRefilled: () => store.markRefilled(),
    [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
  };
  return Object.defineProperty(opened, "faults", { get: () => store.faults }) as WalLogStore;
}

export const walSizes: Pick<WalOptions, "cacheBytes" | "segmentBytes"> = {
  // The replica caches the newest entries itself. A second cache would only keep them alive until the garbage collector promotes them.
  cacheBytes: 0,
  // A start verifies whole segments, including their compacted entries.
  segmentBytes: 16 * 1024 * 1024,
};
