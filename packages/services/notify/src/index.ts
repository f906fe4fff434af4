/**
 * Tells a cluster's owner about apps that are down, lost machines, lasting problems, new risks and expiring credentials.
 *
 * @packageDocumentation
 */
export { notifications } from "./service.ts";
