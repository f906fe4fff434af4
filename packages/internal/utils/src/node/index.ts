/** Helpers that need Node: files, programs and connections. */
export {
  addressesOf,
  connectHost,
  diskSpaceAt,
  firstSuccess,
  hostSecureContext,
  type HttpTlsOptions,
  startTls,
  type StartTlsOptions,
} from "@revoada/fabric/internal/node";
export { ByteReader } from "./byte-reader.ts";
export { replaceDurably, writeDurably } from "./durable-file.ts";
export { launch } from "./launcher/launch.ts";
export { launchPiped, type PipedProgram } from "./launcher/piped.ts";
export type { Outcome } from "./launcher/shell.ts";
export { arrivalAddressOf, isLocalAddress, ownInterfaces } from "./own-interfaces.ts";
export { RecentFailures } from "./recent-failures.ts";
export { runProgram } from "./run-program.ts";
export { readTar, readWholeTar, type WholeTarEntry } from "./tar.ts";
