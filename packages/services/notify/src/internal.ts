/** For Revoada's own packages. Any release may change it. */
export { addTarget, listTargets, removeTarget, type TargetLine, testTargets } from "./methods.ts";
