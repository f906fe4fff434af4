/** For Revoada's own packages. Any release may change it. */
export { removeCsiMounts } from "./kubelet-directory.ts";
