/** For Revoada's own packages. Any release may change it. */
export { writeInBatches } from "./batches.ts";
export { bestConsistency } from "./best-consistency.ts";
export { jsonCodec } from "./codec.ts";
export { CommandRegistry } from "./command-registry.ts";
export { type Field, textField } from "./fields.ts";
export { keepLease } from "./lease.ts";
export { serveCalls } from "./protocols.ts";
export { bareFormat, flatFormat } from "./record-format.ts";
export { decodeRecord, encodeRecord, recordKey } from "./record.ts";
export { hasReplica, isLeader, isLimited, refuseLimited, untilRoles } from "./roles.ts";
export { loadBuilder } from "./schema.ts";
