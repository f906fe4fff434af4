/**
 * The node's side of the Container Storage Interface. It takes kubelet's place towards drivers, so they run unchanged.
 *
 * @packageDocumentation
 */
export { csiMounter, type CsiOptions } from "./mounter.ts";
