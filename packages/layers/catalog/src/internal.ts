/** For Revoada's own packages. Any release may change it. */
export { CatalogOutcomeUnknownError, LeaseNotLeaderError } from "./errors.ts";
export { discardFileStore } from "./store/open-file.ts";
