/** For Revoada's own packages. Any release may change it. */
export type { TargetLine } from "./commands.ts";
