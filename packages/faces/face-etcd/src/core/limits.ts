const mebibyte = 1_048_576;

/** The release whose behaviour is served. kube-apiserver relies on progress requests from 3.5.13 on. */
export const etcdVersion = "3.5.16";

/** etcd's default of `--max-request-bytes`. Here it bounds the values of a request. */
export const maxValueBytes: number = 1.5 * mebibyte;
/** The largest message that etcd receives, and the size of its watch fragments. */
export const maxMessageBytes: number = 2 * mebibyte;
/** etcd's default of `--max-txn-ops`. */
export const maxOperations = 128;
/** The part of a range that is read at once. */
export const pageBytes: number = mebibyte;
export const pageEntries = 2_048;
/** The memory of a watch beside its keys, and of an entry that waits to be sorted beside its key and value. */
export const watchBytes = 7_168;
export const heldEntryBytes = 512;

/** Calls without a credential have limits of their own, so that they cannot crowd out the others. */
export const maxAnonymousCalls = 256;
export const maxAnonymousBytes = 16_384;
export const maxAnonymousConnections = 1_024;
export const maxAnonymousRequests = 8_192;

/** What one listener may hold. etcd has no such limits, and runs out of memory instead. */
export interface Capacity {
  readonly connections: number;
  readonly calls: number;
  readonly watchesBytes: number;
  /** The requests of all calls in progress. */
  readonly receivedBytes: number;
  /** The responses that clients have yet to read. */
  readonly unsentBytes: number;
  /** The results that cannot be streamed, together; and the events of one revision. */
  readonly resultBytes: number;
}

/** Each limit stands for a quarter of the memory of the face's thread. */
export function capacityOf({
  memoryBytes = 1_024 * mebibyte,
}: {
  readonly memoryBytes?: number | undefined;
}): Capacity {
  const share = Math.max(Math.floor(memoryBytes / 4), 64 * mebibyte);
  return {
    connections: Math.floor(share / 16_384),
    calls: Math.floor(share / 8_192),
    watchesBytes: share,
    receivedBytes: share,
    unsentBytes: Math.max(share, 128 * mebibyte),
    resultBytes: Math.max(share, 128 * mebibyte),
  };
}
