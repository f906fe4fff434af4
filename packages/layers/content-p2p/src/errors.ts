import { FabricError } from "@revoada/fabric";

/** Each error code of this package, and whether the same call may succeed later. */
const retryable = {
  CONTENT_NOT_FOUND: true,
  CONTENT_CORRUPT: true,
  CONTENT_HASH_MISMATCH: false,
  CONTENT_TOO_LARGE: false,
  CONTENT_NO_SPACE: true,
  CONTENT_STORAGE_FAILED: false,
  CONTENT_UNDER_REPLICATED: true,
  CONTENT_PROTOCOL: false,
  CONTENT_TIMEOUT: true,
  CONTENT_INVALID_IMAGE: false,
  CONTENT_UPSTREAM_FAILED: true,
  CONTENT_CONFLICT: true,
  CONTENT_CLOSED: false,
} as const;

/** The code of a {@link ContentError}. */
export type ContentErrorCode = keyof typeof retryable;

/** A failure to store, find or transfer content. */
export class ContentError extends FabricError {
  constructor(code: ContentErrorCode, message: string, cause?: unknown) {
    super(code, message, { retryable: retryable[code], cause });
  }
}

/** Rethrows a failed system call as a typed error, and any other error unchanged. */
export function throwStorageError(error: unknown): never {
  const { code, syscall, message } = error as NodeJS.ErrnoException;
  if (syscall === undefined) throw error;
  if (code === "ENOSPC" || code === "EDQUOT")
    throw new ContentError("CONTENT_NO_SPACE", "the disk of the content store is full", error);
  throw new ContentError("CONTENT_STORAGE_FAILED", `the content store failed: ${message}`, error);
}
