/** For Revoada's own packages: helpers that need Node. Any release may change it. */
export { diskSpaceAt } from "../node/free-bytes.ts";
export type { HttpTlsOptions } from "../node/serve-http.ts";
export { addressesOf, connectHost } from "../outgoing/connect-host.ts";
export { type Attempt, firstSuccess } from "../outgoing/first-success.ts";
export { hostSecureContext, startTls, type StartTlsOptions } from "../outgoing/start-tls.ts";
export { isMemoryMount, isOwnMount, mountMemory, unmountMemory } from "../runtime/memory-mounts.ts";
export { isWithin, type MountEntry, parseMountTable } from "../runtime/mount-table.ts";
export { resolveMountSource } from "../runtime/pinned-path.ts";
