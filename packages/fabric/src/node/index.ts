/**
 * Node implementations of the host interfaces: clock, random source, disk, and an exclusive directory lock.
 *
 * @packageDocumentation
 */
export { download, type Download, type DownloadOptions } from "./download.ts";
export { freeBytesAt } from "./free-bytes.ts";
export { acceptRequestBeforeDrain } from "./https-keep-alive.ts";
export { keepCertificate, type KeepCertificateOptions, type ServerCredentials } from "./keep-certificate.ts";
export { type DirectoryLock, lockDirectory } from "./lock-directory.ts";
export { makeDirectories } from "./make-directories.ts";
export { nodeDisk } from "./node-disk.ts";
export { type HttpListener, serveHttp, type ServeHttpOptions } from "./serve-http.ts";
export { readJsonFile, replaceFile } from "./state-file.ts";
export { syncDirectory } from "./sync-directory.ts";
export { systemClock } from "./system-clock.ts";
export { systemRandom } from "./system-random.ts";
export { TaskThread, type TaskThreadOptions } from "./task-thread.ts";
