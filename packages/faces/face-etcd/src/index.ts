/**
 * The etcd v3 API, as gRPC and as JSON, over a private part of the cluster's catalog.
 *
 * @packageDocumentation
 */
export { servedFace } from "./face.ts";
export { etcd, type EtcdOptions, facePlugin } from "./plugin.ts";
