/** For Revoada's own packages. Any release may change it. */
export type { AuditStatus } from "./log.ts";
export { type AuditQuery, parseAuditQuery } from "./query.ts";
export { type AuditRecord, encodingAuditor, parseAuditRecord } from "./record.ts";
