/** Names for Revoada's own packages that load no deployer. Any release may change them. */
export { ComposeRefusedError } from "./errors.ts";
export { namespaceOf, projectLabel } from "./names.ts";
export type { Flags } from "./types.ts";
