/**
 * A cluster in one process and in virtual time, for the tests of a service.
 *
 * @packageDocumentation
 */
export { TestCluster, type TestClusterOptions } from "./cluster.ts";
export type { TestNode } from "./node.ts";
