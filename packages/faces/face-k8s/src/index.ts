/**
 * The Kubernetes API over the cluster's catalog.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { facePlugin, kubernetes, type KubernetesOptions } from "./plugin.ts";
