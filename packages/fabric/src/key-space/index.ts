/**
 * A store with leases and revisions of its own, inside a catalog.
 *
 * @packageDocumentation
 */
export { keySpace } from "./client.ts";
