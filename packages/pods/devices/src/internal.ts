/** For Revoada's own packages. Any release may change it. */
export { removeDeviceSockets } from "./kubelet-sockets.ts";
