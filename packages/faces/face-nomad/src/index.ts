/**
 * The Nomad HTTP API over the cluster's catalog.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { facePlugin, nomad, type NomadOptions } from "./plugin.ts";
