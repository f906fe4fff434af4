/** Options of `standbyVolumes()`. */
export interface StandbyOptions {
  /** A directory on a Btrfs file system, for new pools. By default each pool is a file in the data directory. */
  readonly poolDirectory?: string | undefined;
  /** The most that this node sends, and the most that it receives, for all copies together. Default: 50 MiB. */
  readonly bytesPerSecond?: number | undefined;
}

/** In the data directory. */
export const standbyFolder = "standby";
