/**
 * The runtime of a service: its lifecycle, typed calls and commands, versioned records and held leases.
 *
 * @packageDocumentation
 */
export { type Call, type CallContext, type CallDefinition, type CallerHost, defineCall } from "./call.ts";
export type { Codec } from "./codec.ts";
export {
  type Command,
  type CommandClient,
  type CommandDefinition,
  defineCommand,
  defineStreamCommand,
  type StreamCommand,
} from "./command.ts";
export { type HeldLease, holdLease, type HoldLeaseOptions, type LeaseHost } from "./lease.ts";
export type { CallHandler } from "./protocols.ts";
export type { RecordFormat } from "./record-format.ts";
export {
  defineRecord,
  type RecordDefinition,
  type RecordHost,
  type RecordOptions,
  type RecordTransaction,
  type ServiceRecord,
  type StoredRecord,
  transact,
} from "./record.ts";
export type { Rights } from "./roles.ts";
export {
  type Schema,
  type SchemaBuilder,
  type SchemaIssue,
  type SchemaResult,
  type StandardSchema,
  validate,
} from "./schema.ts";
export { defineService, type ServiceDefinition } from "./service.ts";
