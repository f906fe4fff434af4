import { silentLogger, silentMetrics } from "@revoada/fabric";
import { GroupLog } from "./group-log.ts";
import { checkOptions, type WalOptions } from "./options.ts";
import { WalStore, type WalLogStore } from "./store.ts";
import { WalEngine, type EngineOptions } from "./wal-engine.ts";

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
