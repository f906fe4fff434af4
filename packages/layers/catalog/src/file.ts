/**
 * The durable, file-backed store of the state machine.
 *
 * @packageDocumentation
 */
export { fileStore, type FileStoreOptions } from "./store/file-store.ts";
