/** A restore puts this file into a volume that was copied under a running program, and no pod starts on it. Moves and backups carry it along. */
export const unsoundMark = ".revoada-unsound";
