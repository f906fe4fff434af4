/** For Revoada's own packages: the definitions that every node serves for floating addresses, without those of pods. Any release may change it. */
export { addressFitCall } from "../addresses/calls.ts";
export { addressList, addressSet } from "../addresses/methods.ts";
export type { AddressReport } from "../addresses/report.ts";
