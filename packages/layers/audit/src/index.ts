/**
 * An audit log of JSON lines, chained by hashes and signed at intervals. Recording never fails or delays a call.
 *
 * @packageDocumentation
 */
export { fileSink } from "./file-sink.ts";
export { auditKey, type AuditKey } from "./key.ts";
export { type AuditLog, type AuditLogOptions, openAuditLog } from "./log.ts";
export { type AuditSink, ringSink } from "./sink.ts";
export type { AuditTrust, AuditVerdict } from "./verifier.ts";
export { verifyAuditDirectory, verifyAuditLines } from "./verify.ts";
