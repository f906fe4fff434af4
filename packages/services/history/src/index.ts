/**
 * Keeps the objects of Compose projects with the history of their data, and rolls both back in one commit.
 *
 * @packageDocumentation
 */
export { appHistories } from "./service.ts";
