import { InvalidValueError, type MachineStore } from "@revoada/fabric";
import { fileStore, type FileStoreOptions } from "./file-store.ts";

/**
 * How {@link lmdbStore} is opened.
 *
 * @deprecated Use `FileStoreOptions` of `@revoada/catalog/file`.
 */
export interface LmdbStoreOptions extends FileStoreOptions {
  /** Has no effect: the file is not mapped into memory any more. */
  readonly mapSizeBytes?: number;
  /** Has no effect: a flush that does not fit leaves everything as it was, and can be repeated. */
  readonly freeBytes?: () => Promise<number>;
}

/**
 * Opens the store of a directory, as `fileStore` does.
 *
 * @deprecated Use `fileStore` of `@revoada/catalog/file`.
 */
export async function lmdbStore(options: LmdbStoreOptions): Promise<MachineStore> {
  const { mapSizeBytes = 1, freeBytes: _freeBytes, ...rest } = options;
  if (!(Number.isSafeInteger(mapSizeBytes) && mapSizeBytes > 0))
    throw new InvalidValueError("mapSizeBytes", mapSizeBytes, "a positive number of bytes");
  return fileStore(rest);
}
