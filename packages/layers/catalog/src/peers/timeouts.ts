/** Timeout of a read, per replica. */
export const readTimeoutMs = 15_000;
/** Default timeout of a write. */
export const writeTimeoutMs = 10_000;
/** Allowance for network delay, added to the replica's timeout. */
export const transitMs = 2_000;
