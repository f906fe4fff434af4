import type { ApplyContext, Clock, ClusterId, Leadership, Logger, LogIndex, MachineStore, Term } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { refuseAsync, refuseUnknownToLayer } from "@revoada/utils";
import { catalog, type CatalogFront } from "./catalog.ts";
import { LeaseNotLeaderError } from "./errors.ts";
import { catalogMachine } from "./machine.ts";
import { memoryStore } from "./store/memory-store.ts";
import type { WatchLimits } from "./watch-hub.ts";

/** Options of {@link localCatalog}. */
export interface LocalCatalogOptions {
  /** Default: a memory store. The caller closes it. */
  readonly store?: MachineStore;
  readonly clock?: Clock;
  /** Called for each write. Returning false rejects it as read-only. */
  readonly writable?: () => boolean;
  readonly watch?: WatchLimits;
  readonly logger?: Logger;
}

/** Placeholder cluster id. */
const noCluster = "0".repeat(64) as ClusterId;

const onlyTerm = 1 as Term;

/** A single process is always the leader. */
const alone: Leadership = {
  term: () => onlyTerm,
  onChange: () => () => undefined,
  confirm: async () => onlyTerm,
  ask: async () => {
    throw new LeaseNotLeaderError();
  },
};

/**
 * Creates a catalog of one process with no log: each command is applied at once. For tests, examples and tools.
 *
 * @example
 * ```ts
 * using catalog = localCatalog();
 * await catalog.txn({ compare: [], then: [{ type: "put", key, value }], else: [] });
 * ```
 */
export function localCatalog(options: LocalCatalogOptions = {}): CatalogFront {
  refuseUnknownToLayer("localCatalog", options, ["store", "clock", "writable", "watch", "logger"]);
  refuseAsync("localCatalog", options, ["writable"]);
  const machine = catalogMachine();
  const store = options.store ?? memoryStore();
  machine.restored(store);
  let index = 0;
  return catalog({
    machine,
    store,
    clock: options.clock ?? systemClock(),
    leadership: alone,
    readBarrier: async () => {},
    mayBatch: () => true,
    mayUseSpaces: () => true,
    mayUseSpaceTrees: () => true,
    propose: async (command, { signal }) => {
      signal?.throwIfAborted();
      const context: ApplyContext = {
        clusterId: noCluster,
        index: ++index as LogIndex,
        term: onlyTerm,
        timeMs: 0,
        writable: options.writable?.() ?? true,
      };
      const result = store.transact((transaction) => machine.apply(transaction, command, context));
      machine.committed();
      if (store.durable) await store.flush();
      return result;
    },
    ...(options.watch === undefined ? {} : { watch: options.watch }),
    ...(options.logger === undefined ? {} : { logger: options.logger }),
  });
}
