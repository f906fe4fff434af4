/** For Revoada's own packages: what a command needs, which loads little. Any release may change it. */
export { applyCompleted, type CompletedApply } from "../completed-apply.ts";
