/**
 * Helpers for faces and services. They need no Node module.
 *
 * @packageDocumentation
 */
export { alignedDelayMs } from "./aligned-timers.ts";
export { auditFields } from "./audit-fields.ts";
export { allocateBytes } from "./bytes.ts";
export { FieldReader } from "./check.ts";
export type { ByteSource } from "./chunks.ts";
export { type HostPort, splitAddress } from "./host-port.ts";
export { stringifyJson } from "./json.ts";
export { ReplicaPool, type ReplicaPoolOptions, type ReplicaRequest } from "./replica-pool.ts";
export type { TaskContext } from "./retry.ts";
export { messageOf } from "./values.ts";
export { sleep, type WaitContext } from "./wait.ts";
