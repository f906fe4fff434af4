/**
 * Asks each app of a cluster as a visitor would, and names the first broken link.
 *
 * @packageDocumentation
 */
export { appChecks } from "./service.ts";
