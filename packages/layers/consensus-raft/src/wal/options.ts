import { type Clock, type Disk, InvalidValueError, type Logger, type Metrics, type Random } from "@revoada/fabric";
import { refuseUnknownToLayer } from "@revoada/utils";
import { maxGroupIdBytes, maxSegmentBytes } from "./format.ts";

const minSegmentBytes = 4096;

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

const optionNames: readonly (keyof WalOptions)[] = [
  "disk",
  "directory",
  "random",
  "groupId",
  "segmentBytes",
  "allocateBytes",
  "cacheBytes",
  "flushBytes",
  "logger",
  "metrics",
  "clock",
];

/** Throws `FABRIC_INVALID_VALUE` where an option is unknown or out of range. */
export function checkOptions(options: WalOptions): WalOptions {
  refuseUnknownToLayer("wal", options, optionNames);
  if (options.directory === "" || options.directory === ".") {
    throw new InvalidValueError("directory", options.directory, "a directory of the log's own");
  }
  checkBytes("segmentBytes", options.segmentBytes, minSegmentBytes, maxSegmentBytes / 4);
  checkBytes("allocateBytes", options.allocateBytes, minSegmentBytes, options.segmentBytes ?? 64 << 20);
  checkBytes("cacheBytes", options.cacheBytes, 0, Number.MAX_SAFE_INTEGER);
  checkBytes("flushBytes", options.flushBytes, 1, maxSegmentBytes / 4);
  if ((options.groupId?.length ?? 0) > maxGroupIdBytes) {
    throw new InvalidValueError("groupId", options.groupId, `at most ${maxGroupIdBytes} bytes`);
  }
  return options;
}

function checkBytes(path: string, value: number | undefined, from: number, to: number): void {
  if (value === undefined || (Number.isSafeInteger(value) && value >= from && value <= to)) return;
  throw new InvalidValueError(path, value, `an integer from ${from} to ${to}`);
}
