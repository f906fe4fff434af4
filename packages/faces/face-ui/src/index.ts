/**
 * A live, read-only web page of the cluster: its machines, incidents, programs and volumes.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { loginLink, type LoginLink, type LoginLinkOptions } from "./login.ts";
export { ui, type UiOptions } from "./plugin.ts";
