/**
 * The node's side of the Container Storage Interface. It takes kubelet's place towards drivers, so they run unchanged.
 *
 * @packageDocumentation
 */
export { removeCsiMounts } from "./kubelet-directory.ts";
export { csiMounter, type CsiOptions } from "./mounter.ts";
