/**
 * Node implementations of the host interfaces: clock, random source, disk, and an exclusive directory lock.
 *
 * @packageDocumentation
 */
export { ByteReader } from "./byte-reader.ts";
export { type DirectoryLock, DirectoryLockedError, lockDirectory } from "./lock-directory.ts";
export { type Download, download, type DownloadOptions } from "./download.ts";
export { diskSpaceAt, freeBytesAt } from "./free-bytes.ts";
export { acceptRequestBeforeDrain } from "./https-keep-alive.ts";
export { keepCertificate, type KeepCertificateOptions, type ServerCredentials } from "./keep-certificate.ts";
export { makeDirectories } from "./make-directories.ts";
export { nodeDisk } from "./node-disk.ts";
export { arrivalAddressOf, isLocalAddress, ownInterfaces } from "./own-interfaces.ts";
export { type HttpListener, type HttpTlsOptions, serveHttp, type ServeHttpOptions } from "./serve-http.ts";
export { readJsonFile, replaceFile } from "./state-file.ts";
export { syncDirectory } from "./sync-directory.ts";
export { systemClock } from "./system-clock.ts";
export { systemRandom } from "./system-random.ts";
export { replaceDurably, writeDurably } from "./durable-file.ts";
export { readTar, readWholeTar, type TarEntry, type WholeTarEntry } from "./tar.ts";
export { TaskThread, type TaskThreadOptions } from "./task-thread.ts";
