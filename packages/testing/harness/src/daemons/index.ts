/**
 * Daemons as child processes, clusters of them, and their clients.
 *
 * @packageDocumentation
 */
export { Daemon, type DaemonClient, type DaemonHost } from "./daemon.ts";
export { Fleet, type FleetOptions, isWhole, type Observed } from "./fleet.ts";
export { addressOf, PodWatch } from "./pod-watch.ts";
export { Visitors } from "./visitors.ts";
export { isDefiniteRefusal, readEntries, Writers, writtenNamespace } from "./writers.ts";
