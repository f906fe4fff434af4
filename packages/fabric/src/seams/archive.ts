/** Storage for archived segments of a chain. */
export interface ArchiveSink {
  /** The location, for display. */
  readonly place: string;
  /**
   * Stores bytes under a name; resolves once they would survive a power loss. Storing the same bytes again is no error. Rejects with
   * `CHAIN_ARCHIVE_EXISTS` if the name has other bytes, or with the storage's error. Incomplete files must not be visible.
   */
  put(name: string, bytes: Uint8Array, options: { readonly signal: AbortSignal }): Promise<void>;
  /** Reads the bytes under a name from storage. Rejects with the storage's error. */
  get(name: string, options: { readonly signal: AbortSignal }): Promise<Uint8Array>;
}

/** An archived part of the chain. */
export interface ArchivedSegment {
  /** The first and the last block. */
  readonly first: number;
  readonly last: number;
  /** The name that the sink keeps it under. */
  readonly name: string;
  readonly bytes: number;
  /** True if the cluster has dropped these blocks; false for a dry run. */
  readonly dropped: boolean;
}

/** What to archive. */
export interface ArchiveOrder {
  readonly sink: ArchiveSink;
  /** Number of newest sealed blocks to keep. At least 16 are always kept. */
  readonly keepBlocks: number;
  /** Also archives a partial segment. */
  readonly partial?: boolean;
  /** Only returns what would be archived. */
  readonly dryRun?: boolean;
}

/** Chain operations available to duties. */
export interface DutyChain {
  /**
   * Archives the next segment: writes it to the sink, reads it back, verifies it, and has the cluster drop its blocks. Resolves with undefined if
   * there are too few blocks. Rejects with the sink's error, `CHAIN_ARCHIVE_BROKEN`, `CHAIN_DROP_REFUSED` or `DUTY_LOST`; nothing was dropped then.
   */
  archive(order: ArchiveOrder, options: { readonly signal: AbortSignal }): Promise<ArchivedSegment | undefined>;
}
