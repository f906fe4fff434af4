/**
 * An audit log of JSON lines, chained by hashes and signed at intervals. Recording never fails or delays a call.
 *
 * @packageDocumentation
 */
export { fileSink } from "./file-sink.ts";
export { type AuditKey, auditKey } from "./key.ts";
export { type AuditLog, type AuditLogOptions, type AuditStatus, openAuditLog } from "./log.ts";
export { type AuditQuery, parseAuditQuery } from "./query.ts";
export { type AuditRecord, encodingAuditor, parseAuditRecord } from "./record.ts";
export { type AuditBatch, type AuditSink, type AuditSinkState, ringSink } from "./sink.ts";
export type { AuditTrust, AuditVerdict } from "./verifier.ts";
export { verifyAuditDirectory, verifyAuditLines } from "./verify.ts";
