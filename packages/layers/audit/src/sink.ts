import { InvalidValueError } from "@revoada/fabric";

/** Consecutive lines of a log. */
export interface AuditBatch {
  /** One JSON object each, without a line break. Store them unchanged: the hashes are of these bytes. */
  readonly lines: readonly string[];
  readonly firstSeq: number;
  /** Set if the last line is a seal, which is the time to sync. No batch follows `stop` until the sink is opened again. */
  readonly seal: "start" | "interval" | "stop" | undefined;
  /** Signs that the log ends with this batch and, for a sink that deletes old lines, now begins at `firstKept`. */
  head(firstKept?: number): string;
}

/** What a sink remembers of its last run. */
export interface AuditSinkState {
  /** The last stored {@link AuditBatch.head}, or an empty text if there is none. Absent if the sink keeps no heads. */
  readonly head?: string;
  /** True if it was opened and did not store a `stop` afterwards. */
  readonly wasInterrupted?: boolean;
}

/** Where a log goes. Its methods may fail or take any time, but must not block the thread. */
export interface AuditSink {
  /** Called at each start of a log, until it succeeds. */
  open?(): Promise<AuditSinkState | void>;
  /** Gets one batch at a time. After a rejection it gets the same batch again. */
  append(batch: AuditBatch): Promise<void>;
  /** The stored lines, newest first. Without it the log cannot be searched, and each start begins a new chain unless `open` returns a head. */
  read?(): AsyncIterable<string> | Iterable<string>;
}

export function checkSize(maxBytes: number): void {
  if (!Number.isSafeInteger(maxBytes) || maxBytes < 4096)
    throw new InvalidValueError("maxBytes", maxBytes, "a whole number of at least 4096");
}

/** Keeps the newest lines in memory, by default about 1 MiB. */
export function ringSink(options: { readonly maxBytes?: number | undefined } = {}): { read(): string[] } & AuditSink {
  const { maxBytes = 2 ** 20 } = options;
  checkSize(maxBytes);
  const kept: string[] = [];
  let size = 0;
  return {
    async append({ lines }) {
      for (const line of lines) {
        kept.push(line);
        size += line.length;
      }
      let count = 0;
      while (size > maxBytes) size -= kept[count++]?.length ?? size;
      kept.splice(0, count);
    },
    read: () => kept.toReversed(),
  };
}
