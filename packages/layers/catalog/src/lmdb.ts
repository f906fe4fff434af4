/**
 * The durable store under the name that it had when it was an LMDB database.
 *
 * @deprecated Use `@revoada/catalog/file`.
 * @packageDocumentation
 */
export { lmdbStore, type LmdbStoreOptions } from "./store/lmdb-store.ts";
