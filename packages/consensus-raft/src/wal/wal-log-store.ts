import {
  silentLogger,
  silentMetrics,
  type Clock,
  type Disk,
  type Logger,
  type Metrics,
  type Random,
} from "@revoada/fabric";
import { checkOptions } from "./check-batch.ts";
import { GroupLog } from "./group-log.ts";
import { WalStore, type WalLogStore } from "./store.ts";
import { WalEngine, type EngineOptions } from "./wal-engine.ts";

/** Options of {@link walLogStore}. */
export interface WalOptions {
  readonly disk: Disk;
  /** Where on the disk; made if it is missing. `wal` by default. */
  readonly directory?: string;
  readonly random: Random;
  /** The cluster or group id, at most 32 bytes. A log with another id is rejected. */
  readonly groupId?: Uint8Array;
  /** When a new segment is begun; 64 MiB by default. */
  readonly segmentBytes?: number;
  /** By how much a segment is filled with zeros ahead of need; 4 MiB by default, at most a segment. */
  readonly allocateBytes?: number;
  /** Memory for the newest durable entries. Default: 256 KiB; a replica has its own cache in front of this one. */
  readonly cacheBytes?: number;
  /** Maximum size of a flush, unless a single batch is larger. Default: 8 MiB. */
  readonly flushBytes?: number;
  readonly logger?: Logger;
  readonly metrics?: Metrics;
  /** Lets the log measure its syncs. */
  readonly clock?: Clock;
}

/** Options with every default filled in. */
export function engineOptions(
  options: Omit<WalOptions, "groupId">,
  shared: boolean,
  groupId: Uint8Array,
): EngineOptions {
  const { disk, random, clock } = options;
  return {
    disk,
    random,
    groupId,
    shared,
    directory: options.directory ?? "wal",
    segmentBytes: options.segmentBytes ?? 64 << 20,
    allocateBytes: options.allocateBytes ?? Math.min(options.segmentBytes ?? 64 << 20, 4 << 20),
    cacheBytes: options.cacheBytes ?? 256 << 10,
    flushBytes: options.flushBytes ?? 8 << 20,
    logger: options.logger ?? silentLogger,
    metrics: options.metrics ?? silentMetrics,
    ...(clock === undefined ? {} : { clock }),
  };
}

/**
 * Creates a write-ahead log on a {@link Disk}, with group commit.
 *
 * Appended entries are readable at once and durable when `append` resolves. Payloads are not copied and must not be
 * modified.
 *
 * `open` rejects with `LOG_NEWER_FORMAT`, `LOG_OTHER_CLUSTER`, `LOG_FULL`, or `LOG_CORRUPT` if no file is readable; a
 * partly corrupt log opens as `corrupt`. `append` rejects with `LOG_FULL` (retryable), `LOG_INVALID_BATCH`, or
 * permanently with `LOG_FAILED` after a failed write or sync. `read` rejects with `LOG_COMPACTED` or `LOG_CORRUPT`.
 */
export function walLogStore(options: WalOptions): WalLogStore {
  const resolved = engineOptions(checkOptions(options), false, options.groupId ?? new Uint8Array(0));
  return new WalStore({
    async acquire() {
      const engine = await WalEngine.open(resolved);
      return new GroupLog(engine, engine.image.only);
    },
    async release(log) {
      log.detach();
      await log.engine.close();
    },
  });
}
