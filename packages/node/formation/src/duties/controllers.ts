import {
  InvalidValueError,
  type ArchiveOrder,
  type ArchiveSink,
  type Duty,
  type DutyChain,
  type DutyContext,
  type Revision,
} from "@revoada/fabric";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import { defaultHistoryLimits, defaultKeepBlocks } from "../defaults.ts";

/** Retention of catalog history. A revision is kept while `keepRevisions` or `keepMs` covers it, within `maxBytes`. */
export interface HistoryLimits {
  /** The number of newest revisions to keep; 10,000 by default. */
  readonly keepRevisions?: number;
  /** The age up to which revisions are kept, in milliseconds; 5 minutes by default. */
  readonly keepMs?: number;
  /** The size of the kept changes at most; 512 MiB by default, and less while disks are short of room. */
  readonly maxBytes?: number;
}

/** How much of the chain is kept, and where the rest is archived. */
export interface ChainLimits {
  readonly sink: ArchiveSink;
  /** The number of newest sealed blocks to keep; 10,000 by default. */
  readonly keepBlocks?: number;
}

/** How often the chain is looked at, and how long it is left alone after an archive failed. */
const chainLookMs = 5_000;
const chainRetryMs = 60_000;
/** Bounds on the check interval, which is a tenth of the retention time. */
const minLookMs = 1_000;
const maxLookMs = 60_000;
const sizeLookMs = 1_000;

/**
 * The duty `controllers`, which one master at a time holds: it compacts the catalog's history and archives the chain.
 *
 * Watchers and pages that are behind the compacted revision get a reset or `CATALOG_COMPACTED`. A revision's age counts from when this holder first
 * saw it, so after a takeover history is kept longer, never shorter.
 *
 * Where `chain` names an archive, sealed blocks are archived there, one full segment at a time, and dropped once they are verified. Without an
 * archive no block is dropped.
 */
export function controllersDuty(limits: HistoryLimits = {}, chain?: ChainLimits): Duty {
  const { keepRevisions, keepMs, maxBytes } = { ...defaultHistoryLimits, ...limits };
  const keepBlocks = chain?.keepBlocks ?? defaultKeepBlocks;
  for (const [name, value] of Object.entries({ keepRevisions, keepMs, maxBytes, keepBlocks }))
    if (!Number.isSafeInteger(value) || value < 1) throw new InvalidValueError(name, value, "a whole number from 1");
  return {
    name: "controllers",
    kind: "singleton",
    // A late compaction repeats what its successor would do, and the state machine checks every drop of blocks.
    revokeOnEviction: true,
    start: async (context) => {
      const loops = [compactHistory(context, keepRevisions, keepMs), trimHistory(context, maxBytes)];
      if (chain !== undefined && context.chain !== undefined)
        loops.push(archiveChain(context, context.chain, { sink: chain.sink, keepBlocks }));
      return {
        async [Symbol.asyncDispose](): Promise<void> {
          await Promise.all(loops.map(async (loop) => loop[Symbol.asyncDispose]()));
        },
      };
    },
  };
}

/** Runs `step` after `firstMs`, and again after each pause that it resolves with. Disposal waits for a running step. */
function repeat({ clock, signal }: DutyContext, firstMs: number, step: () => Promise<number>): AsyncDisposable {
  let cancel: (() => void) | undefined;
  let working: Promise<void> | undefined;
  const schedule = (afterMs: number): void => {
    if (!signal.aborted) cancel = clock.schedule(afterMs, () => void (working = step().then(schedule)));
  };
  schedule(firstMs);
  return {
    async [Symbol.asyncDispose]() {
      cancel?.();
      await working;
    },
  };
}

/** Puts one segment after another away, for as long as there are full ones. */
function archiveChain(context: DutyContext, chain: DutyChain, order: ArchiveOrder): AsyncDisposable {
  const { signal, logger, metrics } = context;
  const failures = new TaskFailures("archiving failed, blocks are kept", {
    ...context,
    logger: logger.child({ place: order.sink.place }),
    expectedLevel: "warn",
  });
  return repeat(context, chainLookMs, async () => {
    try {
      const segment = await chain.archive(order, { signal });
      if (segment !== undefined)
        metrics.count("revoada_cluster_chain_archived_blocks_total", segment.last - segment.first + 1);
      failures.clear();
      return chainLookMs;
    } catch (error) {
      if (signal.aborted) return chainRetryMs;
      metrics.count("revoada_cluster_chain_archive_failures_total");
      failures.record(error);
      return chainRetryMs;
    }
  });
}

function compactHistory(context: DutyContext, keepRevisions: number, keepMs: number): AsyncDisposable {
  const { catalog, clock, signal } = context;
  const everyMs = Math.min(maxLookMs, Math.max(minLookMs, Math.floor(keepMs / 10)));
  /** When which revision was the newest, oldest first. */
  let seen = [{ atMs: clock.monotonicMs(), revision: catalog.revision() }];
  const failures = new TaskFailures("compaction failed", context);
  return repeat(context, everyMs, async () => {
    if (signal.aborted) return everyMs;
    const nowMs = clock.monotonicMs();
    seen.push({ atMs: nowMs, revision: catalog.revision() });
    const old = seen.findLastIndex(({ atMs }) => atMs <= nowMs - keepMs);
    seen = seen.slice(Math.max(0, old));
    const aged = old < 0 ? 0 : (seen[0]?.revision ?? 0);
    const floor = Math.min(aged, catalog.revision() - keepRevisions);
    try {
      if (floor > catalog.compactedRevision()) await compact(context, floor as Revision);
      failures.clear();
    } catch (error) {
      failures.record(error);
    }
    return everyMs;
  });
}

function trimHistory(context: DutyContext, maxBytes: number): AsyncDisposable {
  const { catalog, signal } = context;
  const failures = new TaskFailures("compaction failed", context);
  return repeat(context, sizeLookMs, async () => {
    try {
      await catalog.trimHistory?.(maxBytes, { signal });
      failures.clear();
    } catch (error) {
      failures.record(error);
    }
    return alignedDelayMs(sizeLookMs, context.clock);
  });
}

async function compact({ catalog, signal, logger, metrics }: DutyContext, floor: Revision): Promise<void> {
  await catalog.compact(floor, { signal });
  metrics.count("revoada_cluster_compactions_total");
  logger.info("compacted history", { revision: floor });
}
