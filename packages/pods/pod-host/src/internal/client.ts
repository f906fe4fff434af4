/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export { checkAddressPool } from "../addresses/core/pool.ts";
export type { AddressOrder, AddressReport } from "../addresses/report.ts";
export type { NetworkReport, PathLine } from "../paths/report.ts";
export type { PodOrder } from "../pods/pod-control.ts";
export type { MoveProgress, VolumeLine } from "../volumes/reports.ts";
export type { ClaimName } from "../volumes/context.ts";
export { claimField } from "../volumes/fields.ts";
