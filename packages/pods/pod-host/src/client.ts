/**
 * What a tool needs to give orders about pods, addresses and volumes, and to read the reports. It loads none of the node.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
export { checkAddressPool, type PoolSurroundings } from "./addresses/core/pool.ts";
export type { AddressMove, AddressOrder, AddressReport } from "./addresses/report.ts";
export type { NetworkReport, PathLine } from "./paths/report.ts";
export type { PodOrder } from "./pods/pod-control.ts";
export type { MoveProgress, VolumeLine } from "./volumes/reports.ts";
