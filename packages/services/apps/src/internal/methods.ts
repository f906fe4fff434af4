/** For Revoada's own packages. Any release may change it. */
export { muteApp, reportApps, unmuteApp } from "../methods.ts";
