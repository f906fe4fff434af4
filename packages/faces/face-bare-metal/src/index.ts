/**
 * supervisord's API over a Revoada cluster: `supervisorctl` starts, stops and tails programs on all machines.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { facePlugin, supervisor, type SupervisorOptions } from "./plugin.ts";
