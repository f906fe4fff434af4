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
/** The largest result that cannot be streamed: of a sorted range, or of a transaction. */
export const maxResultBytes: number = 32 * mebibyte;
/** The requests of all calls in progress. */
export const maxReceivedBytes: number = 64 * mebibyte;
/** The responses that clients have yet to read. */
export const maxUnsentBytes: number = 128 * mebibyte;

export const maxConnections = 4_096;
export const maxCalls = 8_192;
export const maxWatches = 8_192;
/** Calls without a credential have limits of their own, so that they cannot crowd out the others. */
export const maxAnonymousCalls = 256;
export const maxAnonymousBytes = 16_384;
export const maxAnonymousConnections = 1_024;
