/** For Revoada's own packages. Any release may change it. */
export { defaultHistoryLimits, defaultKeepBlocks, diskReserveOf } from "../defaults.ts";
