/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export { checkAddressPool } from "../addresses/core/pool.ts";
export { addressList, addressSet } from "../addresses/methods.ts";
export type { AddressOrder, AddressReport } from "../addresses/report.ts";
export { networkCheck } from "../paths/methods.ts";
export type { NetworkReport, PathLine } from "../paths/report.ts";
export { podOpen, type PodOrder, podSend } from "../pods/methods.ts";
export { networkPolicySet } from "../policies/methods.ts";
export type { ClaimName } from "../volumes/context.ts";
export { claimField } from "../volumes/fields.ts";
export { volumeFiles, volumeList, volumeMove } from "../volumes/methods.ts";
export type { MoveProgress, VolumeLine } from "../volumes/reports.ts";
