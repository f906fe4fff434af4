/**
 * Tells a cluster's owner about apps that are down, lost machines, lasting problems, new risks and expiring credentials.
 *
 * @packageDocumentation
 */
export type { TargetLine } from "./commands.ts";
export type { Message } from "./core/message.ts";
export { notifications } from "./service.ts";
export type { TargetKind } from "./target.ts";
