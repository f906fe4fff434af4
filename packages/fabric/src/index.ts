/**
 * The vocabulary of Revoada: strategies, faces, resources, roles, the interfaces between the layers, and their errors.
 *
 * Every other package depends on this one, and this one on none. Contract tests for implementations are under `@revoada/fabric/contract/*`, in-memory
 * implementations for tests and examples under `@revoada/fabric/memory`, those of the host under `@revoada/fabric/node`.
 *
 * @packageDocumentation
 */
export { beginsWithByteOrderMark } from "./cbor-text.ts";
export * from "./abort.ts";
export * from "./bytes.ts";
export * from "./cbor.ts";
export * from "./errors.ts";
export * from "./chain-rules.ts";
export * from "./check.ts";
export type * from "./face.ts";
export * from "./face-parse.ts";
export * from "./formation.ts";
export * from "./hint-feed.ts";
export * from "./ids.ts";
export * from "./liveness.ts";
export * from "./map-async.ts";
export * from "./object-catalog.ts";
export * from "./paced-chunks.ts";
export * from "./serial-map.ts";
export * from "./prescribed.ts";
export * from "./private-keys.ts";
export * from "./repeated-lines.ts";
export * from "./replicas.ts";
export type * from "./resource.ts";
export * from "./resource-key.ts";
export * from "./session-timings.ts";
export * from "./strategy.ts";
export * from "./strategy-parse.ts";
export * from "./transition.ts";
export type * from "./seams/agent.ts";
export type * from "./seams/archive.ts";
export type * from "./seams/attestor.ts";
export type * from "./seams/catalog.ts";
export type * from "./seams/clock.ts";
export type * from "./seams/consensus.ts";
export type * from "./seams/container-runtime.ts";
export * from "./seams/content-store.ts";
export type * from "./seams/control.ts";
export type * from "./seams/discovery.ts";
export type * from "./seams/disk.ts";
export type * from "./seams/duty.ts";
export * from "./seams/face.ts";
export type {
  FaceBootFiles,
  FaceControllerContext,
  FaceControllerModule,
  FacePlugin,
  FacePluginModule,
} from "./seams/face-plugin.ts";
export type * from "./seams/format-adapter.ts";
export type * from "./seams/identity.ts";
export * from "./seams/lease.ts";
export type * from "./seams/log-store.ts";
export * from "./seams/logger.ts";
export type * from "./seams/machine-store.ts";
export type * from "./seams/membership.ts";
export * from "./seams/node-policy.ts";
export * from "./seams/objects.ts";
export * from "./seams/pod-runtime.ts";
export type * from "./seams/served-face.ts";
export type * from "./seams/topology-strategy.ts";
export type * from "./seams/transport.ts";
