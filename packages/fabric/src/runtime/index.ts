/**
 * Building blocks for pod runtimes: CRI log files, frame streams, port forwarding and the session deadline.
 *
 * @packageDocumentation
 */
export * from "./frame-stream.ts";
export { countLines, logFilesOf, readLog, type RunEnd } from "./log-reader.ts";
export * from "./port-forward.ts";
export * from "./session.ts";
