/**
 * Building blocks for pod runtimes: CRI log files, frame streams, pinned paths, tmpfs mounts, port forwarding, the session deadline, pauses and the witness.
 *
 * @packageDocumentation
 */
export * from "./child-tools.ts";
export * from "./frame-stream.ts";
export { type LogCursor, logFilesOf } from "./log-cursor.ts";
export { countLines, openLog, readLog, type RunEnd } from "./log-reader.ts";
export * from "./memory-mounts.ts";
export * from "./mount-table.ts";
export * from "./pause.ts";
export * from "./pinned-path.ts";
export * from "./port-forward.ts";
export * from "./remove-tree.ts";
export * from "./session.ts";
export * from "./witness.ts";
