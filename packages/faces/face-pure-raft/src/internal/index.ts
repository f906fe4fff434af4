/** For Revoada's own packages. Any release may change it. */
export { maxSocketPathBytes } from "../control/socket-path.ts";
export { FaceNotRunningError } from "../errors.ts";
