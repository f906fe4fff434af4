/** For Revoada's own packages. Any release may change it. */
export { cancelReboots, type RebootOrder, rebootStatus, setRebootWindow, startReboots } from "./methods.ts";
