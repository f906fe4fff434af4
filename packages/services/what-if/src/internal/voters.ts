/** For Revoada's own packages. Any release may change it. */
export { logVoters, unableVoters } from "../voters.ts";
