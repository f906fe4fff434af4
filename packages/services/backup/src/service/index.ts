/**
 * Backups as a service of a node, and the keys under which other services give it their data. It loads the rest of the package on first use.
 *
 * @packageDocumentation
 */
export { backups } from "./factory.ts";
export type { BackupNeeds } from "./needs.ts";
