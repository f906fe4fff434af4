/** What verification and repair need of a pool. `btrfs/` implements it. */

/** One entry of a volume. */
export interface FileDigest {
  /** Relative to the volume, with one character for each byte. The root is the empty text. */
  readonly path: string;
  /** Covers type, mode, owner and contents. Or else `unreadable`, or `skipped`. */
  readonly digest: string;
  /** Covers extended attributes, ACLs and capabilities. Absent if they could not be read. */
  readonly attributes?: number | undefined;
}

/** A private snapshot. It shares no cache with its source, so reading it reads the disk and cannot disturb a stream. */
export interface Clone extends AsyncDisposable {
  /** A directory comes before its entries, which are sorted by their bytes. */
  digests(signal: AbortSignal): AsyncIterable<FileDigest>;
  /** Keeps the regular files among `paths` with their attributes, or the whole clone, with what the pool has set aside. */
  setAside(name: string, paths: readonly string[] | "all"): Promise<void>;
}

export interface ScrubResult {
  /** The blocks that Btrfs could not repair. */
  readonly badBlocks: number;
  readonly hasBadMetadata: boolean;
}

export interface Inspector {
  /** The sum of the file system's error counters. `isShared` if they also count errors outside the pool. */
  errors(): Promise<{ readonly count: number; readonly isShared: boolean }>;
  /** Checks all blocks against their checksums. Undefined if that cannot be limited to this pool and to the rate. */
  scrub(signal: AbortSignal): Promise<ScrubResult | undefined>;
  clone(source: { readonly snapshot: string } | { readonly live: number }): Promise<Clone>;
  /** Receives a full stream beside the present copies, and then calls `commit`. Its `install` replaces the snapshot of that name. */
  receiveAgain(
    snapshot: string,
    chunks: AsyncIterable<Uint8Array>,
    commit: (install: () => Promise<void>) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void>;
  /** Deletes what an interrupted verification or repair has left. */
  sweep(): Promise<void>;
}
